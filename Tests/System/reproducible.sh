#!/usr/bin/env bash
# Builds the packages of the present commit twice from nothing, and compares them. The folder, the time, the time zone, the locale and the
# umask differ. The builds stay in .build/reproducible if the packages differ: diffoscope then shows where.
#
#   reproducible.sh [RELEASE]     13 by default
set -euo pipefail
cd "$(dirname "$0")/../.."
release=${1:-13} work=$PWD/.build/reproducible
unset OVM MAKEFLAGS
rm -rf --one-file-system "$work"

# build FOLDER UMASK VARIABLE...
build() (
  umask "$2"
  git clone --quiet . "$work/$1"
  # Each build has its own cache, so the firmware is built twice too.
  env "${@:3}" XDG_CACHE_HOME="$work/$1.cache" make -C "$work/$1" package RELEASES="$release"
)

build ovm 022 TZ=UTC LC_ALL=C
build second/other-name 002 TZ=Asia/Tokyo LC_ALL=C.UTF-8
sha256sum "$work"/{ovm,second/other-name}/.build/packages/*/*.deb
diff --recursive "$work"/{ovm,second/other-name}/.build/packages
version=$("$work/ovm/.build/release/ovm" --version)
[[ $version == *"(commit $(git -C "$work/ovm" rev-parse --short=12 HEAD))" ]] || { echo "The program names another commit: $version" >&2; exit 1; }
rm -rf --one-file-system "$work"
