# `ovm pool self-test` on a pool with NFS. README.md of the laboratory describes the parts.
# shellcheck disable=SC2154 # shared.sh sets these variables
. "$lab/Shared/nfs.sh"
all_parts="sound faults fence interruption whole"
own_parts=
# Three guests run at once.
MEMORY=1536

# The emulator loads the kernel of Domain-0, so Debian's own place for it is empty.
server_prepare() {
  in_dom0 "-$1" 'mkdir -p /boot; ln -sf "$(ls /img/dom0.vmlinuz /img/vmlinux 2>/dev/null | head -1)" "/boot/vmlinuz-$(uname -r)"; sync'
}
# These parts use no secret.
trace() { :; }
checks_secrets=
has_network() { until_true "$PATIENCE" "pool network ls | grep '^$1 .* ${2:-2} of 2 '"; }
prepare_parts() {
  needs "the pool has NFS and a VLAN" '
    all_return
    pool storage show vms || adds
    pool network show shop || pool network create shop --vlan 20 --mtu 9000
    until_true $PATIENCE "is_seen vms"
    has_network shop'
}

clocks_are_right() {
  local id
  for id in $servers; do
    pool server show "xen$id" -o json >"$work/server" && fails grep clock-wrong "$work/server" || return 1
  done
}
# The fault of a wrong clock would fail the test. It outlasts the correction, which can also cause it for one report of a server.
corrects_clocks() {
  on_both set_clock
  until_true "$PATIENCE" 'clocks_are_right && sleep 15 && clocks_are_right'
}

# begins OPTIONS. The client would ask twice a second, which is too much for emulated servers.
begins() { pool pool self-test --no-wait "$@"; }
has_ended() {
  pool pool self-test --last --no-wait -o json >"$work/result" || true
  result 'd["status"] + " " + d.get("activity", "")' | sed "s/^/$SECONDS /" | tee -a "$work/activities" | grep -vE '^[0-9]+ running'
}
result() { value "$1" <"$work/result"; }
# ends STATUS EXIT: waits for the end of the test, which must have this status. The command must have this exit status.
ends() {
  local status
  pause=10 until_true $((4 * PATIENCE)) has_ended
  # Status 4 means that a busy server has not answered in time.
  pause=5 until_true "$PATIENCE" 'status=0; pool pool self-test --last >"$work/page" || status=$?; [ $status != 4 ]'
  cat "$work/page"
  [ "$(result 'd["status"]') $status" = "$1 $2" ]
}
# has KEY=VALUE...: the result has a check with these values. Each one is a regular expression.
has() {
  python3 -S - "$work/result" "$@" <<'PYTHON'
import json, re, sys
wanted = dict(pair.split("=", 1) for pair in sys.argv[2:])
for check in json.load(open(sys.argv[1]))["checks"]:
    if all(key in check and re.fullmatch(text, str(check[key])) for key, text in wanted.items()):
        print(check.get("cause", check))
        sys.exit()
sys.exit(f"The result has no check with {wanted}.")
PYTHON
}
# names KEY=VALUE...: the same for a failure with a remedy.
names() { has status=failed 'remedy=.+' "$@"; }
# leftovers: prints all of the test that Xen, Domain-0, the filer or the pool still has. Deleted disks wait in the bin.
leftovers() {
  local id
  for id in $servers; do
    in_dom0 "-$id" 'xl list; losetup --list; ls /run/xen; ls -l /proc/$(systemctl show --value -p MainPID ovm-agent)/fd || true' || echo self-test-unknown
  done | grep -E 'self-test|ovm-ramdisk' || true
  find "$store" -name '*self-test-*' | grep -vF /.bin/ || true
  { pool vm ls -o name; pool disk ls -o name; pool server ls; } | grep -iE 'self-test|maintenance' || true
}
is_clean() { ! leftovers | grep .; }
becomes_clean() { pause=10 until_true "$PATIENCE" is_clean; }

part_sound() {
  needs "a sound pool passes" '
    corrects_clocks
    begins --short --network shop --repository vms --no-backup
    ends passed 0
    for id in $servers; do has kind=start server=xen$id status=passed "milliseconds=[1-9].*"; done
    has kind=reach network=shop status=passed
    has kind=disk "status=passed|warning" "writeMicroseconds=[1-9].*"
    has kind=snapshot status=passed
    has kind=migration repository=vms status=passed "milliseconds=[1-9].*"'
  needs "  and nothing is left" becomes_clean
}

# written_disk FOLDER: prints the path of a disk there that has the first block of a guest.
written_disk() { grep -rlsm1 --include='self-test-*' --exclude-dir=.bin '^1 b[0-9a-f]* none' "$1" | grep -m1 .; }
# mounts SERVER FOLDER PLACE
mounts() { in_dom0 "-$1" "mkdir -p /srv/$3; mount -t nfs -o hard,vers=4.1 $filer:/three/$2 /srv/$3"; }
# spoils FOLDER: changes one byte in the first block of the next disk that a guest writes there, as a faulty array would.
spoils() {
  local disk end=$((SECONDS + 4 * PATIENCE)) looks=0
  while [ $SECONDS -lt $end ]; do
    if disk=$(written_disk "$1"); then
      printf x | dd of="$disk" bs=1 seek=2000 conv=notrunc status=none
      return
    fi
    if [ $((++looks % 20)) = 0 ] && has_ended; then break; fi
    sleep 1
  done
  return 1
}
# helper_mode MODE: libxl needs this program for each migration. The part would spend half of its time on migrations that succeed.
helper_mode() { in_dom0 -2 "chmod $1 /usr/lib/xen-*/bin/libxl-save-helper"; }
part_faults() {
  local twin=twin$round half=half$round
  needs "three networks get a fault" '
    pool network show cut || pool network create cut --vlan 30
    pool network show narrow || pool network create narrow --vlan 40 --mtu 9000
    for id in $servers; do in_dom0 -$id "[ -e /sys/class/net/xenbr1 ] || ip link add xenbr1 up type bridge"; done
    pool network show lone || until_true $PATIENCE "pool network create lone --bridge xenbr1"
    for name in cut narrow lone; do has_network $name; done
    in_dom0 -2 "ip link delete xenbr1"
    ./boot.sh limit 2 30 0
    ./boot.sh limit 2 40 1518
    has_network lone 1'
  needs "two repositories get a fault" '
    for name in $twin $half; do
      mkdir "$store/three/$name"
      for id in $servers; do mounts $id $name $name; done
      pool storage create /srv/$name --name $name
      until_true $PATIENCE "is_seen $name"
    done
    pool disk create used$round --size 4M --repository $half
    machine user pvh cryptomgr.notests "disk = [\"$(path used$round),raw,xvda,w\"]"
    pool vm start user
    pool vm stop user --force
    pool vm delete user
    pool disk delete used$round
    cp -a "$store/three/$twin" "$store/three/copy$round"
    in_dom0 -2 "umount --lazy /srv/$twin /srv/$half"
    mounts 2 copy$round $twin
    until_true $PATIENCE "is_seen $half 1"
    until_true $PATIENCE "is_seen $twin"'
  needs "the test fails" '
    corrects_clocks
    helper_mode 644
    begins --short --network shop,cut,narrow,lone --repository $twin,$half --no-backup
    spoils "$store/three/$half"
    ends failed 1'
  step "  it names a missing VLAN" 'names code=frames-lost network=cut "remedy=.*VLAN 30.*"; names code=network-check network=cut'
  step "  a small MTU" 'names code=network-check network=narrow; names code=large-frames-lost network=narrow "cause=.*9000.*"'
  step "  a missing bridge" 'names code=network-missing network=lone server=xen2'
  step "  a copy of a share" 'names code=repository-copy repository=$twin "cause=Server xen2 .*"'
  step "  a share that is not mounted" 'names code=repository-missing repository=$half server=xen2'
  step "  storage that changes a byte" 'names code=wrong-bytes repository=$half "cause=.*block 1 .*"'
  step "  a server that cannot migrate" 'names code=migration-failed from=xen1 server=xen2'
  step "  it blames no sound network" 'fails names network=shop; has kind=reach network=shop status=passed'
  needs "  and nothing is left" becomes_clean
  needs "the faults are removed" '
    helper_mode 755
    for name in cut narrow lone; do pool network delete $name; done
    in_dom0 -1 "ip link delete xenbr1"
    in_dom0 -2 "umount --lazy /srv/$twin"
    for name in $twin $half; do
      mounts 2 $name $name
      until_true $PATIENCE "is_seen $name && pool storage empty-bin $name && pool storage delete $name"
    done'
}

part_fence() {
  needs "--fence spares a server with a machine" '
    pool vm show one || pool vm create -f "$work/one.cfg"
    pool vm set one --preferred xen2
    is one Running || pool vm start one
    refuses xen2 pool self-test --fence xen2 --yes xen2
    pool vm stop one --force
    pool vm set one --preferred xen1,xen2'
  needs "the watchdog resets an empty one" '
    on_both set_clock
    begins --fence xen2 --yes xen2
    pause=5 until_true $((2 * PATIENCE)) "! ./boot.sh alive 2 || has_ended"
    grep -a "Watchdog timer fired" "$RUN/2.log" || { cat "$work/result"; false; }'
  needs "  the guest has its blocks elsewhere" '
    all_boot
    ends passed 0
    has kind=fence status=passed from=xen2 server=xen1 repository=vms "milliseconds=[1-9].*"'
  needs "  and nothing is left" becomes_clean
}

part_interruption() {
  needs "the agent is killed in a test" '
    begins --short --server xen1 --network shop --repository vms --no-backup -o json >"$work/result"
    runner=$(result "d[\"server\"][3:]")
    pause=5 until_true $((2 * PATIENCE)) "written_disk $store/vms"
    fails is_clean
    in_dom0 -$runner "systemctl kill --kill-whom=main --signal=KILL ovm-agent"'
  needs "  the pool removes the objects" 'becomes_clean; ends interrupted 1'
}

part_whole() {
  make_machine
  needs "a test with a backup passes" '
    mkdir -p "$SHARE/target"
    pool backup target ls | grep safe || pool backup target add safe /host/target --compression off --sheet "$work/sheet$round"
    boot_of_guest >"$work/boot"
    corrects_clocks
    begins --short --network xenbr0 --repository vms --target safe
    ends passed 0
    has kind=backup target=safe status=passed'
  needs "  nothing is left, also on the target" 'becomes_clean; pool backup ls >"$work/backups"; fails grep self-test "$work/backups"'
  needs "  another machine is unharmed" 'is_unharmed $(cat "$work/boot"); pool vm stop one --force'
}
