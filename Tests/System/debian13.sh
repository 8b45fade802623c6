#!/usr/bin/env bash
# Runs the demonstration and `make test` on a fresh Debian 13, with a copy of the present files and with this computer's Swift. Needs root.
set -euo pipefail
cd "$(dirname "$0")/../.."
root=$PWD/.build/debian13
[ $EUID = 0 ] || { echo "This suite needs root." >&2; exit 77; }
# The mounts end with this script.
[ -n "${OVM_OWN_MOUNTS:-}" ] || OVM_OWN_MOUNTS=1 exec unshare --mount "$0"

# These are make, git, and the packages that Swift's own instructions name.
Deploy/make-debian.sh 13 "$root" --variant=apt --dpkgopt=force-unsafe-io \
  --include=make,git,ca-certificates,binutils,gcc,libc6-dev,libstdc++-14-dev,libcurl4t64,libedit2,libncurses6,libsqlite3-0,libxml2,libz3-4
# The lint needs the history.
git clone --quiet --no-checkout --no-hardlinks . "$root/ovm"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -cT - | tar -xC "$root/ovm"
# The sandbox of imports needs a root that is a mount.
mount --bind "$root" "$root"
for folder in /proc /sys /dev; do mount --rbind $folder "$root$folder"; done
# Swift, and the settings with which this computer downloads packages.
swift=$(dirname "$(realpath "$(command -v swift)")")
for path in /opt "${swift%/usr/bin}" /etc/{hosts,resolv.conf,gitconfig,pip.conf} /usr/local/share/ca-certificates ~/.{gitconfig,config/pip}; do
  [ -e "$path" ] || continue
  if [ -d "$path" ]; then mkdir -p "$root$path"; else install -D /dev/null "$root$path"; fi
  mount --bind -o ro "$path" "$root$path"
done
printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"

cd "$root"
mkdir former
pivot_root . former
cd /ovm
hash -r
unset OVM SUITES MAKEFLAGS
export PATH=$swift:/usr/sbin:/usr/bin
update-ca-certificates >/dev/null
make demo ONCE=1
make test
