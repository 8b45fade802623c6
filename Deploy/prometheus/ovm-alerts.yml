# The alerts of one pool. ovm.yml collects its metrics under the job name "ovm".
#
# OvmAlert repeats the pool's own list, without advice and muted alerts. The other rules have what the pool cannot say by itself. A server
# that is cut off reports an old list, so only servers that know a Server Pool Master count. `make test-all SUITES=alerts` tests these rules.
groups:
  - name: ovm
    rules:
      - alert: OvmAlert
        expr: >-
          max by (subject, severity, code, object) (
            ovm_alert{severity!="advice", state!="muted"} and on (instance) ovm_raft_has_master == 1)
        annotations:
          summary: "{{ $labels.code }} {{ $labels.object }}"
          description: "`ovm alert ls` and the web UI show the cause, the affected machines and the remedy."
      - alert: OvmPoolDown
        expr: absent(up{job="ovm"} == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No server of the pool answers.
          description: >-
            Check the power and the network of the servers. If they run, look at `systemctl status ovm-agent` on them. Also check that
            prometheus.yml has the job ovm.
      - alert: OvmNoMaster
        expr: max(ovm_raft_has_master) == 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: The pool has no Server Pool Master.
          description: >-
            Nothing can be started or changed. Virtual machines keep running. Start the agents of a majority of the voting servers, and
            check the network between them.
      - alert: OvmScrapeFails
        expr: up{job="ovm"} == 0 and on () min(ovm_server_reachable and on (instance) ovm_raft_has_master == 1) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Prometheus gets no answer from {{ $labels.instance }}, although the pool reaches all its servers.
          description: Check the target in prometheus.yml, and the network between Prometheus and port 4443 of this server.
