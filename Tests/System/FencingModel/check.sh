#!/usr/bin/env bash
# check.sh: checks fencing.pml with Spin. The model must hold, and each broken rule in verdicts.txt must give a counterexample.
set -euo pipefail

here=$(cd "$(dirname "$0")" && pwd)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$here/fencing.pml" "$work"
cd "$work"

wrong=0
while IFS='|' read -r expected options meaning; do
  expected=${expected// /}
  [[ -n $expected && $expected != \#* ]] || continue
  # Only the two whole models have enough states to repay the time of the optimiser.
  optimise=-O0
  [[ ! ${options// /} =~ ^(-DAPPEAL)?$ ]] || optimise=-O1
  # shellcheck disable=SC2086
  spin $options -a fencing.pml >/dev/null
  gcc $optimise -DSAFETY -DNOREDUCE -DBFS -w -o pan pan.c
  ./pan -w24 >result 2>&1 || true
  # A search that ran out of memory or depth also reports no error.
  if grep -q 'assertion violated' result; then verdict=fails
  elif grep -q 'errors: 0' result && ! grep -qE 'not completed|too small|out of memory' result; then verdict=holds
  else verdict=unknown; fi
  states=$(awk '/states, stored/ { print $1 }' result)
  printf '%-5s %9s states %s\n' "$verdict" "$states" "$meaning"
  if [ "$verdict" != "$expected" ]; then
    echo "The verdict must be '$expected'. Spin had the options:$options" >&2
    cat result >&2
    wrong=$((wrong + 1))
  fi
done <"$here/verdicts.txt"

[ $wrong = 0 ] || { echo "$wrong verdicts are wrong." >&2; exit 1; }
echo "All verdicts are right."
