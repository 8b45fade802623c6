#!/usr/bin/env bash
# The short form of the suite xen. It runs the short form of one-host.sh, with all its steps however long they take.
#
#   check.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run it, and the output says why
set -eu
program=$(realpath "${1:?PROGRAM}")
cd "$(dirname "$0")"
./build-image.sh
# With a slower clock, the agent's periodic work leaves the emulated CPU to the steps.
SLOWDOWN=3 SHORT=1 BOUND=${BOUND:-2400} exec ./one-host.sh "$program"
