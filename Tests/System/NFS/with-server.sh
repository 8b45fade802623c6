#!/usr/bin/env bash
# with-server.sh COMMAND...: runs the command beside NFS-Ganesha, which exports /var/tmp at 127.0.0.1. It needs root.
# The network, the mounts and the processes are in namespaces of their own, so all of it ends with the command.
set -euo pipefail
[ $$ = 1 ] || exec unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"

ip link set lo up
for folder in /run /var/lib/nfs; do mount -t tmpfs tmpfs $folder; done
mkdir /run/rpcbind /run/ganesha /var/lib/nfs/ganesha
cat >/run/ganesha.conf <<CONFIGURATION
NFS_CORE_PARAM { Enable_NLM = false; Enable_RQUOTA = false; }
NFSv4 { Graceless = true; }
MDCACHE { Dir_Chunk = 0; }
EXPORT {
  Export_Id = 1; Path = /var/tmp; Pseudo = /var/tmp; Protocols = 3, 4; Access_Type = RW; Squash = No_Root_Squash;
  PrivilegedPort = true; Attr_Expiration_Time = 0; FSAL { Name = VFS; }
}
CONFIGURATION
rpcbind
touch /run/ganesha.log
ganesha.nfsd -f /run/ganesha.conf -L /run/ganesha.log
timeout 120 grep -q 'NFS SERVER INITIALIZED' <(tail -f -n +1 /run/ganesha.log) || { cat /run/ganesha.log; exit 1; }
"$@"
