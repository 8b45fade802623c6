# NFS-Ganesha, and Samba beside it. README.md of the laboratory describes the functions of a kind.
address=nfs://$filer/vms
options=()
own_parts="exports smb contents"
. "$lab/Shared/contents.sh"
. "$lab/Shared/changes.sh"

storage_create() {
  mkdir -p "$store"/{vms,three,squashed,iso,backup,samba} /run/{rpcbind,ganesha,samba}
  chmod 777 "$store/squashed"
  mount -t tmpfs tmpfs /var/lib/nfs
  mkdir /var/lib/nfs/ganesha
  cat >"$store/ganesha.conf" <<CONFIGURATION
NFS_CORE_PARAM { Enable_NLM = false; Enable_RQUOTA = false; Mount_Path_Pseudo = true; }
NFSv4 { Only_Numeric_Owners = true; }
EXPORT { Export_Id = 1; Path = "$store/vms"; Pseudo = /vms; Access_Type = RW; Squash = No_Root_Squash; FSAL { Name = VFS; } }
EXPORT { Export_Id = 2; Path = "$store/three"; Pseudo = /three; Protocols = 3, 4; Access_Type = RW; Squash = No_Root_Squash;
  FSAL { Name = VFS; } }
EXPORT { Export_Id = 3; Path = "$store/squashed"; Pseudo = /squashed; Access_Type = RW; Squash = Root_Squash; FSAL { Name = VFS; } }
CONFIGURATION
  daemon rpcbind rpcbind -f
  until_true 60 "rpcinfo -p"
  storage_start
  {
    printf '%s\n' '[global]' 'load printers = no' 'read only = no' "log file = $store/samba/log"
    for name in 'private dir' 'ncalrpc dir' {lock,state,cache,pid}' directory'; do echo "$name = $store/samba"; done
    for name in iso backup; do printf '[%s]\npath = %s\n' $name "$store/$name"; done
  } >"$store/smb.conf"
  cat "$work/secret" "$work/secret" | smbpasswd -c "$store/smb.conf" -s -a root
  daemon samba smbd --foreground --no-process-group -s "$store/smb.conf"
}
storage_start() { daemon storage ganesha.nfsd -F -f "$store/ganesha.conf" -L STDERR; }
storage_digest() { ls -AR "$store"/{vms,iso,backup}; }
storage_read() { cat "$store/vms/${1#/srv/ovm/vms/}"; }
storage_scan() { pool storage scan "nfs://$filer" | grep -F "$address"; }
storage_refusals() {
  is_refused "nfs://$nobody/vms"
  is_refused "nfs://$filer/missing"
  is_refused "smb://$filer/iso" --user root --password-file "$work/wrong"
}

part_exports() {
  needs "an export that squashes root is refused" '
    is_refused nfs://$filer/squashed
    grep no_root_squash "$work/refusal"
    [ -z "$(ls -A "$store/squashed")" ]'
  needs "the address chooses NFS 3" '
    pool storage add "nfs://$filer/three?version=3"
    until_true $PATIENCE "is_seen three"
    for id in $servers; do connections $id | grep "/srv/ovm/three .*vers=3,"; done
    until_true $PATIENCE "pool storage delete three"'
}

part_smb() {
  local login=(--user root --password-file "$work/secret")
  needs "SMB: an ISO file, and no disk" '
    pool storage show iso || pool storage add smb://$filer/iso "${login[@]}"
    until_true $PATIENCE "is_seen iso"
    until_true $PATIENCE "pool storage show iso | grep \"connected, encrypted\""
    uploads smb$round iso
    cmp "$work/cd.iso" "$(find "$store/iso" -name "smb$round*.iso")"
    fails pool disk create never --size 4M --repository iso'
  needs "SMB: a backup target" '
    pool backup target ls | grep smb:// || pool backup target add files smb://$filer/backup "${login[@]}" --sheet "$work/sheet-smb$round"
    backs_up files
    find "$store/backup" -path "*/snapshots/*" | grep -c .'
}
