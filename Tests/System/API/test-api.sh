#!/usr/bin/env bash
# test-api.sh OVM SCHEMATHESIS [SEED]: runs all checks of schemathesis against the query port of a pool with one server.
set -euo pipefail

# Random requests name hosts, and the pool then contacts them. So the test has a network of its own, with loopback only.
if [ -z "${OVM_OWN_NETWORK:-}" ]; then
  OVM_OWN_NETWORK=1 exec unshare --net "$0" "$@"
fi
ip link set lo up

ovm=$1
schemathesis=$2
seed=${3:-$RANDOM}
examples=${EXAMPLES:-30}
# Each backup target that cannot be reached takes about 15 s.
patience=${PATIENCE:-3600}
here=$(cd "$(dirname "$0")" && pwd)
python=$(dirname "$schemathesis")/python
folder=$(mktemp -d /tmp/ovm-api-XXXXXX)
trap '"$ovm" pool demo --dir "$folder/p" --stop >/dev/null 2>&1 || true; rm -rf "$folder"' EXIT

"$ovm" pool demo --small --servers 1 --detach --dir "$folder/p" > "$folder/story" || { cat "$folder/story" >&2; exit 1; }
field() { "$python" -c 'import json, sys; print(eval(sys.argv[2], {"pool": json.load(open(sys.argv[1]))}))' "$folder/p/pool.json" "$1"; }
query=$(field 'pool["servers"][0]["query"]')
# The token is in the environment, because every user of the machine can read the arguments.
OVM_TOKEN=$(field 'pool["token"]')
export OVM_TOKEN SCHEMATHESIS_HOOKS=$here/hooks.py

echo "seed $seed (SEED=$seed make test-all SUITES=api repeats it)"
cd "$folder"
status=0
# Some requests replace the pool's certificates, so the client accepts any. The limits of time only end a request that hangs.
timeout "$patience" "$schemathesis" --config-file "$here/schemathesis.toml" run "https://$query/openapi.json" \
  --tls-verify false --checks all --max-response-time 120 --seed "$seed" --max-examples "$examples" \
  --generation-database none --request-timeout 120 --no-color || status=$?
[ "$status" -ne 124 ] || echo "The test took longer than $patience s. Raise PATIENCE or lower EXAMPLES." >&2
if ! curl --silent --show-error --fail --insecure --noproxy "*" --output /dev/null --header @- "https://$query/v1/accounts" \
  <<<"Authorization: Bearer $OVM_TOKEN"; then
  echo "The test has lost its token or its server, so its last requests prove nothing." >&2
  status=1
fi
if [ -n "${KEEP_LOG:-}" ]; then cp "$folder/p/alpha/agent.log" "$KEEP_LOG"; fi
exit "$status"
