# The alerts of one pool. ovm.yml collects its metrics under the job name "ovm".
#
# Each server reports the whole pool. A server that is cut off reports an old state, and would hide its own failure. So alerts about the
# pool use only the reports of servers that know a Server Pool Master (ovm_raft_has_master). `make test-all SUITES=alerts` tests these
# rules.
groups:
  - name: ovm
    rules:
      - alert: OvmPoolDown
        expr: absent(up{job="ovm"} == 1)
        for: 1m
        annotations:
          summary: No server of the pool answers.
          description: >-
            Check the power and the network of the servers. If they run, look at `systemctl status ovm-agent` on them. Also check that
            prometheus.yml has the job ovm.
      - alert: OvmServerDown
        expr: up{job="ovm"} == 0
        for: 1m
        annotations:
          summary: The agent on {{ $labels.instance }} does not answer.
          description: >-
            Check the power and the network of this server. If it runs, look at `systemctl status ovm-agent` there. Its virtual machines may
            still run.
      - alert: OvmNoMaster
        expr: max(ovm_raft_has_master) == 0
        for: 10s
        annotations:
          summary: The pool has no Server Pool Master.
          description: >-
            Nothing can be started or changed. Virtual machines keep running. Start the agents of a majority of the voting servers, and
            check the network between them.
      - alert: OvmServerIsolated
        expr: ovm_raft_has_master == 0 and on () max(ovm_raft_has_master) == 1
        for: 30s
        annotations:
          summary: The server at {{ $labels.instance }} does not reach the rest of the pool.
          description: Check the network between this server and the others, port 8899.
      - alert: OvmServerUnreachable
        expr: >-
          max by (server) (ovm_server_session_open and on (instance) ovm_raft_has_master == 1) == 1
          and max by (server) (ovm_server_reachable and on (instance) ovm_raft_has_master == 1) == 0
        for: 10s
        annotations:
          summary: The Server Pool Master does not reach server {{ $labels.server }}.
          description: >-
            The virtual machines of this server are Unknown, and start nowhere else. Repair the server. If it is off and stays off, run
            `ovm server declare-dead {{ $labels.server }}`.
      - alert: OvmMachineNotWell
        expr: max by (machine, status) (ovm_machine_status{status=~"Error|Unknown"} and on (instance) ovm_raft_has_master == 1) == 1
        for: 30s
        annotations:
          summary: Virtual machine {{ $labels.machine }} has the status {{ $labels.status }}.
          description: "`ovm vm show {{ $labels.machine }}` shows the cause."
      - alert: OvmMachinesNotStarted
        expr: max(ovm_machines_awaiting_start and on (instance) ovm_raft_has_master == 1) > 0
        for: 5m
        annotations:
          summary: "Virtual machines that should run again after a power cut, but do not run: {{ $value }}."
          description: "`ovm vm ls` shows the causes."
      - alert: OvmRepositoryFilling
        expr: >-
          min by (repository) (
            (ovm_repository_free_bytes / ovm_repository_capacity_bytes) and on (instance) ovm_raft_has_master == 1) <= 0.2
        for: 5m
        annotations:
          summary: Only {{ $value | humanizePercentage }} of repository {{ $labels.repository }} are free.
          description: >-
            Delete disks that nobody needs, or add storage. `ovm storage check {{ $labels.repository }}` lists files that the pool does not
            know.
      - alert: OvmRepositoryFull
        expr: >-
          min by (repository) (
            (ovm_repository_free_bytes / ovm_repository_capacity_bytes) and on (instance) ovm_raft_has_master == 1) <= 0.1
        for: 1m
        annotations:
          summary: Only {{ $value | humanizePercentage }} of repository {{ $labels.repository }} are free.
          description: >-
            When it is full, the writes of its virtual machines fail. Delete disks that nobody needs, or add storage now.
      - alert: OvmRepositoryUnseen
        expr: max by (repository) (ovm_repository_servers and on (instance) ovm_raft_has_master == 1) == 0
        for: 1m
        annotations:
          summary: No server sees repository {{ $labels.repository }}.
          description: >-
            Check that its storage is switched on, and that the servers have mounted it. `ovm storage show
            {{ $labels.repository }}` names its place.
      - alert: OvmDiskSlow
        expr: ovm_raft_write_seconds > 0.125
        for: 5m
        annotations:
          summary: The disk of the agent on {{ $labels.instance }} is slow.
          description: >-
            A write takes more than 125 ms. If the Server Pool Master fails, the election of another one can take many seconds. Move the
            agent's data directory to a faster disk, or reduce the load on this disk.
      - alert: OvmPoolTimeAhead
        expr: max(ovm_pool_time_timestamp_seconds) - time() > 60
        for: 1m
        annotations:
          summary: The pool's time is ahead of the real time.
          description: Tokens expire too late. Synchronize the clocks of all servers, then run `ovm pool set --correct-time`.
      - alert: OvmCertificateEnds
        expr: min by (instance) (ovm_certificate_not_after_timestamp_seconds) - time() < 30 * 86400
        annotations:
          summary: A certificate of {{ $labels.instance }} expires within 30 days.
          description: The agent should have renewed it. Look for the reason in `journalctl -u ovm-agent` on this server.
