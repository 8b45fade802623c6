#!/usr/bin/env bash
# crash-guest.sh FORMAT [MOUNT-OPTIONS [frozen]]: makes the file `image` in this folder, as the disk of a guest that has crashed. The guest
# has just appended to busy/small and busy/large, and made moved/new, all with fsync. calm/file is older. `tree` gets the right files.
set -euo pipefail
PATH=$PATH:/usr/sbin

if [ -z "${IN_NAMESPACE:-}" ]; then IN_NAMESPACE=1 exec unshare --mount "$0" "$@"; fi
case $1 in
  xfs) truncate -s 300M live && mkfs.xfs -q live ;;
  fast-commit) truncate -s 32M live && mke2fs -qF -b 4096 -t ext4 -O fast_commit live ;;
  *) truncate -s 32M live && mke2fs -qF -b 4096 -t "$1" -L journal live ;;
esac
mkdir guest
mount -o loop live guest
mkdir guest/{busy,calm,moved}
head -c 3000 /dev/urandom >guest/busy/small
head -c 1500000 /dev/urandom >guest/busy/large
head -c 1500000 /dev/urandom >guest/calm/file
echo former >guest/moved/new
umount guest

mount -o "loop,noatime,${2:-defaults}" live guest
head -c 3000 /dev/urandom >>guest/busy/small
head -c 1500000 /dev/urandom >>guest/busy/large
echo present >guest/moved/draft
mv guest/moved/draft guest/moved/new
# An open file without a name is usual in a running guest.
exec 3>guest/moved/orphan
rm guest/moved/orphan
sync guest/busy/small guest/busy/large guest/moved/new guest/moved
if [ "${3:-}" = frozen ]; then fsfreeze --freeze guest; fi
cp --sparse=always live image
if [ "${3:-}" = frozen ]; then fsfreeze --unfreeze guest; fi
exec 3>&-
cp -r guest tree
umount guest
rm -r live guest
