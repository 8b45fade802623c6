#!/usr/bin/env bash
# Part 3 of the tests on Xen: a pool of three emulated servers.
#
# - The pool starts each machine on the server with the most free resources.
# - The master's server loses its power, and another server becomes master. The machine of the lost server is Unknown and is not started
#   elsewhere. When the server is back, the pool starts the machine again by itself.
# - One server is cut off from the network. After the repair nothing is lost.
#
#   three-hosts.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Each step is printed with its own time and the total time.
program=$(realpath "${1:?PROGRAM}")
servers="1 2 3"
. "$(dirname "$0")/agent-steps.sh"

master() { pool pool master --no-headers | awk '{ print $1 }' | tr -dc 0-9; }
others() { for id in $servers; do [ "$id" = "$1" ] || echo "$id"; done; }
# writes_again START: repeats a write until the pool accepts it. Prints the milliseconds since START (date +%s%N).
writes_again() {
  until timeout 60 "$program" vm tag set one failover "$1" --pool "$work/pool.json" >/dev/null 2>&1; do sleep 0.2; done
  echo $((($(date +%s%N) - $1) / 1000000))
}

needs "three servers boot" './boot.sh up 3'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done; ./dom0.sh 3 "ovm --version"'
needs "a pool is created" found
needs "the first agent starts" 'start_agent 1; pool pool status | grep -q "1 of 1 reachable"'
needs "the second server joins" 'joins 2'
needs "the third server joins" 'joins 3'
pool_file
needs "all three servers are reachable" 'until_true $PATIENCE "pool pool status | grep -q \"3 of 3 reachable\""; pool pool status | tail -1'

step "each server gets one machine" '
  for name in one two three; do machine $name pvh; pool vm start $name; becomes $name Running; done
  places=$(for name in one two three; do echo "$(place $name)"; done | sort -u | wc -l)
  [ "$places" = 3 ]; for name in one two three; do printf "%s on xen%s  " $name "$(place $name)"; done'
step "the explanation names the server" 'pool vm explain one | head -3; pool vm explain one | grep -q "xen$(place one)"'
step "the guests count" 'for name in one two three; do server=$(place $name); in_dom0 "until_true $PATIENCE counts $name"; done'

# The machine on the master's server is `gone`.
lost=$(master)
for name in one two three; do [ "$(place $name)" != "$lost" ] || gone=$name; done
kept=$(others "$lost" | tr '\n' ' ')
step "the master's server loses its power" '
  from=$(date +%s%N); ./boot.sh power-cut $lost; echo "a write is accepted after $(writes_again $from) ms; xen$lost is off, xen$(master) is master"'
step "its machine is Unknown" 'becomes $gone Unknown; of $gone cause'
step "the machine runs nowhere else" 'sleep 5; [ "$(domains $gone $kept)" = 0 ]; is $gone Unknown; refuses . vm start $gone'
step "the other machines keep running" 'for id in $kept; do server=$id; for name in one two three; do [ "$(place $name)" != $id ] || counts_on $name; done; done'
step "the server is back" './boot.sh start $lost; ./boot.sh wait $lost; start_agent $lost; until_true $PATIENCE "reachable $lost"; pool pool status | tail -1'
step "the machine runs again by itself" 'becomes $gone Running; [ "$(domains $gone $servers)" = 1 ]; echo "on xen$(place $gone)"'
step "its events say why it was off" 'pool event ls --object "vm/$gone" | grep "powered off or rebooted"'

# Cut off a server that is not master. Its agent and its guests keep running.
leader=$(master)
cut=$(others "$leader" | head -1)
stays=
for name in one two three; do [ "$(place $name)" != "$cut" ] || stays=$name; done
step "a server is cut off: machine Unknown" '
  server=$cut; domain $stays > "$work/domain"; of $stays epoch > "$work/epoch"
  ./boot.sh isolate $cut; becomes $stays Unknown; of $stays cause'
step "the guest keeps running, only there" 'server=$cut; counts_on $stays; [ "$(domains $stays $(others $cut))" = 0 ]'
step "the pool accepts a write" 'pool vm tag set $stays while cut; echo accepted'
step "link repaired: nothing is lost" '
  ./boot.sh join $cut; until_true $PATIENCE "reachable $cut"; becomes $stays Running; server=$cut
  [ "$(domain $stays)" = "$(cat "$work/domain")" ]; [ "$(of $stays epoch)" = "$(cat "$work/epoch")" ]
  pool vm tag show $stays while | grep -q cut; counts_on $stays'
step "all servers have the same state" 'pool pool status'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]
