#!/usr/bin/env bash
# Starts ten machines at once on one slow server, as after a failover or a power cut, and then destroys them at once. None may be lost.
#
#   crowd.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run it, and the output says why
#
# The clock runs at its real speed, so libxl's time limits are as hard to meet as on a server that is fifty times too slow.
program=$(realpath "${1:?PROGRAM}")
servers=1
export MEMORY=${MEMORY:-1920} DOM0_MEMORY=${DOM0_MEMORY:-512} SLOWDOWN=1
. "$(dirname "$0")/agent-steps.sh"

crowd=$(echo crowd{0..9})
# listed STATES: prints the number of domains whose state in `xl list` matches the pattern.
listed() { in_dom0 "xl list | awk 'NR > 2 && \$5 ~ /$1/' | wc -l"; }

needs "a server boots" './boot.sh up 1'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"'
needs "a pool is created" 'found; start_agent 1; pool pool set --cpu-overcommit 16'
needs "ten machines are defined" 'for name in $crowd; do machine $name pvh "" "vif = [\"bridge=xenbr0\"]
cpu_weight = ${WEIGHT:-1}"; done'
for round in $(seq "${ROUNDS:-1}"); do
  needs "ten starts at once" 'pool vm start $crowd
    [ "$(listed "^[-rb]*\$")" = 10 ]
    [ "$(in_dom0 "ls /sys/class/net/xenbr0/brif | grep -c ^vif")" = 10 ]
    echo "10 domains run, and each has its port on the bridge"'
  needs "ten forced stops at once" 'pool vm stop "crowd*" --force --yes
    [ "$(listed .)" = 0 ]
    echo "no domain is left"'
done
