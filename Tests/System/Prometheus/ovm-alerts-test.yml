# Tests of ovm-alerts.yml. `make test-all SUITES=alerts` runs them with promtool. Each test lists all alerts that fire.
rule_files: [../../../Deploy/prometheus/ovm-alerts.yml]
evaluation_interval: 15s

tests:
  - name: advice and muted alerts do not fire
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_alert{instance="xen1", subject="delivery/none", severity="advice", state="open"}', values: 1x40 }
      - { series: 'ovm_alert{instance="xen1", subject="failover-capacity", severity="warning", state="muted"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []

  - name: a lost server is one alert
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen2"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 0x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen2"}', values: 1x40 }
      - { series: 'ovm_server_reachable{instance="xen1", server="charlie"}', values: 0x40 }
      - { series: 'ovm_alert{instance="xen1", subject="server/3", severity="critical", state="open"}', values: 1x40 }
      - { series: 'ovm_alert{instance="xen2", subject="server/3", severity="critical", state="open"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="OvmAlert", subject="server/3", severity="critical", alertstate="firing"}'
            value: 1

  - name: the old list of a server that is cut off does not count
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_raft_has_master{instance="xen3"}', values: 0x40 }
      - { series: 'ovm_alert{instance="xen3", subject="failover-capacity", severity="warning", state="open"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples: []

  - name: the whole pool is dead
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 0x40 }
      - { series: 'up{job="ovm", instance="xen2"}', values: 0x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="OvmPoolDown", severity="critical", alertstate="firing"}'
            value: 1

  - name: Prometheus has no server of the pool as a target
    interval: 15s
    input_series:
      - { series: 'up{job="other", instance="web"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="OvmPoolDown", severity="critical", alertstate="firing"}'
            value: 1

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
          - labels: 'ALERTS{alertname="OvmNoMaster", severity="critical", alertstate="firing"}'
            value: 1

  - name: only Prometheus has lost a server
    interval: 15s
    input_series:
      - { series: 'up{job="ovm", instance="xen1"}', values: 1x40 }
      - { series: 'up{job="ovm", instance="xen3"}', values: 0x40 }
      - { series: 'ovm_raft_has_master{instance="xen1"}', values: 1x40 }
      - { series: 'ovm_server_reachable{instance="xen1", server="charlie"}', values: 1x40 }
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="OvmScrapeFails", severity="warning", job="ovm", instance="xen3", alertstate="firing"}'
            value: 1
