#!/usr/bin/env bash
# upgrade.sh [release] [trial]: upgrades a pool from the last release to .build/release/ovm, and from that program to a trial program.
# RELEASED=PROGRAM saves the build of the last release. SEED and PROFILE are those of `make chaos`.
set -euo pipefail
cd "$(dirname "$0")/../../.."
present=.build/release/ovm

upgrade() { Tests/System/Chaos/upgrade.py "$@" --history .build/upgrade-history.jsonl ${SEED:+--seed $SEED} ${PROFILE:+--profile $PROFILE}; }

from_release() {
  local version
  # A version that is being prepared has its folder, but no tag yet.
  for version in $(ls Tests/Releases | sort --version-sort --reverse); do
    if git rev-parse --quiet --verify "v$version" >/dev/null; then
      local folder=.build/released/$version
      if [ ! -x "$folder/$present" ]; then
        [ -d "$folder" ] || git clone --quiet --branch "v$version" . "$folder"
        make -C "$folder" release
      fi
      upgrade "$folder/$present" $present
      return
    elif [ "$version" != "$($present --version | cut -d' ' -f1)" ]; then
      echo "This clone lacks the tag v$version. Run: git fetch --tags" >&2
      exit 1
    fi
  done
  echo "No release has a tag yet, so only the trial program is tested."
}

for part in ${*:-release trial}; do
  case $part in
    release) if [ -n "${RELEASED:-}" ]; then upgrade "$RELEASED" $present; else from_release; fi ;;
    trial)
      Tests/System/Releases/trial.py .build/release .build/trial-ovm
      upgrade $present .build/trial-ovm --trial
      ;;
    *) echo "There is no part '$part'. Use release or trial." >&2; exit 2 ;;
  esac
done
