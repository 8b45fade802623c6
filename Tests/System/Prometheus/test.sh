#!/usr/bin/env bash
# test.sh FOLDER: tests the alerts with promtool. The script only unpacks Debian's package into FOLDER, because installing it starts a server.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "${1:?FOLDER}"
cd "$1"
if [ ! -x usr/bin/promtool ]; then
  # Debian 13 has a package of its own for it.
  package=$(apt-cache show promtool 2>/dev/null | grep -q ^Package && echo promtool || echo prometheus)
  apt-get download -qq -o APT::Sandbox::User=root "$package" || exit 77
  dpkg -x ./*.deb .
  rm ./*.deb
fi
usr/bin/promtool test rules "$here/ovm-alerts-test.yml"
