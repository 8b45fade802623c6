#!/usr/bin/env bash
# swift-build.sh ARGUMENT...: runs `swift build`. It prints each error, and the progress four times a minute instead of a line for each file.
set -euo pipefail
cd "$(dirname "$0")/.."

show_progress() {
  local line module shown=0
  local -A begun=()
  local own=(Sources/{Core,Ports,Adapters,Services,Executables}/*)
  while IFS= read -r line || [[ $line ]]; do
    if [[ ! $line =~ ^\[[0-9]+/[0-9]+\]\ (.*) ]]; then
      [[ -z $line || $line =~ ^(Fetch|Comput|Creating\ working|Working\ copy|Building\ for) ]] || printf '%s\n' "$line"
    elif [[ ${BASH_REMATCH[1]} =~ ^(Compiling|Emitting\ module)\ ([A-Za-z0-9_]+)(\ |$) ]]; then
      module=${BASH_REMATCH[2]}
      [[ "${own[*]} " != *"/$module "* ]] || begun[$module]=1
      ((SECONDS >= shown + 15)) || continue
      shown=$SECONDS
      printf '%3d:%02d  compiling %s\n' $((shown / 60)) $((shown % 60)) "$module${begun[$module]:+ (${#begun[@]} of ${#own[@]} modules)}"
    fi
  done
}

# SwiftPM reads all manifests and plans the build again whenever any variable differs from the last build.
unset MAKEFLAGS MAKELEVEL MAKEOVERRIDES MFLAGS MAKE_TERMOUT MAKE_TERMERR SUITES OVM TESTS NO_COLOR ONCE OLDPWD SHLVL
swift build "$@" 2>&1 | show_progress
