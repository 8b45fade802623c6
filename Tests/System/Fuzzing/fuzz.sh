#!/bin/bash
# fuzz.sh TARGET [RUNS]: fuzzes one part of the program with libFuzzer. TARGET is a folder in Targets/ without the "Fuzz" at its end.
# Prints the number of inputs. The exit status is 0 only if RUNS inputs ran without a crash, a hang or too much memory.
# MINUTES=60 limits the time. SEED=7 repeats the same inputs with the same corpus. TIMEOUT=20 is for a busy machine, on which an input may
# have to wait for seconds.
set -euo pipefail
here="$(cd "$(dirname "$0")" && pwd)"
root="$(cd "$here/../../.." && pwd)"
target="${1:?Give the target and the number of inputs: fuzz.sh TARGET [RUNS]}"
folder="$here/Targets/${target}Fuzz"
[ -d "$folder" ] || { echo "The fuzz target $target does not exist. Give one of $(cd "$here/Targets" && ls | sed 's/Fuzz$//' | xargs)." >&2; exit 2; }
source "$folder/settings.sh"
runs="${2:-$INPUTS}"

scratch="$root/.build-fuzz"
corpus="$scratch/corpus/$target"
export FUZZ_SEEDS="$scratch/seeds/$target"
rm -rf "$FUZZ_SEEDS"
mkdir -p "$corpus" "$scratch/crashes" "$FUZZ_SEEDS"
[ ! -e "$folder/seeds.py" ] || "$folder/seeds.py" "$FUZZ_SEEDS"
build=(-c release --package-path "$here" --scratch-path "$scratch")
fuzzer="$scratch/release/${target}Fuzz"
# These targets are in the program's own package.
if [ -n "${NEEDS_POOL:-}" ]; then
  build=(-c release --package-path "$root" --scratch-path "$scratch/pool" -debug-info-format "${DEBUG_INFO:-none}")
  fuzzer="$scratch/pool/release/${target}Fuzz"
fi
OVM_FUZZ=1 swift build "${build[@]}" --product "${target}Fuzz" \
  --sanitize=fuzzer -Xswiftc -sanitize=fuzzer -Xlinker --allow-multiple-definition > "$scratch/$target.log" 2>&1 ||
  { cat "$scratch/$target.log"; exit 1; }
# Disable Swift's own backtraces. They are slow, and libFuzzer prints one too.
export SWIFT_BACKTRACE=enable=no

# First run the inputs that caused errors in the past.
for regression in "$folder"/regressions/*; do
  [ -e "$regression" ] || continue
  "$fuzzer" -timeout="$TIMEOUT" "$regression" > "$scratch/$target.log" 2>&1 || { tail -40 "$scratch/$target.log"; exit 1; }
done

# The corpus starts with the samples and grows in each run.
seeds=()
for seed in "$folder/seeds" "$FUZZ_SEEDS" $SEEDS; do
  [[ "$seed" = /* ]] || seed="$root/$seed"
  [ -d "$seed" ] && seeds+=("$seed")
done
dictionary=()
[ ! -e "$folder/dictionary.txt" ] || dictionary=(-dict="$folder/dictionary.txt")
status=0
nice "$fuzzer" -runs="$runs" -max_len="$MAX_LENGTH" -timeout="$TIMEOUT" -rss_limit_mb=1024 -max_total_time=$((${MINUTES:-60} * 60)) \
  -seed="${SEED:-0}" "${dictionary[@]}" -artifact_prefix="$scratch/crashes/$target-" -print_final_stats=1 \
  "$corpus" "${seeds[@]}" > "$scratch/$target.log" 2>&1 || status=$?
grep -q "Loaded 1 PC tables" "$scratch/$target.log" || { echo "The program was built without libFuzzer's instrumentation." >&2; exit 1; }
count="$(sed -n 's/^stat::number_of_executed_units: *//p' "$scratch/$target.log")"
slowest="$(sed -n 's/^stat::slowest_unit_time_sec: *//p' "$scratch/$target.log")"
rate="$(sed -n 's/^stat::average_exec_per_sec: *//p' "$scratch/$target.log")"
if [ "$status" -ne 0 ]; then
  tail -60 "$scratch/$target.log"
  echo "$target: input ${count:-?} of $runs failed. It is the newest file in $scratch/crashes. Fix the error, then move the file to $folder/regressions." >&2
  exit 1
fi
echo "$target: ${count:-0} inputs, $rate per second, no crash, no hang; the slowest took ${slowest} s (whole seconds)."
[ "${count:-0}" -ge "$runs" ] || { echo "The time limit was reached before $runs inputs. Raise MINUTES." >&2; exit 1; }
