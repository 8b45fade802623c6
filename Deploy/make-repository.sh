#!/usr/bin/env bash
# Makes a signed apt repository from the packages of `make package`. Any web server can serve the folder.
#
#   make-repository.sh KEY PACKAGES FOLDER RELEASE...
#
# KEY is the fingerprint of a secret key in GnuPG's keyring. PACKAGES has a folder for each release, such as debian13.
# The former packages in FOLDER stay, so a server can go back to one of them.
set -euo pipefail
key=${1?KEY} packages=$(realpath -m "${2:?PACKAGES}") folder=${3:?FOLDER}
releases=("${4:?RELEASE}" "${@:5}")
declare -A suites=([12]=bookworm [13]=trixie)
umask 022
fail() { echo "$*" >&2; exit 1; }

[ -n "$key" ] && [ "$(gpg --list-secret-keys --with-colons -- "$key" 2>/dev/null | grep -c '^sec:')" = 1 ] \
  || fail "KEY must name exactly one secret key of GnuPG. Take its fingerprint from: gpg --list-secret-keys"
for release in "${releases[@]}"; do
  [ -n "${suites[$release]:-}" ] || fail "The release of Debian is 12 or 13, not '$release'."
  for package in "$packages/debian$release"/*.deb; do
    [ -e "$package" ] || fail "There are no packages for Debian $release. Run: make package"
    former=$folder/pool/${suites[$release]}/${package##*/}
    [ ! -e "$former" ] || cmp -s "$package" "$former" \
      || fail "$former has the same version as the new package, but other contents. Commit your changes, then run: make package"
  done
done

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$folder"
folder=$(realpath "$folder")
for release in "${releases[@]}"; do
  suite=${suites[$release]}
  dist=$work/dists/$suite
  mkdir -p "$dist/main/binary-amd64"
  install -D -m 644 -t "$folder/pool/$suite" "$packages/debian$release"/*.deb
  (cd "$folder" && apt-ftparchive packages "pool/$suite") >"$dist/main/binary-amd64/Packages"
  fields=({Origin,Label}=ovm {Suite,Codename}="$suite" Components=main Architectures=amd64)
  apt-ftparchive "${fields[@]/#/-oAPT::FTPArchive::Release::}" release "$dist" >"$work/Release"
  gpg --local-user "$key" --digest-algo SHA512 --clearsign --output "$dist/InRelease" "$work/Release"
done
# The indexes change only after all of them are signed.
cp -r "$work/dists" "$folder"
gpg --export --export-options export-minimal -- "$key" >"$folder/ovm-archive-keyring.gpg"
echo "The repository is in $folder. Servers need its public key, ovm-archive-keyring.gpg."
