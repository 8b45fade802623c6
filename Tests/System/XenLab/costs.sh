# Counts the work of Domain-0 of server 1, and that of the pool. bench.sh sources this file.

# trace_programs: the kernel records each new program from now on.
trace_programs() {
  in_dom0 -1 'mount -t tracefs trace /sys/kernel/tracing; echo 1 > /sys/kernel/tracing/events/sched/sched_process_exec/enable'
}
# forget_programs, programs: the second prints the programs since the first. A few of them are the laboratory's own.
forget_programs() { in_dom0 -1 ': > /sys/kernel/tracing/trace'; }
programs() {
  in_dom0 -1 'cat /sys/kernel/tracing/trace' | sed -n 's|.* filename=\([^ ]*\) .*|\1|p' | sed 's|.*/||' | sort | uniq -c | sort -rn \
    | awk '{ sum += $1; list = list " " $2 "*" $1 } END { print sum + 0 " programs:" list }'
}
# counters: prints the commits of the pool, and the requests and the listings of domains of the server that answers.
counters() {
  pool pool metrics | awk '/^ovm_raft_commit_index/ { commits = $NF } /^ovm_api_requests_total/ { requests += $NF }
    /^ovm_hypervisor_listing_seconds_count/ { listings = $NF } END { print commits + 0, requests + 0, listings + 0 }'
}
# counted BEFORE: prints the growth of the counters, without the request for the former ones.
counted() { echo "$1 $(counters)" | awk '{ print $4 - $1 " commits, " $5 - $2 - 1 " requests, " $6 - $3 " listings" }'; }

# idles WHAT: measures Domain-0 for IDLE seconds. The processor time is Xen's, because the ticks of Linux miss short wake-ups.
idles() {
  local sample='echo time $EPOCHREALTIME; xl list 0; cat /proc/stat'
  forget_programs
  in_dom0 -1 "$sample; sleep ${IDLE:-60}; $sample" | awk -v what="$1" '
    $1 ~ /^(time|Domain-0|ctxt|processes)$/ { grown[$1] = $NF - grown[$1] }
    END { printf "idle, %s: %.1f %% of a CPU; each second %.0f context switches, %.1f new threads and processes\n", what,
      100 * grown["Domain-0"] / grown["time"], grown["ctxt"] / grown["time"], grown["processes"] / grown["time"] }' | tee -a "$work/costs"
  echo "    $(programs)" >> "$work/costs"
}
