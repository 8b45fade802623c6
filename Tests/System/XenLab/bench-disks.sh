#!/usr/bin/env bash
# Compares our hotplug script for disks with that of Xen: `make bench-xen`. `xl` and `ovm` take turns on one emulated server.
#
#   bench-disks.sh PROGRAM     exit status 0: measured; 1: a step failed; 77: this machine cannot run it, and the output says why
#
#   start     until a guest with two disk files runs, while another guest has OTHERS (50) disk files
#   write     the guest writes MEBIBYTES (64) with direct I/O, and flushes them
#   read      it reads them with direct I/O
#
# Each tool has ROUNDS (5) turns. The agent is frozen during the turns of `xl`, and their loop devices get direct I/O. So neither side has
# the cache of Domain-0. `ovm` has two turns in a round: one with a frozen agent, which shows the devices alone, and one as usual.
# With JSON=/FILE, the script also writes the medians there.
program=$(realpath "${1:?PROGRAM}")
servers=1
export MEMORY=${MEMORY:-1280} DOM0_MEMORY=${DOM0_MEMORY:-640}
. "$(dirname "$0")/agent-steps.sh"
others=${OTHERS:-50} mebibytes=${MEBIBYTES:-64}

# measure TOOL NAME FROM TO: stores the time of the start, and lets the guest write and read.
measure() {
  in_dom0 "until_true $PATIENCE counts $2; types $2 'rush $mebibytes' 'has rushed'; grep -a 'has rushed' \$(console $2)" \
    | awk -v tool="$1" -v from="$3" -v to="$4" '/has rushed/ { print tool, to - from, $5 - $4, $6 - $5 }' | tee -a "$work/times" | grep .
}
turn_of_xl() {
  local times
  times=$(in_dom0 "kill -STOP $(agent); rm -f /var/log/xen/console/guest-*.log
    from=\$EPOCHREALTIME; xl create -q /disk/own.cfg; echo \$from \$EPOCHREALTIME")
  in_dom0 'loop=$(losetup --noheadings --output NAME --associated /disk/main/disks/a.img)
    losetup --direct-io=on $loop
    grep -qx 1 /sys/block/${loop##*/}/loop/dio'
  # shellcheck disable=SC2086
  measure xl own $times
  in_dom0 "xl destroy own"
  thaw
}
thaw() {
  in_dom0 "kill -CONT $(agent)"
  until_true $PATIENCE "pool vm tag set guest thawed $SECONDS && reachable 1"
}
# turn_of_ovm ovm|frozen
turn_of_ovm() {
  local from to
  in_dom0 "rm -f /var/log/xen/console/guest-*.log"
  from=$EPOCHREALTIME
  pool vm start guest > /dev/null
  to=$EPOCHREALTIME
  [ "$1" != frozen ] || in_dom0 "kill -STOP $(agent)"
  measure "$1" guest "$from" "$to"
  [ "$1" != frozen ] || thaw
  pool vm stop guest --force > /dev/null
}

needs "the server boots" './boot.sh up 1'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"'
needs "a pool is created" 'found; start_agent; in_dom0 "mkdir /disk/main"; pool storage create /disk/main'
needs "the machine is defined" 'for name in a b; do pool disk create $name --repository main --size ${mebibytes}M; done
  machine guest pvh "" "cpu_weight = 1
disk = [\"/disk/main/disks/a.img,raw,xvda,w\", \"/disk/main/disks/b.img,raw,xvdb,w\"]"
  sed "s/^name = .*/name = \"own\"/" "$work/guest.cfg" > "$work/own.cfg"; ./copy-in.sh 1 "$work/own.cfg" /disk'
needs "$others other disks are attached" 'in_dom0 "xl create -q -p \$(guest holder pvh)
  for number in \$(seq $others); do truncate -s 1M /disk/\$number.img; xl block-attach holder /disk/\$number.img,raw,d\${number}p0,w; done
  losetup -a | wc -l"'
needs "both tools warm up" 'turn_of_xl; turn_of_ovm ovm; rm "$work/times"'
for round in $(seq "${ROUNDS:-5}"); do
  needs "round $round: xl" turn_of_xl
  needs "round $round: ovm, frozen" 'turn_of_ovm frozen'
  needs "round $round: ovm" 'turn_of_ovm ovm'
done

PYTHONPATH=../Benchmarks python3 - "$work/times" "$mebibytes" "${JSON:-}" <<'PYTHON'
import ratios, statistics, sys
times, size = [line.split() for line in open(sys.argv[1])], int(sys.argv[2])
def medians(column): return (statistics.median(float(row[column]) for row in times if row[0] == tool) for tool in ("xl", "ovm", "frozen"))
xl, ovm, _ = medians(1)
rows = [ratios.bounded("start beside other disks", "s", ovm, "xl", xl, most=0.7)]
for column, what in ((2, "a guest's writes"), (3, "a guest's reads")):
    xl, ovm, frozen = (size / seconds for seconds in medians(column))
    rows.append(ratios.bounded(what, "MiB/s", ovm, "Xen's script", xl, least=0.95))
    rows.append(ratios.bounded(f"{what}, frozen agent", "MiB/s", frozen, "Xen's script", xl))
ratios.show(rows)
ratios.save(sys.argv[3], rows)
PYTHON
