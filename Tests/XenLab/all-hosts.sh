#!/usr/bin/env bash
# Runs all tests of the agent on Xen except those with HVM, in two lanes at once. One lane tests a pool of one server. The other lane tests
# a pool of two servers, then one of three. A server is one emulated CPU that mostly waits, so two cores are enough for both lanes.
#
#   all-hosts.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the tests, and the output says why
#
# Each lane prints its steps when they end. With THOROUGH=1 all steps run, one lane after the other, in at most an hour.
set -u
program=$(realpath "${1:?PROGRAM}")
. "$(dirname "$0")/settings.sh"
cd "$lab" || exit 1

# The lanes share only the image. Each has its own servers, ports and folder.
one() {
  RUN=$RUN-one SHARE=$SHARE-one BASE_PORT=$((BASE_PORT + 400)) ./one-host.sh "$program" 2>&1 | sed -u 's/^/one    | /'
  return "${PIPESTATUS[0]}"
}
several() {
  local status=0 worst=0 part
  for part in two three; do
    ./$part-hosts.sh "$program" 2>&1 | sed -u "s/^/$(printf %-6s $part) | /"
    status=${PIPESTATUS[0]}
    [ "$status" = 0 ] || worst=$status
  done
  return "$worst"
}

export BOUND PATIENCE THOROUGH=${THOROUGH:-0}
if [ "$THOROUGH" = 1 ]; then
  BOUND=${BOUND:-1200} PATIENCE=${PATIENCE:-120}
  one
  first=$?
  several
  second=$?
  ./xendomains.sh "$program" || second=$?
else
  # The lanes run up to four emulators on two cores. On a slow computer, a single migration then takes five minutes.
  BOUND=${BOUND:-2400} PATIENCE=${PATIENCE:-400}
  one &
  first=$!
  several
  second=$?
  wait $first
  first=$?
fi
echo "All tests took $SECONDS s. One server: $([ $first = 0 ] && echo success || echo "exit status $first"), \
several servers: $([ $second = 0 ] && echo success || echo "exit status $second")."
[ $first = 77 ] || [ $second = 77 ] && exit 77
[ $first = 0 ] && [ $second = 0 ]
