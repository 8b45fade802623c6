#!/usr/bin/env bash
# build-released.sh debug|release: builds the program of the last release from its commit, once, and prints its path.
set -euo pipefail
cd "$(dirname "$0")/../../.."
case ${1:-} in
  debug) target=program ;;
  release) target=release ;;
  *) echo "Usage: build-released.sh debug|release" >&2; exit 2 ;;
esac

# A version that is being prepared has its folder, but no commit yet.
file=$(printf '%s\n' Tests/Releases/*/commit | sort --version-sort | tail -n 1)
commit=$(cat "$file")
folder=.build/released/$commit
if [ ! -x "$folder/ovm-$1" ]; then
  if ! git cat-file -e "$commit^{commit}" 2>/dev/null; then
    echo "This clone lacks the commit $commit, which $file names. Run: git fetch --unshallow" >&2
    exit 1
  fi
  # Only the programs stay. A clone that an interruption has left may lack any file.
  clone=$folder/clone
  rm -rf "$clone"
  git clone --quiet --no-checkout --shared . "$clone"
  git --git-dir="$clone/.git" --work-tree="$clone" checkout --quiet --detach "$commit"
  # Without the variable, 0.1.0 optimises Core in its debug build, which doubles the time.
  OVM_DEBUG_CORE=1 make --no-print-directory -C "$clone" "$target" >&2
  mv "$clone/.build/$1/ovm" "$folder/ovm-$1"
  rm -rf "$clone"
fi
echo "$folder/ovm-$1"
