#!/usr/bin/env bash
# Puts Debian into a folder, with mmdebstrap and with the download settings of this computer's apt, such as its proxy.
#
#   make-debian.sh RELEASE FOLDER [OPTION OF MMDEBSTRAP...]     RELEASE is 12 or 13; the folder gets its name when it is complete
set -euo pipefail
case ${1:-} in
  12) suite=bookworm ;;
  13) suite=trixie ;;
  *) echo "The release of Debian is 12 or 13, not '${1:-}'." >&2; exit 2 ;;
esac
folder=${2:?FOLDER}
mkdir -p "$(dirname "$folder")"
rm -rf --one-file-system "$folder" "$folder.new"
apt-config dump | { grep -E '^Acquire::(https?::|Check-)' || true; } >"$folder.apt"
mmdebstrap --aptopt="$folder.apt" --format=directory "${@:3}" $suite "$folder.new" >"$folder.log" 2>&1 \
  || { tail -20 "$folder.log" >&2; echo "Debian $1 could not be put into $folder. The whole log is $folder.log." >&2; exit 1; }
rm "$folder.apt" "$folder.log"
mv "$folder.new" "$folder"
