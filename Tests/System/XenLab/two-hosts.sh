#!/usr/bin/env bash
# Part 2 of the tests on Xen: machines migrate between the two emulated servers of a pool. A PVH machine migrates in both directions while
# it runs, and a PV machine is suspended for its migration. Either agent is killed during a migration, and the receiving server loses its
# power. In all cases the machine has at most one running domain, and a guest that still runs continues to count.
#
#   two-hosts.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# THOROUGH=1 adds a migration after each failure. Each step is printed with its own time and the total time.
program=$(realpath "${1:?PROGRAM}")
servers="1 2"
. "$(dirname "$0")/agent-steps.sh"

# MiB per second. A machine of 112 MiB then needs half a minute, which is enough time for a failure.
SLOWLY=4

# under_way NAME TO: waits until the target has a domain of the machine.
under_way() { in_dom0 "-$2" "until_true $PATIENCE 'xl domid $1 >/dev/null 2>&1'; sleep 2"; }
# once NAME AT: waits until the pool and Xen agree. The machine runs once and has counted beyond AT, or it is off with a reason.
once() {
  local after
  rests "$1"
  until_true $PATIENCE "case \$(of $1 status)-\$(domains $1 $servers) in Running-1 | PoweredOff-0) ;; *) false ;; esac"
  if is "$1" Running; then
    server=$(place "$1")
    after=$(counts_on "$1")
    [ "$after" -gt "$2" ]
    echo "it runs on xen$server, from $2 to $after"
  else
    [ -n "$(of "$1" cause)" ]
    echo "it is off: $(of "$1" cause)"
  fi
}
# back NAME: starts the machine if it is not running.
back() { is "$1" Running || { pool vm start "$1"; becomes "$1" Running; }; }

needs "two servers boot" './boot.sh up 2'
needs "the program is copied to the servers" 'for id in $servers; do ./run-binary.sh --copy-only $id "$program"; done; ./dom0.sh 2 "ovm --version"'
roots+=(--storage-root /nfs)
needs "both servers mount a folder by NFS" 'for id in 2 1; do in_dom0 -$id "[ $id = 1 ] || serve_nfs; mount_nfs"; done; in_dom0 -2 "truncate -s 8M /nfs/pv.img"'
needs "a pool is created" found
needs "the first agent starts" 'start_agent 1; pool pool status | grep -q "1 of 1 reachable"'
needs "the second server joins" 'joins 2'
pool_file
needs "both servers are reachable" 'until_true $PATIENCE "pool pool status | grep -q \"2 of 2 reachable\""; pool pool status | tail -1'

# Without automatic starts, `once` sees the end of each migration.
needs "PVH: started" 'machine pvh pvh "" "vif = [\"bridge=xenbr0\"]"; pool vm set pvh --autostart off; pool vm start pvh; becomes pvh Running; server=$(place pvh); counts_on pvh'
step "PVH: the migration is checked first" 'pool vm migrate pvh --to xen$(other $(place pvh)) --dry-run; is pvh Running'
step "PVH: migrates while it runs" 'moves pvh'
step "PVH: migrates back" 'moves pvh'
thorough "PVH: pauses, continues and reboots" 'server=$(place pvh); pool vm pause pvh; becomes pvh Paused; pool vm unpause pvh; becomes pvh Running; counts_on pvh; pool vm reboot pvh; becomes pvh Running; counts_on pvh'

# kept: prints the content of pv's disk as the NFS server has it.
kept() { in_dom0 -2 "head -c 64 /disk/nfs/pv.img | tr -d '\\0'"; }
step "PV: started, with a disk on NFS" 'machine pv pv "" "disk = [\"file:/nfs/pv.img,xvda,w\"]"; pool vm start pv; becomes pv Running; server=$(place pv); counts_on pv'
# The guest writes 1 without a flush. On the other server it writes and flushes 2. Then the old server writes whatever it has cached. The
# disk must still have 2.
step "PV: migrates suspended, disk is right" '
  from=$(place pv); in_dom0 -$from "types pv \"put 1\" \"has put 1\""
  arrived="in_dom0 \"types pv \\\"keep 2\\\" \\\"has kept 2\\\"\""; moves pv; in_dom0 -$from sync; [ "$(kept)" = 2 ]'
# The disk has direct I/O. So a write without a flush reaches the NFS server at once, and needs no agent.
step "PV: destroyed without an agent" '
  at=$(place pv); kill_agent $at; in_dom0 -$at "types pv \"put 3\" \"has put 3\""; [ "$(kept)" = 3 ]
  in_dom0 -$at "xl destroy pv"; start_agent $at; becomes pv Error; [ "$(kept)" = 3 ]; of pv cause'
step "PV: stopped" 'pool vm stop pv --force; becomes pv PoweredOff; [ "$(domains pv $servers)" = 0 ]
  for id in $servers; do in_dom0 -$id "umount /nfs"; done'

thorough "a cancelled migration: the guest stays" '
  from=$(place pvh); to=$(other $from); server=$from; a=$(counts_on pvh)
  pool vm migrate pvh --to xen$to --bandwidth $SLOWLY --no-wait; under_way pvh $to; pool task cancel "$(of pvh task)"; once pvh $a
  [ "$(place pvh)" = $from ]; pool task ls | grep migrate | tail -1'
step "the receiving agent is killed" '
  from=$(place pvh); to=$(other $from); server=$from; a=$(counts_on pvh)
  pool vm migrate pvh --to xen$to --bandwidth $SLOWLY --no-wait; under_way pvh $to; kill_agent $to; start_agent $to; once pvh $a'
thorough "the machine migrates afterwards" 'back pvh; moves pvh'
step "the sending agent is killed" '
  from=$(place pvh); to=$(other $from); server=$from; a=$(counts_on pvh)
  pool vm migrate pvh --to xen$to --bandwidth $SLOWLY --no-wait; under_way pvh $to; kill_agent $from; start_agent $from; once pvh $a'
thorough "the machine migrates afterwards, again" 'back pvh; moves pvh'
# In a pool of two servers, both are needed for a majority. Until the other server is back, the pool decides nothing, and the guest keeps
# running at the source.
step "the receiving server loses its power" '
  from=$(place pvh); to=$(other $from); server=$from; a=$(counts_on pvh)
  pool vm migrate pvh --to xen$to --bandwidth $SLOWLY --no-wait; under_way pvh $to; ./boot.sh power-cut $to
  server=$from; counts_on pvh; ./boot.sh start $to; ./boot.sh wait $to; start_agent $to; until_true $PATIENCE "reachable $to"; once pvh $a'
thorough "the machine migrates in the end" 'back pvh; moves pvh'
step "all servers have the same state" 'pool pool status'

echo "$failures failures, $SECONDS s"
[ $failures = 0 ]
