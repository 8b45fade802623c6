#!/usr/bin/env bash
# install-servers.sh FOLDER: puts the servers for `make test-all SUITES=backup-targets` into FOLDER, unless they are there. Nothing starts,
# and nothing else changes. sshd comes from Debian. Debian has no S3 server with object lock, so MinIO comes from conda-forge, with rclone
# and the restic of Debian 13.
set -euo pipefail

mkdir -p "$1"
cd "$1"
if [ ! -x usr/sbin/sshd ]; then
  apt-get download -qq -o APT::Sandbox::User=root openssh-server
  dpkg -x openssh-server_*.deb .
  rm openssh-server_*.deb
fi
if [ ! -x conda/bin/minio ]; then
  if ! command -v micromamba >/dev/null; then
    echo "micromamba is missing. Install it, then try again." >&2
    exit 1
  fi
  micromamba create -q -y -p "$PWD/conda" -c conda-forge minio-server rclone 'restic=0.18'
fi
