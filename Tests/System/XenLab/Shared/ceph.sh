# A Ceph of one monitor, one manager and one OSD. The OSD has a file, so that its data survives a kill.
address=ceph://$filer/vms
options=(--user ovm --key-file "$work/secret")
own_parts="queued monitor late"
export CEPH_CONF=$store/ceph.conf

storage_create() {
  local cluster osd
  cluster=$(cat /proc/sys/kernel/random/uuid) osd=$(cat /proc/sys/kernel/random/uuid)
  mkdir -p "$store/osd" /run/ceph
  cat >"$CEPH_CONF" <<CONFIGURATION
[global]
fsid = $cluster
mon host = [v2:$filer:3300,v1:$filer:6789]
keyring = $store/keyring
log file = $store/\$name.log
crash dir = $store
mon cluster log to file = false
mon data = $store/mon
mon data avail crit = 1
mgr data = $store
mgr module path = $store/osd
osd data = $store/osd
osd pool default size = 1
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
bluestore block size = 4294967296
[osd]
public addr = $filer
cluster addr = $filer
[mgr]
public addr = $filer
CONFIGURATION
  ceph-authtool --create-keyring "$store/keyring" --gen-key -n mon. --cap mon 'allow *'
  for name in client.admin mgr.a osd.0; do
    ceph-authtool "$store/keyring" --gen-key -n $name --cap mon 'allow *' --cap osd 'allow *' --cap mgr 'allow *'
  done
  ceph-authtool "$store/keyring" --gen-key -n client.ovm --cap mon 'profile rbd' --cap osd 'profile rbd pool=vms' --cap mgr 'profile rbd pool=vms'
  ceph-authtool "$store/keyring" --print-key -n client.ovm >"$work/secret"
  ceph-authtool --gen-print-key >"$work/wrong"
  monmaptool --create --fsid "$cluster" --addv a "[v2:$filer:3300,v1:$filer:6789]" "$store/monmap"
  ceph-mon --mkfs -i a --monmap "$store/monmap"
  daemon monitor ceph-mon -f -i a
  ceph osd new "$osd"
  ceph-osd --mkfs -i 0 --osd-uuid "$osd"
  storage_start
  daemon manager ceph-mgr -f -i a
  ceph osd pool create vms 4
  timeout $PATIENCE rbd pool init vms
}
# The OSD of Debian 13 looks for its classes under a relative path.
storage_start() { daemon storage env --chdir=/ ceph-osd -f -i 0; }
storage_digest() { rados -p vms ls --all | sort; }
storage_read() { timeout $PATIENCE rbd export --no-progress "vms/${1##*/}" -; }
storage_scan() { echo "Ceph has no scan"; }
storage_refusals() {
  is_refused "ceph://$nobody/vms" "${options[@]}"
  is_refused "ceph://$filer/missing" "${options[@]}"
  is_refused "$address" --user ovm --key-file "$work/wrong"
  # A key of the type aes256k: the type, a time, the length, and 32 bytes.
  { printf '\2\0\0\0\0\0\0\0\0\0\40\0'; openssl rand 32; } | base64 >"$work/aes256k"
  is_refused "$address" --user ovm --key-file "$work/aes256k"
  grep aes256k "$work/refusal"
  grep Linux "$work/refusal"
}

part_monitor() {
  needs "the devices encrypt" '
    until_true $PATIENCE "pool storage show vms | grep \"connected, encrypted\""
    in_dom0 -$(place one) "grep -l ms_mode=prefer-secure /sys/bus/rbd/devices/*/config_info"'
  needs "a new agent needs no monitor" '
    before=$(boot_of_guest)
    kill_daemon monitor
    in_dom0 -$(place one) "systemctl restart ovm-agent"
    fails until_true $((90 * SLOWDOWN)) "! is one Running"
    is_seen vms
    daemon monitor ceph-mon -f -i a
    is_unharmed $before'
}

part_late() {
  victim=$(place one)
  # The image has no lock, so Ceph itself blocklists nobody.
  needs "a write waits after a snapshot" '
    writes
    device=$(in_dom0 -$victim "basename \$(readlink -f $(path_of one))")
    echo $device >"$work/device"
    in_dom0 -$victim "types one wait \"GUEST waits\""
    pool snapshot create one late$round
    ./boot.sh isolate $victim
    queues_write $victim 0
    leaves $victim
    settles
    in_dom0 -$victim "grep -v \" 0$\" /sys/block/$device/inflight"'
  # The server reaches Ceph again, but not the pool. Error 108 is the answer to a client on the blocklist.
  needs "  without the bar, Ceph refuses it" '
    nft add rule ip lab input ip saddr 10.77.0.$victim ip daddr $witness drop
    in_dom0 -$victim "dmesg --console-level info; while nft flush ruleset; do sleep 2; done </dev/null >/dev/null 2>&1 &"
    ./boot.sh heal $victim $cable
    until_true $PATIENCE "grep -aE \"$(cat "$work/device"): .*-108\" $RUN/$victim.log"
    settles'
  needs "  the server returns" './boot.sh power-cut $victim; all_return; pool snapshot delete one late$round; settles'
}
