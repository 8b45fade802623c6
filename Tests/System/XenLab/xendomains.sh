#!/usr/bin/env bash
# An orderly reboot of a server with Debian's service xendomains. A new pool switches the service off. If it is on, it saves the domains and
# restores them after the boot. The agent then waits for an operator.
#
#   xendomains.sh PROGRAM     exit status 0: success; 1: a step failed; 77: this machine cannot run the test, and the output says why
#
# Domain-0 has Debian's own script, but no systemd. `orderly_reboot` does the work of systemd: it stops the service at the shutdown and
# starts it at the boot, unless the unit is masked.
program=$(realpath "${1:?PROGRAM}")
servers=1
. "$(dirname "$0")/agent-steps.sh"

masked='[ "$(readlink /etc/systemd/system/xendomains.service)" = /dev/null ]'

# Installs the service, and replacements for the programs that its script needs. This is necessary at each boot, because Domain-0's root
# file system is in memory. The mask is on the disk.
install_service() {
  local package folder
  package=$(compgen -G "$OVM_XEN_LAB/packages/xen-utils-common_*.deb" | tail -1)
  folder=$(mktemp -d "$SHARE/xendomains.XXXXXX")
  dpkg-deb --fsys-tarfile "$package" | tar -x -C "$folder" ./etc/init.d/xendomains ./etc/default/xendomains
  ./dom0.sh 1 "cd /host/${folder##*/}; $(cat <<'SCRIPT'
set -e
mkdir -p /etc/init.d /etc/default /etc/rc3.d /etc/systemd /disk/units /run/systemd/system /lib/init /lib/lsb /usr/lib/xen-common/bin
cp etc/init.d/xendomains /etc/init.d/
cp etc/default/xendomains /etc/default/
ln -sf ../init.d/xendomains /etc/rc3.d/S01xendomains
ln -sfn /disk/units /etc/systemd/system
ln -sf xl /usr/sbin/xen
: > /lib/init/vars.sh
cat > /lib/lsb/init-functions <<'FUNCTIONS'
log_action_begin_msg() { echo "$*"; }
log_action_msg() { echo "$*"; }
log_action_cont_msg() { :; }
log_action_end_msg() { echo "ended with status $1"; }
FUNCTIONS
cat > /usr/lib/xen-common/bin/xen-init-list <<'LIST'
#!/bin/sh
xl list | awk 'NR > 2 { print $2, $1 }'
LIST
cat > /usr/bin/systemctl <<'SYSTEMCTL'
#!/bin/sh
[ "$1" = mask ] && ln -sf /dev/null "/etc/systemd/system/${2%.service}.service"
SYSTEMCTL
chmod 755 /usr/lib/xen-common/bin/xen-init-list /usr/bin/systemctl
SCRIPT
)"
  rm -rf "$folder"
}

orderly_reboot() {
  in_dom0 "kill -TERM $(agent); until_true 60 '! kill -0 $(agent) 2>/dev/null'
    $masked || /etc/init.d/xendomains stop
    sync"
  ./boot.sh power-cut 1
  ./boot.sh start 1
  ./boot.sh wait 1
  install_service
  in_dom0 "$masked || /etc/init.d/xendomains start"
  start_agent
}

needs "the server boots" './boot.sh up 1; install_service'
needs "the program is copied to the server" './run-binary.sh --copy-only 1 "$program"'
needs "a new pool switches xendomains off" 'found; in_dom0 "$masked"; grep "xendomains was switched off" "$work/founding"'
needs "the agent starts" start_agent
# The pool must not start the machine again by itself, so that each domain after a reboot comes from the service.
needs "a machine runs" 'machine pv pv; pool vm set pv --autostart off; pool vm start pv; becomes pv Running; in_dom0 "until_true $PATIENCE counts pv"'
step "a reboot restores no domain" 'orderly_reboot; becomes pv PoweredOff; in_dom0 "gone pv"; of pv cause'
step "if it is on, it restores the domain" 'in_dom0 "rm /etc/systemd/system/xendomains.service"
  pool vm start pv; becomes pv Running; in_dom0 "until_true $PATIENCE counts pv"
  orderly_reboot; domain pv'
step "the agent waits and names the command" 'until_true $PATIENCE "pool pool status | grep -q \"systemctl mask xendomains\""
  [ "$(place pv)" = 1 ]; fails is pv PoweredOff; pool server show xen1 | grep blocked'
step "when it is off, the agent names the domain" 'in_dom0 "systemctl mask xendomains"
  until_true $PATIENCE "pool pool status | grep -q \"xl destroy $(domain pv)\""; fails is pv PoweredOff; pool pool status | grep "^alert"'
step "the agent continues without the domain" 'in_dom0 "xl destroy pv"; becomes pv PoweredOff
  pool vm start pv; becomes pv Running; pool server show xen1 | grep active'

[ $failures = 0 ]
