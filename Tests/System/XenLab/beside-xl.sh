# Functions for the scripts that compare ovm with `xl`. The pool's machine is named `guest`, and the domain of `xl` is named `own`.
# shellcheck disable=SC2154 # agent-steps.sh sets these variables

# agents SIGNAL: freezes the agents with STOP. `thaw` lets them run again.
agents() { for id in $servers; do in_dom0 "-$id" "kill -$1 $(agent "$id")"; done; }
thaw() {
  agents CONT
  # The write needs a master, and both servers.
  until_true "$PATIENCE" "pool vm tag set guest thawed $SECONDS && reachable 1 && reachable 2"
  # All timers of the agents have run out meanwhile. That work belongs to no operation.
  sleep 10
}
# send SERVER: prints the command that migrates the domain there.
send() { echo "xl migrate -s '' own 'socat -t60 -b262144 - OPENSSL:10.77.0.$1:8003,verify=0'"; }
receive_with_xl() {
  local id listen=OPENSSL-LISTEN:8003,fork,reuseaddr,verify=0,cert=/disk/xl.pem
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=lab -keyout "$work/xl.pem" -out "$work/xl.crt"
  cat "$work/xl.crt" >> "$work/xl.pem"
  for id in $servers; do
    ./copy-in.sh "$id" "$work/xl.pem" /disk
    in_dom0 "-$id" "setsid socat -t60 -b262144 $listen \"EXEC:xl migrate-receive\" >/var/log/xen/tls.log 2>&1 &"
  done
  echo ready
}
