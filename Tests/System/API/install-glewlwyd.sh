#!/usr/bin/env bash
# install-glewlwyd.sh FOLDER: unpacks Glewlwyd, a provider of OpenID Connect, into FOLDER, unless it is there. `make test-all SUITES=api`
# uses it. The files come from Debian packages, which are not installed. So nothing starts on this machine, and nothing else changes.
set -euo pipefail

folder=$(realpath -m "$1")
[ ! -x "$folder/usr/bin/glewlwyd" ] || exit 0

packages=(glewlwyd glewlwyd-common libconfig9 libhoel1.4 libiddawc1.1 libmariadb3 libmicrohttpd12 liboath0 liborcania2.3 librhonabwy1.1
  libulfius2.7 libyder2.0)
echo "Unpacking glewlwyd into $folder"
rm -rf "$folder"
mkdir -p "$folder.new"
cd "$folder.new"
if ! apt-get download -qq -o APT::Sandbox::User=root "${packages[@]}"; then
  echo "The packages of Debian 12 were not found. Run apt-get update as root, then try again." >&2
  exit 1
fi
for package in *.deb; do dpkg -x "$package" .; done
rm ./*.deb
mv "$folder.new" "$folder"
