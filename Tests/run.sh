#!/usr/bin/env bash
# run.sh FOLDER: runs all tests in FOLDER/ovmPackageTests.xctest with the program FOLDER/ovm. It also runs the browser tests if
# `make deps-web` has installed a browser.
#
# Three processes share the work, beside the browser. The first has the tests that only compute. The second has those that mostly wait, for
# example until a command gives up. The third has all others: they start programs or measure time, so they run one after the other.
set -uo pipefail
tests=${1:?FOLDER}/ovmPackageTests.xctest
computing='^(RaftCore|PoolModel|PoolStateMachine|Placement|AgentCore|VMConfigFile|SimulationKit|WireFormat|SQLiteStorage|OpenSSLTransport|DiskImages|Leases|Tidy)Tests\.'
waiting='^EndToEndTests\.(ExitStatus|Waiting|Help|Completion|FailingSync|LostMajority|PoolRecovery|DeclareDead|Demo|Authority|JoinRefusal|DeadHost|Member|RemovedServer|CertificateRenewal|Maintenance|PowerCut|Witness)Tests'

not_tested=${OVM_NOT_TESTED:-/dev/null}
logs=$(mktemp -d)
processes=()
trap 'kill "${processes[@]}" 2>/dev/null; rm -rf "$logs"' EXIT
# beside NAME PATTERN: runs these tests beside the others.
beside() {
  "$tests" --testing-library swift-testing --no-parallel --filter "$2" >"$logs/$1" 2>&1 &
  processes+=($!)
}
beside computing "$computing"
beside waiting "$waiting"
web=.build/web/bin/pytest
if [ -x $web ] && [ -f Sources/WebUI/packed/digest.h ]; then
  OVM=$1/ovm timeout 2400 $web -q -rfEs -p no:cacheprovider Tests/System/Web >"$logs/web" 2>&1 &
  processes+=($!)
else
  echo "The web UI: it needs \`make pages deps-web\`." | tee -a "$not_tested" >"$logs/web"
fi

status=0
"$tests" --testing-library swift-testing --no-parallel --skip "$computing" --skip "$waiting" > >(tee "$logs/others") 2>&1 || status=1
for process in "${processes[@]}"; do wait "$process" || status=1; done
echo "The tests that only compute:"
cat "$logs/computing"
echo "The tests that mostly wait:"
cat "$logs/waiting"
echo "The tests of the web UI:"
cat "$logs/web"
grep -ahoE '(Test|Suite) (".*"|[^ "]+) skipped(\.$|: .*)|^SKIPPED .*' "$logs"/{others,computing,waiting,web} >>"$not_tested"
# A reader of a long log often sees only its end, so the failures come last.
if [ $status != 0 ]; then
  echo "Tests have failed:"
  for name in others computing waiting; do
    grep -a 'recorded an issue\|Fatal error\|Program crashed' "$logs/$name" | cut -c1-600 | uniq | head -4
    grep -aq 'Test run with .* passed' "$logs/$name" || echo "The group \"$name\" ended with: $(tail -1 "$logs/$name")"
  done
  grep -a '^FAILED\|^ERROR' "$logs/web" | head -4
fi
exit $status
