#!/usr/bin/env bash
# Part 1 of the tests on Xen: the agent on one emulated server. `ovm vm` controls PV and PVH machines from their creation to their deletion.
# Guests power off, reboot and crash. The agent is killed during operations. A domain that the pool did not create is not touched.
#
#   one-host.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# SHORT=1 runs only the most important steps. Each step is printed with its own time and the total time.
program=$(realpath "${1:?PROGRAM}")
servers=1
. "$(dirname "$0")/agent-steps.sh"

# killed_after SECONDS PATH COMMAND...: runs a command, and kills the agent so many seconds after it has accepted the command's request. The
# path of the request ends with PATH. Then starts the agent again.
killed_after() {
  local killer
  rm -f "$SHARE/armed"
  in_dom0 "lines=\$(wc -l < /var/log/ovm/ovm.log); touch /host/armed
    grep -q -m1 'POST .*/$2\" 202' < <(timeout $PATIENCE tail -n +\$((lines + 1)) -f /var/log/ovm/ovm.log)
    sleep $1; kill -KILL $(agent)" &
  killer=$!
  until_true $PATIENCE '[ -e "$SHARE/armed" ]'
  # The answer may be lost with the agent.
  pool vm "${@:3}" --no-wait || [ $? = 4 ]
  wait $killer
  start_agent
}
# killed_in_the_midst NAME OPERATION [OPTION]: the same, but kills the agent as soon as it has accepted the request.
killed_in_the_midst() {
  killed_after 0 "$1/$2" "$2" "$1" "${@:3}"
  rests "$1"
}

# --- The steps ---

needs "the server boots" './boot.sh up 1; free_clocks'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"; ./dom0.sh 1 "ovm --version"'
needs "a pool is created" found
needs "the agent starts" 'start_agent; pool pool status | grep -q "1 of 1 reachable"'
step "the server's facts are correct" '
  in_dom0 "xl info" > "$work/info"
  pool server show xen1 -o json | python3 -c "
import json, sys
facts = json.load(sys.stdin)[\"facts\"]
info = dict(line.split(\":\", 1) for line in open(sys.argv[1]) if \":\" in line)
info = {key.strip(): value.strip() for key, value in info.items()}
total, free = int(info[\"total_memory\"]), int(info[\"free_memory\"])
assert facts[\"totalMemoryMiB\"] == total, facts
assert 0 <= facts[\"reservedMemoryMiB\"] - (total - free) <= 65, (facts, total, free)
assert facts[\"processors\"] == int(info[\"nr_cpus\"]), facts
assert facts[\"hypervisor\"].startswith(\"4.17\"), facts
assert {\"pv\", \"pvh\"} <= set(facts[\"domainTypes\"]), facts
assert [card[\"name\"] for card in facts[\"cards\"]] == [\"eth0\", \"eth1\"], facts
assert facts[\"bridges\"] == [{\"name\": \"xenbr0\", \"cards\": [\"eth1\"]}], facts
roots = {root[\"path\"]: root for root in facts[\"storageRoots\"]}
assert set(roots) == {\"/dev\", \"/disk\"} and roots[\"/disk\"][\"capacityMiB\"] > 1000 and not roots[\"/disk\"][\"isShared\"], facts
cpu, caps = facts[\"processor\"], info[\"virt_caps\"].split()
assert cpu[\"features\"] == info[\"hw_caps\"] and cpu[\"model\"] and cpu[\"vendor\"], (cpu, info)
assert [cpu[\"coresPerSocket\"], cpu[\"threadsPerCore\"], cpu[\"numaNodes\"]] == [
    int(info[key]) for key in (\"cores_per_socket\", \"threads_per_core\", \"nr_nodes\")], (cpu, info)
assert cpu[\"liveDomainTypes\"] == [
    kind for kind in facts[\"domainTypes\"] if \"shadow\" in caps or kind != \"pv\" and \"hap\" in caps], (cpu, caps)
print(total, \"MiB,\", facts[\"reservedMemoryMiB\"], \"of it not the pool'"'"'s; /disk has\", roots[\"/disk\"][\"capacityMiB\"], \"MiB\")
" "$work/info"'

step "PV: created from a vm.cfg, with a warning" 'machine pv pv "ip=10.77.0.101/24 disk=xvda" "vif = [\"bridge=xenbr0\"]
disk = [\"file:/disk/pv.img,xvda,w\"]
maxvcpus = 2
pci = [\"01:00.0\"]" 2>&1; grep "key .pci. is ignored" "$work/words"; of pv warnings | grep "key .pci. is ignored"'
fact_changes() { pool event ls --kind server-facts > "$work/events" && { grep -c server-facts "$work/events" || true; }; }
step "PV: started" 'fact_changes > "$work/changes"; pool vm start pv; becomes pv Running; in_dom0 "until_true $PATIENCE counts pv; grep -a \"GUEST up\" \$(console pv)"'
step "PV: its NIC and its disk" 'in_dom0 "until_true $PATIENCE \"ping -c1 -W3 10.77.0.101 >/dev/null\"; until_true $PATIENCE \"head -c 64 /disk/pv.img | grep -aq count=\"; head -c 64 /disk/pv.img | head -1"'
# The disk is a raw image, which the kernel provides through a loop device. Disks that QEMU provides have no counters.
step "PV: its usage is measured" 'pool pool metrics > "$work/metrics"
  for name in cpu_seconds_total memory_held_bytes disk_written_bytes_total network_sent_bytes_total; do grep "^ovm_machine_$name{machine=\"pv\"" "$work/metrics"; done'
step "PV: the console through the pool" 'hears pv "good evening"'
long "PV: the log of the console" 'pool vm console pv --log | grep -a -m1 -o "GUEST up.*"'
long "a guest does not change the facts" 'pool server show xen1 -o json | grep -c "\"name\" *: *\"vif" && exit 1; fact_changes | diff "$work/changes" -'
# The guest writes to its disk all the time. The pings make it send.
step "PV: its traffic is in the history" 'has_traffic() { in_dom0 "ping -c3 -i0.2 -W3 -s1400 10.77.0.101" >/dev/null; pool vm usage pv --last 6m -o json | python3 -c "
import json, sys
usage = json.load(sys.stdin)
rates = {key: max(rate or 0 for rate in usage[key]) for key in (\"diskRead\", \"diskWritten\", \"networkReceived\", \"networkSent\")}
print(rates)
assert rates[\"diskWritten\"] > 0 and rates[\"networkSent\"] > 0"; }
  until_true $PATIENCE has_traffic; has_traffic'
step "PV: paused" 'pool vm pause pv; becomes pv Paused; a=$(count pv); sleep 2; [ "$(count pv)" = "$a" ]; echo "stands at $a"'
step "PV: unpaused" 'pool vm unpause pv; becomes pv Running; counts_on pv'
long "PV: less memory while it runs" 'pool vm set pv --memory 104M; rests pv; in_dom0 "until_true $PATIENCE \"[ \\\$(memory pv) = 104 ]\"; memory pv"'
# 51712 is xvda, and 51728 is xvdb. State 4 means that a device is connected. Do not test with `!` in a step, because `set -e` ignores it.
disks() { in_dom0 "xl block-list pv | awk '\$1 ~ /^51/ { print \$1 }' | xargs"; }
says() { of pv configuration | grep -c "$1" || true; }
long "PV: another virtual CPU while it runs" 'pool vm set pv --vcpus 2; rests pv; in_dom0 "until_true $PATIENCE \"grep -aq cpus=0-1 \$(console pv)\"; grep -a -o cpus=0-1 \$(console pv) | tail -1"
  pool vm set pv --vcpus 1; rests pv; in_dom0 "until_true $PATIENCE \"tail -3 \$(console pv) | grep -aq cpus=0\ \""; echo "two, then one"'
long "PV: disk attached and detached" 'in_dom0 "truncate -s 16M /disk/extra.img"; pool vm disk attach pv "/disk/extra.img,raw,xvdb,w"; rests pv
  in_dom0 "until_true $PATIENCE \"xl block-list pv | grep -Eq \\\"^51728.*[[:space:]]4[[:space:]]\\\"\""; [ "$(disks)" = "51712 51728" ]; [ "$(says extra.img)" = 1 ]
  in_dom0 "xl block-list pv | tail -1"
  pool vm disk detach pv xvdb; rests pv; [ "$(disks)" = 51712 ]; [ "$(says extra.img)" = 0 ]; disks'
long "PV: Xen refuses a missing disk" 'if pool vm disk attach pv "/disk/nowhere.img,raw,xvdb,w"; then exit 1; fi
  rests pv; [ "$(disks)" = 51712 ]; [ "$(says nowhere.img)" = 0 ]; is pv Running; tail -1 "$work/words"'
# The guest still reads the new disk at this moment. Afterwards it must work again, because only a working guest releases a disk without
# force.
long "PV: disk detached by force" 'pool vm disk attach pv "/disk/extra.img,raw,xvdb,w"; pool vm disk detach pv xvdb --force; [ "$(disks)" = 51712 ]
  pool vm disk attach pv "/disk/extra.img,raw,xvdb,w"; pool vm disk detach pv xvdb; [ "$(disks)" = 51712 ]; disks'
long "PV: NIC attached and detached" 'pool vm nic attach pv "bridge=xenbr0"; rests pv
  a=$(in_dom0 "xl network-list pv" | grep -oE "02(:[0-9a-f]{2}){5}" | sort); [ "$(wc -l <<<"$a")" = 2 ]
  b=$(of pv configuration | grep -oE "mac=[0-9a-f:]{17}" | cut -c5- | sort); [ "$a" = "$b" ]
  pool vm nic detach pv 1; rests pv; [ "$(in_dom0 "xl network-list pv" | grep -c " 02:")" = 1 ]; [ "$(says "$(head -1 <<<"$a")")" -le 1 ]
  in_dom0 "until_true $PATIENCE \"ping -c1 -W3 10.77.0.101 >/dev/null\""; xargs <<<"$a"'
# The next agent finishes the operation of the killed one, even if that had not begun it.
#
# disk_comes SECONDS, nic_comes SECONDS: kills the agent so many seconds after it has accepted the new device. The next agent attaches the
# device, and the guest uses it. Only a guest that uses a device releases it at once.
disk_comes() {
  killed_after "$1" pv/disks disk attach pv "/disk/extra.img,raw,xvdb,w"; rests pv
  in_dom0 "until_true $PATIENCE \"xl block-list pv | grep -Eq \\\"^51728.*[[:space:]]4[[:space:]]\\\"\""
  [ "$(disks)" = "51712 51728" ]; [ "$(says extra.img)" = 1 ]; pool vm disk detach pv xvdb; [ "$(disks)" = 51712 ]
}
nic_comes() {
  killed_after "$1" pv/interfaces nic attach pv "bridge=xenbr0"; rests pv
  in_dom0 "until_true $PATIENCE \"[ \\\$(xl network-list pv | awk '\\\$5 == 4' | wc -l) = 2 ]\""
  pool vm nic detach pv 1; rests pv; [ "$(in_dom0 "xl network-list pv" | grep -c " 02:")" = 1 ]
}
long "agent killed: attaching a disk" 'disk_comes 0.3; pool task ls | tail -1'
thorough "agent killed: attaching, at many moments" 'for after in 0 0.05 0.1 0.2 0.5 0.8 1.2 2; do disk_comes $after; nic_comes $after; done; counts_on pv'
step "PV: suspended and resumed" 'a=$(counts_on pv); pool vm suspend pv; becomes pv Suspended; in_dom0 "gone pv; ls /var/lib/xen/save/ovm/*/pv-*.state"
  pool vm resume pv; becomes pv Running; in_dom0 "! ls /var/lib/xen/save/ovm/*/pv-*.state 2>/dev/null"; b=$(counts_on pv); [ "$b" -gt "$a" ]; echo "from $a to $b, without a new boot of the guest"'
long "PV: renamed while it runs" 'a=$(counts_on pv); id=$(domain pv); pool vm rename pv ward; is ward Running; [ "$(domain pv)" = "$id" ]
  pool vm suspend ward; becomes ward Suspended; pool vm resume ward; becomes ward Running; rests ward
  pool vm rename ward pv; b=$(counts_on pv); [ "$b" -gt "$a" ]; echo "from $a to $b"'
step "agent killed and started: domain kept" 'a=$(domain pv); epoch=$(of pv epoch); kill_agent; start_agent; becomes pv Running; rests pv
  [ "$(domain pv)" = "$a" ]; [ "$(of pv epoch)" = "$epoch" ]; counts_on pv'
step "agent killed: a left disk is closed" 'kill_agent; left=/local/domain/0/backend/vbd/30000
  in_dom0 "xenstore-write $left/51712/script /var/lib/xen/ovm-disk"; start_agent
  in_dom0 "until_true $PATIENCE \"! xenstore-exists $left\""; counts_on pv'
step "PV: rebooted, with a saved change" 'a=$(domain pv); pool vm set pv --maxvcpus 3 --at-next-start; pool vm reboot pv; becomes pv Running
  b=$(domain pv); [ "$a" != "$b" ]; [ "$(in_dom0 "xl vcpu-list pv" | grep -c ^pv)" = 3 ]; echo "domain $a, then $b"'
long "agent killed: rebooting" 'counts_on pv; killed_in_the_midst pv reboot; becomes pv Running; is_true pv'
long "agent killed: pausing" 'killed_in_the_midst pv pause; is_true pv; is pv Running || pool vm unpause pv; becomes pv Running'
# Both results are right: an image and no domain, or a running domain and no image.
long "agent killed: suspending" 'counts_on pv; killed_in_the_midst pv suspend
  case $(of pv status) in Suspended) in_dom0 "gone pv"; a=image ;; *) becomes pv Running; is_true pv; a=domain; pool vm suspend pv; becomes pv Suspended ;; esac; echo "the result was: $a"'
long "agent killed: resuming" 'killed_in_the_midst pv resume
  case $(of pv status) in Suspended) in_dom0 "gone pv"; pool vm resume pv ;; esac; becomes pv Running; is_true pv; counts_on pv'
long "agent killed: stopping" 'counts_on pv; killed_in_the_midst pv stop; becomes pv PoweredOff; is_true pv'
long "agent killed: before building" 'killed_in_the_midst pv start; is_true pv'
# Let the agent run for short moments, until Xen has a domain that is not in xenstore yet, or until that moment has passed.
long "agent killed: creating a domain" '! is pv Running || pool vm stop pv --force
  uuid=$(of pv uuid); pool vm start pv --no-wait
  in_dom0 "until xenstore-exists /tool/ovm/building/$uuid; do :; done
    until xl list | grep -q \"^(null)\" || xl domid pv >/dev/null 2>&1; do kill -CONT $(agent); kill -STOP $(agent); done
    kill -KILL $(agent); xl list | tail -1"
  start_agent; is_true pv; until_true $PATIENCE "! ./dom0.sh 1 \"xl list\" | grep \"^(null)\""'
step "agent killed: building" '! is pv Running || pool vm stop pv --force; pool vm start pv --no-wait
  in_dom0 "until xl domid pv >/dev/null 2>&1; do :; done; kill -KILL $(agent)"
  start_agent; is_true pv; is pv Running || pool vm start pv; becomes pv Running; is_true pv'
long "agent killed: destroying" 'killed_in_the_midst pv stop --force; becomes pv PoweredOff; is_true pv'

# Start one guest at a time, because their boot is slow on an emulated CPU.
step "a guest powers itself off" 'machine off pv "act=poweroff after=2"; pool vm start off; becomes off PoweredOff; is_true off; of off cause | grep "powered itself off"'
long "a guest reboots itself: started again" 'machine boots pv "act=reboot after=9"; pool vm start boots; until_true $PATIENCE "[ \$(of boots epoch) -ge 2 ]"
  becomes boots Running; pool vm stop boots --force; is_true boots'
long "a guest crashes: started again" 'machine crashes pv "act=crash after=9" "on_crash = \"restart\""; pool vm start crashes
  until_true $PATIENCE "[ \$(of crashes epoch) -ge 2 ]"; becomes crashes Running; pool vm stop crashes --force; is_true crashes'
long "a guest hangs: started again" 'machine hangs pv "act=hang after=9" "on_watchdog = \"restart\""; pool vm start hangs
  until_true $PATIENCE "[ \$(of hangs epoch) -ge 2 ]"; becomes hangs Running; pool vm stop hangs --force; is_true hangs'
long "a guest crashes: dumped, started again" 'machine dumped pv "act=crash after=9" "on_crash = \"coredump-restart\""; pool vm start dumped
  until_true $PATIENCE "[ \$(of dumped epoch) -ge 2 ]"; pool event ls --object vm/dumped | grep vm-core-dumped
  pool vm stop dumped --force; is_true dumped
  in_dom0 "stat -c \"%a %s %n\" /var/lib/xen/dump/dumped-*.core; rm /var/lib/xen/dump/dumped-*.core" | grep "^600 "'
# With so little memory the kernel ends before it boots. So the step does not depend on the speed of the emulated CPU.
long "a guest ends at once: not started again" 'machine dies pv "mem=4M" "on_crash = \"restart\"
on_poweroff = \"restart\""; pool vm start dies || true; becomes dies Error; until_true $PATIENCE "in_dom0 gone dies"; of dies cause | grep "restart loop"'
long "a new name keeps the console log" 'pool vm rename off quiet; pool vm console quiet --log | grep -a -m1 -o "GUEST up.*"'
long "a used name does not give its log away" 'pool vm rename dies off; pool vm console off --log > "$work/log"; [ "$(grep -ac "GUEST up" "$work/log")" = 0 ]
  pool vm rename off dies; pool vm rename quiet off'
long "a guest powers off without an agent" 'pool vm start off; kill_agent; in_dom0 "until_true $PATIENCE \"case \\\$(state off) in *s*) ;; *) false;; esac\""
  start_agent; becomes off PoweredOff; is_true off'
long "a guest ignores the stop: destroyed" 'machine deaf pv act=deaf; pool vm start deaf; counts_on deaf; pool vm stop deaf --force --timeout 3s; is deaf PoweredOff; is_true deaf'

step "PVH: created and started" 'in_dom0 "truncate -s 2M /disk/pvh.img /disk/pvh.iso"; machine pvh pvh "" "vif = [\"bridge=xenbr0\"]
disk = [\"/disk/pvh.img,raw,xvda,w\", \"/disk/pvh.iso,raw,xvdb,r,cdrom\", \",raw,xvdc,r,cdrom\"]"
  pool vm start pvh; becomes pvh Running; in_dom0 "until_true $PATIENCE counts pvh; grep -a \"GUEST up\" \$(console pvh)"'
# A user may choose all of these devices. The QEMU of a PV or PVH domain would run as root.
step "PVH: no device has started a QEMU" 'pool vm disk attach pvh ",raw,xvdd,r,cdrom"; rests pvh
  in_dom0 "device_models || true" > "$work/models"; [ ! -s "$work/models" ]; in_dom0 "xl block-list pvh" | grep -c "^51" | grep -x 2'
long "PVH: paused and unpaused" 'pool vm pause pvh; becomes pvh Paused; pool vm unpause pvh; becomes pvh Running; counts_on pvh'
long "PVH: rebooted" 'a=$(domain pvh); pool vm reboot pvh; becomes pvh Running; b=$(domain pvh); [ "$a" != "$b" ]; echo "domain $a, then $b"'
step "PVH: stopped" 'in_dom0 "until_true $PATIENCE counts pvh"; pool vm stop pvh; becomes pvh PoweredOff; is_true pvh'

# with_grub TYPE: a machine without a kernel runs the grub.cfg of its own disk. A kernel would take minutes to load there.
with_grub() {
  mkdir -p "$work/grub/boot/grub"
  printf 'echo GUEST has a grub.cfg\nsleep 7200\n' > "$work/grub/boot/grub/grub.cfg"
  mkfs.ext2 -q -F -d "$work/grub" "$work/grub.img" 2M
  ./copy-in.sh 1 "$work/grub.img" /disk
  printf 'name = "grub-%s"\ntype = "%s"\nmemory = 112\ndisk = ["/disk/grub.img,raw,xvda,w"]\n' "$1" "$1" > "$work/grub.cfg"
  pool vm create -f "$work/grub.cfg"
  pool vm start "grub-$1"
  in_dom0 "until_true $PATIENCE \"shows grub-$1 'GUEST has a grub.cfg'\""
  pool vm stop "grub-$1" --force
}
long "PV: GRUB reads the machine's disk" 'with_grub pv'
long "PVH: GRUB reads the machine's disk" 'with_grub pvh'

step "an unmanaged domain is counted, not touched" '
  a=$(pool server show xen1 -o json | python3 -c "import json, sys; print(json.load(sys.stdin)[\"facts\"][\"reservedMemoryMiB\"])")
  in_dom0 "xl create -q \$(guest foreign pv)"
  until_true $PATIENCE "pool server show xen1 -o json | python3 -c \"import json, sys; sys.exit(json.load(sys.stdin)[\\\"facts\\\"][\\\"reservedMemoryMiB\\\"] < $a + 128)\""
  in_dom0 "until_true $PATIENCE counts foreign; xl destroy foreign"'
# A short run lacks the step that stops a machine.
step "everything is deleted" 'for name in $(pool vm ls -o name); do
    rests $name
    case $(of $name status) in Running | Paused) pool vm stop $name --force ;; esac
    pool vm delete $name
  done
  [ "$(in_dom0 "xl list | wc -l")" = 2 ]'
step "the agent stops normally" 'in_dom0 "kill -TERM $(agent); until_true $PATIENCE \"! kill -0 $(agent) 2>/dev/null\"; tail -1 /var/log/ovm/ovm.log" | grep "virtual machines keep running"'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]
