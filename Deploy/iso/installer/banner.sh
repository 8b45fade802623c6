#!/bin/sh
# Writes the text above the login prompt of each console.
set -eu
certificate=/var/lib/ovm/certificates/server.pem
# halves: a whole fingerprint does not fit into a line of a screen.
halves() { sed -E 's/^(.{48})/  \1\n  /'; }

if [ -e /var/lib/ovm/agent.json ]; then
  address=$(sed -nE 's/.*"apiAddress" *: *"([^"]*)".*/\1/p' /var/lib/ovm/agent.json)
  text="The web UI of ovm is at https://$address/
The first administrator has the name admin.
When the pool has its servers and storage, test it as root: ovm pool self-test

SHA-256 fingerprint of the certificate, for your browser:
$(openssl x509 -in $certificate -noout -fingerprint -sha256 | cut -d= -f2 | halves)
Key of this server, for 'ovm login' and for servers that join:
  $(openssl x509 -in $certificate -noout -pubkey | sed /^-/d | base64 -d | sha256sum | cut -d' ' -f1)"
else
  text="This server of ovm is in no pool."
fi
mkdir -p /etc/issue.d
printf '%s\n\n' "$text" >/etc/issue.d/ovm.issue
agetty --reload
