#!/usr/bin/env bash
# Copies a program to Domain-0 of a server if it has changed, and runs it there as root.
#
#   run-binary.sh ID PROGRAM [ARGUMENT...]               in the foreground; returns its output and its exit status
#   run-binary.sh --background ID PROGRAM [ARGUMENT...]  in the background; prints its process number, and writes its output to
#                                                        /var/log/ovm/NAME.log in Domain-0
#   run-binary.sh --copy-only ID PROGRAM
#
# The script also copies Swift's run-time libraries to the server's own disk if the program needs them, by way of $SHARE/lib. If they were
# loaded from the shared folder, each start would take a second longer. dom0.sh finds the program by its name, also after a power cut.
set -euo pipefail
. "$(dirname "$0")/settings.sh"

mode=foreground
case ${1:-} in --background | --copy-only) mode=${1#--}; shift ;; esac
id=${1:?ID}
program=${2:?PROGRAM}
shift 2
name=${program##*/}
mkdir -p "$SHARE/lib"

# Remove the debug information, which is two thirds of the size. The symbols stay for backtraces.
key=$(stat -L -c '%n %s %Y' "$program" | sha256sum | cut -c1-16)
stripped=$RUN/programs/$key/$name
if [ ! -e "$stripped" ]; then
  rm -rf "$RUN"/programs/*/"$name"
  mkdir -p "${stripped%/*}"
  strip --strip-debug -o "$stripped.$$" "$program" 2>/dev/null || cp -L "$program" "$stripped.$$"
  ldd "$program" 2>/dev/null | awk '$3 ~ "/swift/linux/" { print $3 }' | while read -r file; do cp -Lu "$file" "$SHARE/lib/"; done
  mv "$stripped.$$" "$stripped"
fi
if ! "$lab/dom0.sh" "$id" "[ \"\$(cat /disk/programs/$name.key 2>/dev/null)\" = $key ]"; then
  "$lab/copy-in.sh" "$id" "$stripped" /disk/programs
  "$lab/dom0.sh" "$id" "set -e
    chmod 755 /disk/programs/$name
    mkdir -p /disk/lib
    # A release build needs no library, and the folder is then empty.
    cp -ru /host/lib/. /disk/lib/
    # The systemd unit sets this too. Otherwise Swift's backtracer would keep the connections of a crashed agent open.
    printf '#!/bin/sh\nexport LD_LIBRARY_PATH=/disk/lib SWIFT_BACKTRACE=enable=no\nexec /disk/programs/$name \"\$@\"\n' > /disk/bin/$name
    chmod 755 /disk/bin/$name
    echo $key > /disk/programs/$name.key
    sync"
fi

command="ulimit -n 65536; exec /disk/bin/$name"
[ $# -eq 0 ] || command+=$(printf ' %q' "$@")
case $mode in
  copy-only) ;;
  foreground) "$lab/dom0.sh" "$id" "$command" ;;
  background)
    "$lab/dom0.sh" "$id" "setsid bash -c $(printf %q "$command") </dev/null >>/var/log/ovm/$name.log 2>&1 & echo \$!"
    ;;
esac
