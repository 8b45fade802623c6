#!/usr/bin/env bash
# writers.sh FOLDER COMMAND...: gives our seed images to several versions of cloud-init, and to cloudbase-init. Needs root.
#
# The command runs the Swift test writeGuestSeedsForWriters. The programs are only unpacked into FOLDER, because an installed cloud-init
# would set up this computer. MORE_CLOUD_INITS names further folders that have the Python package `cloudinit`, such as one of a guest.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
unshare --mount --net --uts true || exit 77
mkdir -p "${1:?FOLDER}"
folder=$(realpath "$1")
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# Debian 11 to 14, from this computer's mirror. apt's own lists do not change.
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p)
mkdir "$work/lists" "$work/empty"
apt=(apt-get -qq -o "Dir::Etc::SourceList=$work/list" -o "Dir::Etc::SourceParts=$work/empty" -o "Dir::State::Lists=$work/lists"
  -o "Dir::Cache=$work" -o APT::Sandbox::User=root)
versions=()
for suite in ${DEBIAN_SUITES:-bullseye bookworm trixie forky}; do
  versions+=("$folder/$suite/usr/lib/python3/dist-packages")
  [ ! -d "$folder/$suite" ] || continue
  echo "deb $mirror $suite main" >"$work/list"
  (cd "$work" && "${apt[@]}" update && "${apt[@]}" download "cloud-init/$suite") \
    || { echo "The mirror gave no cloud-init of $suite. Name the releases that it has in DEBIAN_SUITES." >&2; exit 77; }
  dpkg -x "$work"/*.deb "$folder/$suite.new"
  mv "$folder/$suite.new" "$folder/$suite"
  rm "$work"/*.deb
done
[ -d "$folder/python" ] || python3 -m venv "$folder/python"
"$folder/python/bin/pip" install --quiet --disable-pip-version-check cloudbase-init==1.1.9 configobj jsonpatch jsonschema six

cp "$here/writers.json" "$work"
OVM_WRITER_SEEDS=$work "${@:2}"
for image in "$work"/*/*.iso; do
  xorriso -no_rc -report_about SORRY -osirrox on -indev "$image" -extract / "$(dirname "$image")/files" 2>/dev/null
done
status=0
for version in "${versions[@]}" ${MORE_CLOUD_INITS:-}; do
  PYTHONPATH=$version "$folder/python/bin/python" "$here/writers.py" cloud-init "$work" || status=1
done
"$folder/python/bin/python" "$here/writers.py" cloudbase-init "$work" || status=1
exit $status
