#!/usr/bin/env bash
# install-schemathesis.sh FOLDER: installs schemathesis from PyPI into a virtual environment at FOLDER, unless it is there.
# It needs the packages of: install-packages.sh python
set -euo pipefail

version=4.32.5
folder=$1

if [[ "$("$folder/bin/schemathesis" --version 2>/dev/null || true)" == *" $version" ]]; then
  exit 0
fi

echo "Installing schemathesis $version into $folder"
rm -rf "$folder"
python3 -m venv "$folder"
"$folder/bin/pip" install --quiet --disable-pip-version-check "schemathesis==$version"
