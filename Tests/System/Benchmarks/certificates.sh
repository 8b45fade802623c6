#!/usr/bin/env bash
# certificates.sh FOLDER: makes an authority, and certificates for three etcd servers on 127.0.0.1.
set -euo pipefail
mkdir -p "$1"
cd "$1"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout authority.key -out authority.crt -days 2 \
  -subj "/CN=bench" 2>/dev/null
for name in n1 n2 n3; do
  openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout $name.key -subj "/CN=$name" 2>/dev/null |
    openssl x509 -req -CA authority.crt -CAkey authority.key -CAcreateserial -days 2 -out $name.crt \
      -extfile <(printf 'extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName=IP:127.0.0.1\n') 2>/dev/null
done
