#!/usr/bin/env bash
# install-readers.sh FOLDER: installs cot from PyPI and virt-v2v from Debian into FOLDER, unless they are there.
# virt-v2v is only unpacked, because its package would install a kernel. It needs the packages of: install-packages.sh imports
set -euo pipefail

[ ! -e "$1/complete" ] || exit 0
python3 -m venv --clear "$1"
cd "$1"
# cot imports pkg_resources, which later versions of setuptools lack.
bin/pip install --quiet --disable-pip-version-check cot==2.2.1 'setuptools<80'
apt-get download -qq virt-v2v libguestfs0
for package in *.deb; do dpkg -x "$package" .; done
touch complete
