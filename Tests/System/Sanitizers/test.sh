#!/usr/bin/env bash
# test.sh thread|address: builds the tests of Adapters and Services with this sanitizer, and runs them.
#
# Core and the simulator have only one thread and only memory-safe code, so their tests are left out.
set -euo pipefail
cd "$(dirname "$0")/../../.."
sanitizer=${1:-}
[[ $sanitizer = @(thread|address) ]] || { echo "There is no sanitizer '$sanitizer'. Use: thread address" >&2; exit 2; }

linking=()
if [ "$sanitizer" = thread ]; then
  object=$PWD/.build-thread/mutex.o
  mkdir -p .build-thread
  "$(dirname "$(realpath "$(command -v swift)")")/clang" -c -fPIC Tests/System/Sanitizers/mutex.c -o "$object"
  linking=(-Xlinker "$object")
  for name in $(nm "$object" | sed -n 's/.* __wrap_//p'); do linking+=(-Xlinker "--wrap=$name"); done
fi

OVM_TESTS=$(find Sources/Adapters Sources/Services -mindepth 1 -maxdepth 1 -type d ! -name SimulationKit -printf '%fTests ') \
  swift build --product ovmPackageTests --sanitize="$sanitizer" --scratch-path ".build-$sanitizer" -debug-info-format "${DEBUG_INFO:-none}" \
  "${linking[@]}"
# The suites backup-targets and cloud-init have the two that are skipped.
TSAN_OPTIONS=suppressions=$PWD/Tests/System/Sanitizers/thread.txt ASAN_OPTIONS=detect_leaks=0 \
  ".build-$sanitizer/debug/ovmPackageTests.xctest" --testing-library swift-testing --no-parallel \
  --skip ServerTargetTests --skip NFSServerTests --skip writeGuestSeeds
