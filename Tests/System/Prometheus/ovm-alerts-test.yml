# Tests of ovm-alerts.yml. `make test-all SUITES=alerts` runs them with promtool. Each test lists all alerts that fire.
rule_files: [../../../Deploy/prometheus/ovm-alerts.yml]
evaluation_interval: 15s

tests:
  - name: a healthy pool causes no alert
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen2"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen2"}', values: 1x40 }
      - { series: 'ovm_server_session_open{instance="xen1", server="bravo"}', values: 1x40 }
      - { series: 'ovm_server_reachable{instance="xen1", server="bravo"}', values: 1x40 }
      - { series: 'ovm_machine_status{instance="xen1", machine="web01", status="Running"}', values: 1x40 }
      - { series: 'ovm_machines_awaiting_start{instance="xen1"}', values: 0x40 }
      - { series: 'ovm_repository_capacity_bytes{instance="xen1", repository="main"}', values: 1000x40 }
      - { series: 'ovm_repository_free_bytes{instance="xen1", repository="main"}', values: 210x40 }
      - { series: 'ovm_repository_servers{instance="xen1", repository="main"}', values: 2x40 }
      - { series: 'ovm_raft_write_seconds{instance="xen1"}', values: 0.002x40 }
      - { series: 'ovm_pool_time_timestamp_seconds{instance="xen1"}', values: 0+15x40 }
      - { series: 'ovm_certificate_not_after_timestamp_seconds{instance="xen1"}', values: 8000000x40 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 8m, exp_samples: [] }

  - name: the whole pool is dead, so no server reports anything
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x4 0x30 }
      - { series: 'up{job="ovm", instance="xen2"}', values: 1x4 0x30 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x4 stale }
      - { series: 'ovm_raft_has_master{instance="xen2"}', values: 1x4 stale }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmPoolDown", alertstate="firing"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmServerDown", alertstate="firing", job="ovm", instance="xen1"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmServerDown", alertstate="firing", job="ovm", instance="xen2"}', value: 1 }

  - name: Prometheus has no server of the pool as a target
    interval: 15s
    input_series:
      - { series: 'up{job="other", instance="web"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmPoolDown", alertstate="firing"}', value: 1 }

  - name: a server that is cut off reports its old state, and hides neither itself nor its virtual machine
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen3"}', values: 0x40 }
      - { series: 'ovm_server_session_open{instance="xen1", server="charlie"}', values: 1x40 }
      - { series: 'ovm_server_session_open{instance="xen3", server="charlie"}', values: 1x40 }
      - { series: 'ovm_server_reachable{instance="xen1", server="charlie"}', values: 0x40 }
      - { series: 'ovm_server_reachable{instance="xen3", server="charlie"}', values: 1x40 }
      - { series: 'ovm_machine_status{instance="xen1", machine="web01", status="Unknown"}', values: 1x40 }
      - { series: 'ovm_machine_status{instance="xen3", machine="web01", status="Running"}', values: 1x40 }
      # This virtual machine was repaired after the server had been cut off.
      - { series: 'ovm_machine_status{instance="xen1", machine="db01", status="Running"}', values: 1x40 }
      - { series: 'ovm_machine_status{instance="xen3", machine="db01", status="Error"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmServerIsolated", alertstate="firing", instance="xen3"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmServerUnreachable", alertstate="firing", server="charlie"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmMachineNotWell", alertstate="firing", machine="web01", status="Unknown"}', value: 1 }

  - name: a virtual machine does not start again after a power cut, and a server that is cut off still waits for others
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen3"}', values: 0x40 }
      - { series: 'ovm_machines_awaiting_start{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_machines_awaiting_start{instance="xen3"}', values: 7x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmServerIsolated", alertstate="firing", instance="xen3"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmMachinesNotStarted", alertstate="firing"}', value: 1 }
    alert_rule_test:
      - eval_time: 8m
        alertname: OvmMachinesNotStarted
        exp_alerts:
          - exp_annotations:
              summary: "Virtual machines that should run again after a power cut, but do not run: 1."
              description: "`ovm vm ls` shows the causes."

  - name: one repository is 85 % full, one 95 %, and no server sees the third; a server that is cut off does not know it yet
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen3"}', values: 0x40 }
      - { series: 'ovm_repository_capacity_bytes{instance="xen1", repository="main"}', values: 1000x40 }
      - { series: 'ovm_repository_capacity_bytes{instance="xen1", repository="fast"}', values: 1000x40 }
      - { series: 'ovm_repository_capacity_bytes{instance="xen3", repository="nas"}', values: 1000x40 }
      - { series: 'ovm_repository_free_bytes{instance="xen1", repository="main"}', values: 150x40 }
      - { series: 'ovm_repository_free_bytes{instance="xen1", repository="fast"}', values: 50x40 }
      - { series: 'ovm_repository_free_bytes{instance="xen3", repository="nas"}', values: 10x40 }
      - { series: 'ovm_repository_servers{instance="xen1", repository="main"}', values: 2x40 }
      - { series: 'ovm_repository_servers{instance="xen1", repository="fast"}', values: 1x40 }
      - { series: 'ovm_repository_servers{instance="xen1", repository="nas"}', values: 0x40 }
      - { series: 'ovm_repository_servers{instance="xen3", repository="nas"}', values: 2x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmServerIsolated", alertstate="firing", instance="xen3"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmRepositoryFilling", alertstate="firing", repository="main"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmRepositoryFilling", alertstate="firing", repository="fast"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmRepositoryFull", alertstate="firing", repository="fast"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmRepositoryUnseen", alertstate="firing", repository="nas"}', value: 1 }
    alert_rule_test:
      - eval_time: 8m
        alertname: OvmRepositoryFull
        exp_alerts:
          - exp_labels: { repository: fast }
            exp_annotations:
              summary: Only 5% of repository fast are free.
              description: When it is full, the writes of its virtual machines fail. Delete disks that nobody needs, or add storage now.

  - name: too few servers are left for a master
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen2"}', values: 0x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 0x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmNoMaster", alertstate="firing"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmServerDown", alertstate="firing", job="ovm", instance="xen2"}', value: 1 }

  - name: a slow disk, a pool whose time is ahead, and a certificate that was not renewed
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_write_seconds{instance="xen1"}', values: 0.6x40 }
      - { series: 'ovm_pool_time_timestamp_seconds{instance="xen1"}', values: 31536000x40 }
      - { series: 'ovm_certificate_not_after_timestamp_seconds{instance="xen1"}', values: 86400x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 8m
        exp_samples:
          - { labels: 'ALERTS{alertname="OvmDiskSlow", alertstate="firing", instance="xen1"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmPoolTimeAhead", alertstate="firing"}', value: 1 }
          - { labels: 'ALERTS{alertname="OvmCertificateEnds", alertstate="firing", instance="xen1"}', value: 1 }
