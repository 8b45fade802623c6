#!/usr/bin/env bash
# Runs all tests of the agent on Xen except those with HVM, in two lanes. One lane tests a pool of one server. The other lane tests a pool
# of two servers, then one of three. The lanes run at once only if each of their four emulators can have a core.
#
#   all-hosts.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the tests, and the output says why
#
# Each lane prints its steps when they end. THOROUGH=1 adds some steps, and xendomains.sh.
set -u
program=$(realpath "${1:?PROGRAM}")
. "$(dirname "$0")/settings.sh"
cd "$lab" || exit 1
trap 'exit 1' INT TERM
export THOROUGH=${THOROUGH:-0}

# worse A B: prints the worse of two exit statuses. A failure is worse than a test that cannot run.
worse() { if [ "$1" = 0 ] || { [ "$1" = 77 ] && [ "$2" != 0 ]; }; then echo "$2"; else echo "$1"; fi; }

# The lanes share only the image. Each has its own servers, ports and folder.
one() {
  RUN=$RUN-one SHARE=$SHARE-one BASE_PORT=$((BASE_PORT + 400)) ./one-host.sh "$program" 2>&1 | sed -u 's/^/one    | /'
  return "${PIPESTATUS[0]}"
}
several() {
  local worst=0 part
  for part in two three; do
    ./$part-hosts.sh "$program" 2>&1 | sed -u "s/^/$(printf %-6s $part) | /"
    worst=$(worse "$worst" "${PIPESTATUS[0]}")
  done
  return "$worst"
}

if [ "$(nproc)" -ge 4 ]; then
  one &
  lane=$!
  several
  second=$?
  wait $lane
  first=$?
else
  one
  first=$?
  several
  second=$?
fi
if [ "$THOROUGH" = 1 ]; then
  ./xendomains.sh "$program"
  first=$(worse "$first" $?)
fi
echo "All tests took $SECONDS s. One server: $([ "$first" = 0 ] && echo success || echo "exit status $first"), \
several servers: $([ $second = 0 ] && echo success || echo "exit status $second")."
exit "$(worse "$first" $second)"
