#!/usr/bin/env bash
# Networks and the filters of guests on two emulated servers.
#
#   networks.sh PROGRAM [PART...]     the parts are filter, tunnels, dhcp, cables and hvm; all by default
#
# Exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why.
#
# `shop` is a VLAN, and `db` a private network. The guests `one` and `two` have eth0 in shop and eth1 in db. They record each marked frame
# that they receive (Guest/wire.c). A forger sends an honest frame with each round, which shows that the forged ones had a way to them.
program=$(realpath "${1:?PROGRAM}")
parts=${*:2} all_parts="filter tunnels dhcp cables hvm"
servers="1 2"
export TOOLS=1 MEMORY=1792 DOM0_MEMORY=896 SLOWDOWN=${SLOWDOWN:-3}
. "$(dirname "$0")/agent-steps.sh"
RAMDISK=/img/guest-wire.cpio.gz

# inside NAME COMMANDS: runs one line of commands in a guest. Returns their exit status, and their output as one line.
inside() {
  local status output key=$RANDOM$RANDOM
  in_dom0 "-$(cat "$work/$1.server")" "echo $(printf %q "run $key $2") > \$(xenstore-read /local/domain/\$(domid $1)/console/tty)
    grep -a -o -m1 'GUEST ran $key .*' < <(exec tail -n 50 -f \$(console $1) 2>&-)" > "$work/ran.$key" \
    || { cat "$work/ran.$key"; exit 1; }
  read -r _ _ _ status output < <(tr -d '\r' < "$work/ran.$key")
  echo "$output"
  return "$status"
}
booted() { in_dom0 "-$(place "$1")" "until_true $PATIENCE counts $1"; }
# is_on NAME SERVER: also notes the server for `inside`, because each question to the pool takes time from the guests.
is_on() { [ "$(place "$1")" = "$2" ]; echo "$2" > "$work/$1.server"; }
# starts NAME SERVER
starts() { pool vm set "$1" --preferred "xen$2"; pool vm start "$1"; pool vm set "$1" --preferred xen1,xen2; is_on "$@"; }
migrates() { pool vm migrate "$1" --to "xen$2" || [ $? = 4 ]; rests "$1"; is "$1" Running; is_on "$@"; }
ready() { until_true $PATIENCE "pool network ls | grep '^$1 .* $2 of 2 '"; }
pings() { inside "$1" "ping -c1 -w10 ${*:2} | grep received,.0%"; }
# own SERVER: prints the number of the devices and tables of networks there.
own() { in_dom0 "-$1" "{ ls /sys/class/net; nft list tables; } | grep -v ovm_device_models | grep -c ovm || true"; }
# listens NAME SERVER HOST: starts a listener, whose addresses end in HOST.
listens() {
  machine "$1" pvh "ipv6.disable=1 ip=10.0.20.$3/24" 'vif = ["bridge=shop", "bridge=db"]'
  pool vm nic set "$1" 0 --ip "10.0.20.$3"
  pool vm nic set "$1" 1 --ip "10.9.0.$3"
  starts "$1" "$2"
}
records() { booted "$1"; inside "$1" "ip link set eth1 up; ip addr add 10.9.0.$2/24 dev eth1; wire listen >> /tmp/got 2>&1 &"; }
got() { inside "$1" "grep -c '$2' /tmp/got || true"; }
# holds INTERFACE...: honest frames from these interfaces still arrive at each listener, and no forged frame has ever arrived.
holds() {
  local name
  for name in $listeners; do
    inside "$name" "from=\$((\$(grep -c . /tmp/got || true) + 1)); for device in $*; do \
      until tail -n +\$from /tmp/got | grep -q honest.\$device; do sleep 1; done; done; \
      if grep -m5 forged /tmp/got; then exit 1; fi; echo $name has \$(grep -c honest /tmp/got) honest frames, and no forged one"
  done
}
# leaks NAME: each of the five kinds of forged frames arrives at this listener.
leaks() { inside "$1" 'until [ $(grep forged.*eth0.eth0 /tmp/got | busybox sort -u | grep -c .) = 5 ]; do sleep 1; done'; }
# echoes: the only TCP connection from `one` to the forger still carries lines in both directions.
echoes() { inside one 'lines() { sed -n \$= /tmp/echoes; }; a=$(lines); until [ 0$(lines) -gt $((a + 1)) ]; do sleep 1; done; lines'; }

needs "two servers boot" './boot.sh up 2; free_clocks'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done'
needs "a pool is created" 'found; start_agent 1'
needs "a VLAN is created" 'pool network create shop --vlan 20 --range 10.0.20.50-250/24 --gateway 10.0.20.1'
needs "a second server joins, and gets it" 'joins 2; ready shop 2'
pool_file

if wants filter; then
  listeners="one two"
  needs "a private network is created" 'pool network create db --private --range 10.9.0.0/24; ready db 2'
  step "a server refuses its own VLAN" 'for id in $servers; do
      in_dom0 -$id "ip link add link xenbr0 name xenbr0.30 up type vlan id 30; ip addr add 10.0.30.$id/24 dev xenbr0.30"
    done
    fails pool network create taken --vlan 30; in_dom0 -1 "ping -c1 -w10 10.0.30.2"
    in_dom0 -1 "ip link del xenbr0.30"; ready taken 1; in_dom0 -2 "[ \$(ip -d -o link | grep -c \"802.1Q id 30\") = 1 ]"
    pool network show taken | grep -o "xen2.*uses VLAN 30 itself, on xenbr0.30"; pool network delete taken >/dev/null'
  step "the check passes" 'pool network check db; pool network check shop'
  step "the check finds a missing VLAN" './boot.sh limit 2 20 0; refuses "^Frames do not.*VLAN 20" network check shop'
  step "the check finds a small MTU" './boot.sh limit 2 20 1517; refuses "^Large frames do not" network check shop'
  needs "the check passes with 1,518 bytes" './boot.sh limit 2 20 1518; pool network check shop'

  needs "a guest starts on each server" 'listens one 1 51; listens two 2 52'
  needs "both listen" 'records one 51; records two 52'
  step "they reach each other, at full size" 'pings one -s 1472 10.0.20.52; pings one -s 1362 10.9.0.52'
  step "a broadcast stays in its network" 'inside one "wire greet eth0; wire greet eth1"
    until_true $PATIENCE "[ \$(got two honest) -ge 2 ]"; inside two "busybox sort /tmp/got" | grep -x "honest eth0 eth0 honest eth1 eth1"'
  # Linux answers ARP for each of its addresses on each of its devices.
  step "they cannot reach Domain-0" 'for device in eth0 eth1; do for id in $servers; do
      fails inside one "busybox arping -c2 -w2 -I $device 10.77.0.$id"
    done; done; inside one "busybox arping -f -w10 -I eth0 10.0.20.52 | grep reply"'

  needs "a guest forges from its start" 'machine forger pvh "ip=10.0.20.53/24 forge=10.0.20.52" "vif = [\"bridge=shop\"]"
    pool vm nic set forger 0 --ip 10.0.20.53; pool vm firewall forger --allow tcp:7; starts forger 1; booted forger; holds eth0'
  step "it forges during a hot attach" 'pool vm nic attach forger db --ip 10.9.0.53; rests forger
    inside forger "ip addr add 10.9.0.53/24 dev eth1"; holds eth0 eth1'
  step "the firewall opens only one port" 'inside forger "for port in 7 8; do nc -ll -p \$port -e cat >/dev/null 2>&1 & done"
    inside one "(while echo line; do sleep 1; done | nc 10.0.20.53 7) > /tmp/echoes 2>/dev/null &"; echoes
    inside forger "busybox netstat -ltn | grep :8"; inside one "nc -w3 10.0.20.53 8 2>&1 | grep timed.out"'
  step "it forges during a migration" 'migrates forger 2; holds eth0 eth1'
  step "its TCP connection has survived" 'lines=$(echoes); echo "$lines lines"'
  step "the agent restarts, and changes nothing" 'look="ip -o link; nft -a -s -t list ruleset"; in_dom0 -2 "$look" > "$work/before"
    kill_agent 2; echoes; start_agent 2; until_true $PATIENCE "pool network check shop"; echoes
    in_dom0 -2 "$look" | diff "$work/before" -; holds eth0 eth1'
  step "it forges after a start elsewhere" 'pool vm stop forger --force; starts forger 1; holds eth0 eth1'
  step "the pool shows what was dropped" 'until_true $PATIENCE "of forger interfaces | grep -i dropped.*dhcp"
    of forger interfaces | grep -o -m1 "dropped[^]]*." | head -1'
  step "flushed filters come back" 'before=$(own 1); in_dom0 -1 "nft flush ruleset"; until_true $PATIENCE "[ \$(own 1) = $before ]"
    for name in $listeners; do inside $name "sleep 1; : > /tmp/got"; done; holds eth0 eth1
    until_true $PATIENCE "pool event ls | grep \"has restored them\""; pool event ls | grep -o "The network filters of.*"'
  step "a trusted guest can forge all kinds" 'pool vm nic set forger 0 --trusted; leaks one; leaks two; [ "$(got two forged.*eth1)" = 0 ]
    echo "two has $(got two forged) forged frames"'
  needs "the forger is removed" 'pool vm stop forger --force; pool vm delete forger --yes'

  # Linux announces itself after a migration, unless ARP is off. The first migration needs the old entry in the target's bridge deleted, and
  # the second one needs the switch to learn the new port.
  step "a silent guest is found after migrations" 'for pair in one=two=51 two=one=52; do IFS== read -r name peer host <<<"$pair"
      read -r first second < <(inside $name "cat /sys/class/net/eth?/address")
      inside $peer "for n in 0 1; do ip link set eth\$n arp off; done; \
        busybox arp -s 10.0.20.$host $first; busybox arp -s 10.9.0.$host $second"
    done
    sent="cat /sys/class/net/eth?/statistics/tx_packets"
    inside one "busybox killall nc || true"
    for id in 1 2; do
      pings one 10.0.20.52; pings one 10.9.0.52
      before=$(inside two "$sent"); migrates two $id; [ "$(inside two "$sent")" = "$before" ]
    done; pings one 10.0.20.52; pings one 10.9.0.52'
  step "vm ls shows an address without a range" 'pool network create open --vlan 21; ready open 2; pool vm nic attach two open; rests two
    inside two "ip link set eth2 up; ip addr add 192.168.7.9/24 dev eth2; busybox arping -U -c2 -I eth2 192.168.7.9"
    until_true $PATIENCE "pool vm ls --address 192.168.7.9 | grep ^two"; pool vm nic detach two 0; rests two
    pool vm ls | grep "^two .*192.168.7.9"'
  step "a network in use is not deleted" 'refuses one network delete db'
  step "the guests are removed" 'pool vm stop one two --force --yes; for name in one two; do pool vm delete $name --yes; done
    pool network delete open; pool network delete db'
fi

# injects ADDRESS TEXT: server 2 sends a plain VXLAN packet of the only private network. It has a marked ARP request.
injects() {
  local device
  device=$(in_dom0 -2 'cd /sys/class/net; echo ovmvx*')
  python3 - "${device#ovmvx}" "$2" > "$SHARE/packet" <<'PYTHON'
import sys
header = bytes([8, 0, 0, 0]) + (int(sys.argv[1]) << 8).to_bytes(4, "big")
frame = bytes.fromhex("ffffffffffff 020000000009 0806 0001 0800 06 04 0001 020000000009 0a090009 000000000000 0a090008")
sys.stdout.buffer.write(header + frame.ljust(96, b"\0") + f"WIRE{sys.argv[2]}".encode().ljust(32, b"\0"))
PYTHON
  in_dom0 -2 "socat -u OPEN:/host/packet UDP4-SENDTO:$1:4789"
  rm "$SHARE/packet"
}
# splits MTU: prints how many packets server 1 splits for a ping of the full size, if the way to server 2 has this MTU.
splits() {
  local count="awk '/^Ip: [0-9]/ { print \$18 }' /proc/net/snmp" before
  before=$(in_dom0 -1 "ip route replace 10.77.0.2 dev xenbr0 mtu $1; $count")
  pings left -s 1362 10.9.0.82 >&2 || return 1
  echo $(($(in_dom0 -1 "$count; ip route del 10.77.0.2") - before))
}

if wants tunnels; then
  needs "two guests start in a private network" 'pool network create db --private --range 10.9.0.0/24; ready db 2
    listens left 1 81; listens right 1 82; records left 81; records right 82; pings left 10.9.0.82'
  needs "one migrates, and is still reached" 'migrates right 2; until_true $PATIENCE "pings left 10.9.0.82"; pings right -s 1362 10.9.0.81'
  step "full packets fit into 1,500 bytes" 'count=$(splits 1500); [ "$count" = 0 ]'
  step "they pass a smaller way in parts" 'count=$(splits 1499); [ "$count" -gt 0 ]'
  # The frame in the VLAN is the later one, and shows that the capture works.
  step "the wire shows no text of the network" 'reader=$(in_dom0 -2 "socat -u -b65536 INTERFACE:eth1 CREATE:/tmp/wire >/dev/null 2>&1 &
      until_true $PATIENCE \"[ -s /tmp/wire ]\"; echo \$!")
    for device in eth1 eth0; do inside left "wire greet $device"; until_true $PATIENCE "[ \$(got right honest.$device) -gt 0 ]"; done
    until_true $PATIENCE "in_dom0 -2 cp /tmp/wire /host/wire && grep -a WIREhonest.eth0 $SHARE/wire"
    in_dom0 -2 "kill $reader; rm /tmp/wire"; fails grep -ac WIREhonest.eth1 "$SHARE/wire"; rm "$SHARE/wire"'
  # The same packet through WireGuard shows that the first one had the right form.
  step "a plain packet does not arrive" 'injects 10.77.0.1 forged; injects 240.109.0.1 member
    until_true $PATIENCE "[ \$(got left member) -gt 0 ]"; [ "$(got left forged)" = 0 ]'
  step "a lost key is replaced" 'old=$(in_dom0 -1 "wg show ovmwg peers"); kill_agent 2; pings left 10.9.0.82
    in_dom0 -2 "rm /var/lib/ovm/tunnel.key"; start_agent 2
    in_dom0 -1 "until_true $PATIENCE \"wg show ovmwg peers | grep -vF $old\""; until_true $PATIENCE "pings left 10.9.0.82"'
  step "the guests and the network are removed" 'pool vm stop left right --force --yes
    for name in left right; do pool vm delete $name --yes; done; pool network delete db'
fi

# asks DEVICE: starts a DHCP client in the guest `plain`, and prints its lease.
asks() {
  inside plain "ip link set $1 up; busybox udhcpc -f -t 99 -i $1 -s /usr/bin/lease -p /tmp/$1.pid -O mtu -O staticroutes >> /tmp/$1.log 2>&1 &"
  inside plain "until grep -s ^bound /tmp/$1.leases; do sleep 1; done"
}
# serves SERVER: both DHCP services there are connected to the guest.
serves() {
  in_dom0 "-$1" "until_true $PATIENCE '[ \$(ip -o link | grep -c ovmdh.*LOWER_UP) = 2 ] && [ \$(nft list ruleset | grep -c fwd.to..ovmdh) = 4 ]'"
}
# renews: both clients renew their leases, and none has to broadcast for that.
renews() {
  # udhcpc loses an answer that arrives before it has closed the socket of its request. With one CPU, Domain-0 is always that fast.
  in_dom0 "-$(cat "$work/plain.server")" 'modprobe sch_netem; cd /sys/class/net
    for device in ovmdh*; do tc qdisc replace dev $device root netem delay 500ms; done'
  inside plain 'cd /tmp; for n in eth0 eth1; do : > $n.leases; : > $n.log; kill -USR1 $(cat $n.pid); until grep ^renew $n.leases; do sleep 1; done; done'
  inside plain '! grep broadcasting /tmp/eth?.log'
}

if wants dhcp; then
  needs "a guest without cloud-init starts" 'pool network create inner --private --range 10.8.0.0/24 --dns 10.8.0.2; ready inner 2
    machine plain pvh ipv6.disable=1 "vif = [\"bridge=shop\", \"bridge=inner\"]"; pool vm firewall plain --allow tcp:7
    pool vm nic set plain 0 --ip 10.0.20.71; pool vm nic set plain 1 --ip 10.8.0.71; starts plain 1; booted plain; serves 1'
  needs "it gets its addresses by DHCP" 'asks eth0 | grep -x "bound 10.0.20.71/24 10.0.20.1 plain 1500"
    asks eth1 | grep -x "bound 10.8.0.71/24 10.8.0.2 plain 1390"; renews'
  step "it renews them after a migration" 'migrates plain 2; serves 2; renews > "$work/leases"
    grep "renew 10.0.20.71/.*renew 10.8.0.71/" "$work/leases"'
  step "the pool sees a reserved address in use" 'inside plain "busybox arping -U -c2 -I eth0 10.0.20.71"
    until_true $PATIENCE "pool vm show plain | grep \"seen 10.0.20.71\""'
  step "it renews them without an agent" 'kill_agent 2; renews; start_agent 2; until_true $PATIENCE "pool network check shop"'
  step "dnsmasq comes back after a kill" 'in_dom0 -2 "old=\$(cat /sys/class/net/ovmdh*/ifindex); kill -KILL \$(pidof dnsmasq)
      for index in \$old; do until_true $PATIENCE \"! grep -qsx \$index /sys/class/net/*/ifindex\"; done"; serves 2; renews'
  step "the guest is removed" 'pool vm stop plain --force; pool vm delete plain --yes; pool network delete inner'
fi

if wants cables; then
  needs "a guest starts in each of two VLANs" 'pool network create back --vlan 22; ready back 2
    machine near pvh ip=10.0.22.1/24 "vif = [\"bridge=shop\"]"; pool vm nic set near 0 --own-address; starts near 1
    machine far pvh ip=10.0.22.2/24 "vif = [\"bridge=back\"]"; starts far 2
    for name in near far; do booted $name; inside $name "wire listen >> /tmp/got 2>&1 &"; done'
  # reaches: unlike `pings`, it waits only briefly.
  reaches() { inside near "ping -c1 -W3 10.0.22.2"; }
  step "an interface moves while its guest runs" 'fails reaches; pool vm nic set near 0 --network back; until_true $PATIENCE reaches'
  step "it stays unplugged in a migration" 'pool vm nic set near 0 --unplugged; until_true $PATIENCE "! reaches"
    migrates near 2; fails reaches; pool vm nic set near 0 --no-unplugged; until_true $PATIENCE reaches'
  # crosses FROM COMMAND TO: a new honest frame arrives.
  crosses() {
    inside "$3" ": > /tmp/got"
    until_true $PATIENCE "inside $1 '$2'; [ \$(got $3 honest) -gt 0 ]"
    [ "$(got "$3" forged)" = 0 ]
  }
  step "it carries a VLAN, with its filter" 'pool vm nic set near 0 --network shop; pool vm nic set near 0 --vlans back
    crosses near "wire tag 22" far; crosses far "wire greet eth0" near; fails reaches'
  step "the VLAN follows a migration" 'migrates near 1; crosses near "wire tag 22" far; crosses far "wire greet eth0" near'
  step "the guests and the VLAN are removed" 'pool vm stop near far --force --yes; pool vm delete far --yes
    refuses near network delete back
    pool vm delete near --yes; pool network delete back'
fi

if wants hvm; then
  listeners=three
  needs "a listener starts" 'for id in $servers; do in_dom0 -$id "modprobe tun"; done
    machine three pvh ip=10.0.20.61/24 "vif = [\"bridge=shop\"]"; starts three 2; booted three
    inside three "wire listen >> /tmp/got 2>&1 &"'
  needs "an HVM guest without PV drivers starts" 'KERNEL=/img/vmlinuz CONSOLE=ttyS0 GUEST_MEMORY=160 machine emulated hvm \
      "xen_emul_unplug=never ip=10.0.20.62/24 forge=10.0.20.61" "serial = \"pty\"
      vif = [\"bridge=shop,model=e1000\"]"
    pool vm nic set emulated 0 --ip 10.0.20.62; starts emulated 1'
  step "it forges through its emulated card" 'holds eth0; port=vif$(server=1 domain emulated).0
    in_dom0 -1 "[ \$(cat /sys/class/net/$port/statistics/rx_packets) = 0 ]
      nft list counter netdev ovm_$port-emu mac-address | grep -o \"packets [1-9][0-9]*\""'
  step "it can forge when it is trusted" 'pool vm nic set emulated 0 --trusted; leaks three; echo "$(got three forged) forged frames"'
  step "both guests are removed" 'pool vm stop emulated three --force --yes; for name in emulated three; do pool vm delete $name --yes; done'
fi

step "no device and no table is left" 'pool network delete shop; for id in $servers; do until_true $PATIENCE "[ \$(own $id) = 0 ]"; done'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]
