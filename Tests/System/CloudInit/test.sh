#!/usr/bin/env bash
# test.sh RELEASE COMMAND...: boots Debian's cloud-init five times in QEMU, with seed images of the module SeedImages. Needs root.
#
# The command runs the Swift test writeGuestSeeds, which has the settings of each boot.
set -euo pipefail
[ -n "${OVM_OWN_NETWORK:-}" ] || {
  image=$("$(dirname "$0")/build-image.sh" "${1:?RELEASE}")
  work=$(mktemp -d)
  trap 'rm -rf "$work"' EXIT
  for key in one two three; do ssh-keygen -q -t ed25519 -N '' -f "$work/$key"; done
  printf '#cloud-config\nusers: [{name: carol}]\nbootcmd: [echo boot >>/boots]\nruncmd: [echo config >>/runs]\n' >"$work/config"
  { printf 'Content-Type: multipart/mixed; boundary=B\nMIME-Version: 1.0\n\n--B\nContent-Type: text/x-shellscript\n\n'
    printf '#!/bin/sh\necho mime >>/runs\n--B--\n'; } | gzip >"$work/mime.gz"
  printf '#!/bin/sh\necho script >>/runs\n' >"$work/script"
  OVM_GUEST_SEEDS=$work "${@:2}"
  cp --sparse=always "$image/disk.raw" "$work"
  OVM_OWN_NETWORK=1 unshare --net "$0" "$image" "$work"
  exit
}
image=$1 failures=0 guest=
cd "$2"
trap '[ -z "$guest" ] || kill "$guest"' EXIT

ip link set lo up
for number in 0 1 2 3; do
  ip tuntap add "tap$number" mode tap
  ip link set "tap$number" up
done
ip address add 10.1.0.1/24 dev tap0
ip address add fd00:1::1/64 dev tap0 nodad
ip address add 10.2.9.1 peer 10.2.0.7 dev tap1

# login KEY USER@ADDRESS COMMAND
login() {
  ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o LogLevel=ERROR \
    -o ConnectTimeout=60 -n -i "$@"
}
run() { login "${account[@]}" "$@"; }
refused() { { login "$@" true 2>&1 || true; } | grep -c 'Permission denied'; }
# expect SENTENCE EXPECTED FOUND: the lines of FOUND count as words.
expect() {
  local found=${3//$'\n'/ }
  if [ "$found" = "$2" ]; then echo "ok      $1"; else echo "FAILED  $1: '$found', not '$2'"; failures=$((failures + 1)); fi
}
# boot SEED KEY USER@ADDRESS INTERFACE...: an interface is the last byte of its MAC address, a colon, and a tap device or `user`.
boot() {
  local options=() interface byte backend
  account=("$2" "$3") SECONDS=0
  for interface in "${@:4}"; do
    byte=${interface%:*} backend=${interface#*:}
    [ "$backend" = user ] || backend=tap,ifname=$backend,script=no,downscript=no
    options+=(-netdev "$backend,id=n$byte" -device "virtio-net-pci,netdev=n$byte,mac=12:00:00:00:00:$byte,romfile=")
  done
  ip neighbour flush all
  timeout 1200 qemu-system-x86_64 -accel tcg -m 512 -nodefaults -display none -no-reboot -serial file:console -device virtio-rng-pci \
    -kernel "$image/vmlinuz" -initrd "$image/initrd.img" -append "$(cat "$image/cmdline") console=ttyS0" \
    -drive file=disk.raw,format=raw,if=virtio,cache=unsafe -drive "file=$(echo "$1"/*.iso),format=raw,if=virtio,readonly=on" \
    "${options[@]}" &
  guest=$!
  grep -q 'Cloud-init .* finished at' <(tail --pid=$guest -n +1 -F console 2>/dev/null) && run true \
    || { tail -80 console; echo "The guest with the seed '$1' allows no login." >&2; exit 1; }
  echo "The guest with the seed '$1' was ready after $SECONDS s."
  expect 'cloud-init logs no warning, except that gateway6 is deprecated' '' \
    "$(run 'sudo grep -E "\[(WARNING|ERROR|DEPRECATED)\]" /var/log/cloud-init.log' | grep -v 'gateway6.* deprecated')"
  expect 'the boot does not wait for the network in vain' success "$(run systemctl show -P Result systemd-networkd-wait-online)"
  expect 'sudo needs no password, and finds the host name' root "$(run sudo -n whoami 2>&1)"
}
stop() {
  run 'sudo rm /var/log/cloud-init.log; sync; sudo systemctl --force poweroff' 2>/dev/null || true
  wait "$guest"
  guest=
  rm console
}
host_key() { run cat /etc/ssh/ssh_host_ed25519_key.pub; }
# gateways VERSION: those of the default routes, the preferred one first.
gateways() { run ip "-$1" route show default | grep -oP 'via \K\S+'; }
mtu() { run ip -o link | grep "12:00:00:00:00:$1" | grep -oP 'mtu \K\d+'; }

# The guest finds the interfaces in another order than the seed has them.
boot first one alice@10.1.0.7 03:tap3 02:tap2 01:tap1 00:tap0
expect 'the host name is set, and the comment of a key changes nothing' no "$(run hostname)"
expect 'IPv6 and the second key work' alice "$(login two alice@fd00:1::7 whoami)"
expect 'a gateway outside the subnet works' alice "$(login one alice@10.2.0.7 whoami)"
expect 'the first gateway is preferred' '10.1.0.1 10.2.9.1 fe80::1' "$(gateways 4; gateways 6)"
expect 'each interface has its MTU' '1400 9000 1500' "$(mtu 00; mtu 01; mtu 02)"
expect 'the name server is set' 'nameserver 10.1.0.53' "$(run grep ^nameserver /etc/resolv.conf)"
expect 'the search domain is set' 'search example.org' "$(run grep ^search /etc/resolv.conf)"
expect 'an unused interface sends nothing' 0 "$(awk '$1 == "tap2:" { print $3 }' /proc/net/dev)"
expect 'the user data works beside the settings' 'carol boot config' "$(run 'id -un carol; cat /boots /runs')"
original=$(host_key)
stop

boot settings one bob@10.1.0.8 03:tap3 02:tap2 01:tap1 00:tap0
expect 'the host name and the MTU have changed' 'shop 1300' "$(run hostname; mtu 00)"
expect 'the guest knows its full name' shop.example.org "$(run hostname --fqdn)"
expect 'a gateway for IPv6 outside the subnet is set' fd00:9::1 "$(gateways 6)"
expect 'the former addresses are gone' '' "$(run ip -o address | grep -E '10\.1\.0\.7|fd00:1::7')"
expect 'the former user has lost the keys' '1 1' "$(refused one alice@10.1.0.8; refused two alice@10.1.0.8)"
expect 'the host key stays' "$original" "$(host_key)"
expect 'the user data does not run again' 'boot boot config' "$(run cat /boots /runs)"
run 'ssh-keygen -q -t ed25519 -N "" -C by-hand -f own && cat own.pub >>.ssh/authorized_keys'
run 'sudo sed -i "s/mtu: 1300/mtu: 1350/" /etc/netplan/50-cloud-init.yaml; sudo sed -i s/^127.0.1.1/10.1.0.8/ /etc/hosts'
stop

boot settings one bob@10.1.0.8 03:tap3 02:tap2 01:tap1 00:tap0
expect 'a reboot without a change keeps the edits of the guest' '1350 0' "$(mtu 00; run grep -c ^127.0.1.1 /etc/hosts)"
stop

boot data three bob@10.1.0.8 03:tap3 02:tap2 01:tap1 00:tap0
expect 'a removed key is refused, and another key stays' '1 bob' "$(refused one bob@10.1.0.8; login two bob@10.1.0.8 whoami)"
expect 'a key that was added in the guest stays' 1 "$(run grep -c by-hand .ssh/authorized_keys)"
expect 'the host key stays' "$original" "$(host_key)"
expect 'changed user data runs, as MIME with gzip' 'config mime' "$(run cat /runs)"
expect 'the guest deletes the former user data' 1 "$(run ls /var/lib/cloud/instances | wc -l)"
stop

boot clone one bob@10.1.0.9 10:user 11:tap0
expect 'a clone has its own host key' 2 "$({ echo "$original"; host_key; } | cut -d' ' -f2 | sort -u | wc -l)"
expect 'a clone refuses the keys of the original' 1 "$(refused two bob@10.1.0.9)"
expect 'DHCP on the first interface has the preferred gateway' '10.0.2.2 10.1.0.1' "$(gateways 4)"
expect 'the MAC address is the identifier for DHCP' 01120000000010 "$(run 'cat /run/systemd/netif/leases/*' | grep -oP '^CLIENTID=\K.*')"
expect 'a clone runs its user data, a script' 'clone config mime script' "$(run 'hostname; cat /runs')"
stop

[ $failures = 0 ] || { echo "$failures checks failed." >&2; exit 1; }
