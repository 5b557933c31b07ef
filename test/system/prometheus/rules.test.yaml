# For `promtool test rules`. A series has one value a minute, unless its test sets an interval.
rule_files: [../../../docs/prometheus/rules.yaml]
evaluation_interval: 30s
tests:
  - name: a condition alerts once for two watchers, with its own severity, unless it is muted
    interval: 1m
    input_series:
      - series: baton_validator_condition{instance="a", validator="hub", chain="c", type="Jailed", severity="critical", muted="false"}
        values: 1 1 stale
      - series: baton_validator_condition{instance="b", validator="hub", chain="c", type="Jailed", severity="critical", muted="false"}
        values: 1 1 stale
      - series: baton_validator_condition{instance="a", validator="old", chain="c", type="NotInSet", severity="warning", muted="true"}
        values: 1x3
    alert_rule_test:
      - alertname: BatonValidatorCondition
        eval_time: 1m
        exp_alerts:
          - exp_labels: { validator: hub, chain: c, type: Jailed, severity: critical }
            exp_annotations:
              summary: 'hub: Jailed'
              description: "The watcher's page /validator/hub shows what happened and what to do."
      - { alertname: BatonValidatorCondition, eval_time: 3m }
      - { alertname: BatonChainCondition, eval_time: 1m }

  - name: a halted chain is one alert
    interval: 1m
    input_series:
      - series: baton_validator_condition{validator="a", chain="c", type="ChainHalted", severity="critical", muted="false"}
        values: 1x3
      - series: baton_validator_condition{validator="b", chain="c", type="ChainHalted", severity="critical", muted="false"}
        values: 1x3
    alert_rule_test:
      - alertname: BatonChainCondition
        eval_time: 1m
        exp_alerts:
          - exp_labels: { chain: c, type: ChainHalted, severity: critical }
            exp_annotations:
              summary: 'c: ChainHalted'
              description: "The watcher's fleet page shows what happened and what to do."
      - { alertname: BatonValidatorCondition, eval_time: 1m }

  - name: a vantage that stays down alerts, and a flaky one does not
    interval: 1m
    input_series:
      - { series: 'baton_vantage_up{validator="a", chain="c", vantage="dead"}', values: 0x20 }
      - { series: 'baton_vantage_up{validator="a", chain="c", vantage="flaky"}', values: 0x9 1 0x9 }
    alert_rule_test:
      - alertname: BatonVantageDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { chain: c, vantage: dead, severity: warning }
            exp_annotations:
              summary: Vantage dead does not follow c
              description: Repair the endpoint, or replace it in validators.yaml.

  - name: a check that cannot run is named, unless it is muted or its validator is paused
    interval: 1m
    input_series:
      - series: baton_validator_check{validator="a", chain="c", check="balance", result="unknown", muted="false"}
        values: 1x25
      - series: baton_validator_check{validator="a", chain="c", check="rewards", result="unknown", muted="true"}
        values: 1x25
      - series: baton_validator_check{validator="a", chain="c", check="upgrade", result="skipped", muted="false"}
        values: 1x25
      - series: baton_validator_check{validator="b", chain="c", check="status", result="unknown", muted="false"}
        values: 1x25
      - { series: 'baton_validator_paused{validator="a", chain="c"}', values: 0x25 }
      - { series: 'baton_validator_paused{validator="b", chain="c"}', values: 1x25 }
    alert_rule_test:
      - { alertname: BatonCheckUnknown, eval_time: 15m }
      - alertname: BatonCheckUnknown
        eval_time: 25m
        exp_alerts:
          - exp_labels: { chain: c, check: balance, severity: info }
            exp_annotations:
              summary: The check balance cannot run on c
              description: The watcher's pages show why. Add a vantage that allows its queries.

  - name: a refused reload alerts, unless it is corrected soon
    interval: 1m
    input_series:
      - { series: 'baton_watch_reload_failed{instance="forgotten"}', values: 1x12 }
      - { series: 'baton_watch_reload_failed{instance="corrected"}', values: 1x5 0x6 }
    alert_rule_test:
      - alertname: BatonReloadFailed
        eval_time: 12m
        exp_alerts:
          - exp_labels: { instance: forgotten, severity: warning }
            exp_annotations:
              summary: The watcher at forgotten has refused its files
              description: Its log names the mistake. Correct it and reload, because a restart would fail.

  - name: a watcher or a guard that stays down alerts, and a restart does not
    interval: 1m
    input_series:
      - { series: 'up{job="baton-watch", instance="dead"}', values: 0x6 }
      - { series: 'up{job="baton-watch", instance="restarts"}', values: 1x5 0 }
      - { series: 'up{job="baton-guard", instance="dead"}', values: 0x6 }
      - { series: 'up{job="baton-guard", instance="reboots"}', values: 1x3 0x2 }
      - { series: 'up{job="other", instance="dead"}', values: 0x6 }
    alert_rule_test:
      - alertname: BatonWatcherDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: baton-watch, instance: dead, severity: critical }
            exp_annotations:
              summary: The watcher at dead does not respond
              description: Its validators may be unwatched. Check baton watch and its log.
      - alertname: BatonGuardDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: baton-guard, instance: dead, severity: warning }
            exp_annotations:
              summary: The guard at dead does not respond
              description: Follow docs/runbooks/GuardSilent.md.

  - name: a watcher whose rounds stop alerts, and one that starts does not
    interval: 1m
    input_series:
      - { series: 'baton_watch_round_timestamp_seconds{instance="stuck"}', values: 0 60x9 }
      - { series: 'baton_watch_round_timestamp_seconds{instance="starts"}', values: 0+60x8 0 0 }
    alert_rule_test:
      - alertname: BatonWatcherStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: { instance: stuck, severity: critical }
            exp_annotations:
              summary: The watcher at stuck has stopped probing
              description: Its validators are unwatched. Read its log, and restart it.

  - name: deliveries that keep failing alert, and one failure does not
    interval: 1m
    input_series:
      - { series: 'baton_alerts_pending{instance="a"}', values: 1x12 }
      - { series: 'baton_alerts_pending{instance="b"}', values: 1 0x10 1 }
    alert_rule_test:
      - alertname: BatonAlertDeliveryFailing
        eval_time: 12m
        exp_alerts:
          - exp_labels: { instance: a, severity: warning }
            exp_annotations:
              summary: The watcher at a cannot deliver its alerts
              description: Its log names the destination. Check it with baton watch --test-alert.

  - name: two guards that may sign alert, even with one node id; a failover and active-active do not
    interval: 1m
    input_series:
      - { series: 'baton_guard_may_sign{validator="split", node="n", instance="a", custody="release"}', values: 1x3 }
      - { series: 'baton_guard_may_sign{validator="split", node="n", instance="b", custody="release"}', values: 1x3 }
      - { series: 'baton_guard_may_sign{validator="moves", instance="c", custody="release"}', values: 1 1 1 0 }
      - { series: 'baton_guard_may_sign{validator="moves", instance="d", custody="release"}', values: 0 0 1 1 }
      - { series: 'baton_guard_may_sign{validator="shared", instance="e", custody="gate"}', values: 1x3 }
      - { series: 'baton_guard_may_sign{validator="shared", instance="f", custody="gate"}', values: 1x3 }
    alert_rule_test:
      - alertname: BatonTwoSigners
        eval_time: 2m30s
        exp_alerts:
          - exp_labels: { validator: split, severity: critical }
            exp_annotations:
              summary: 2 guards may sign for split
              description: Follow docs/runbooks/TwoSignersSuspected.md now.

  - name: a dead holder that nobody replaces alerts, and a failover does not
    interval: 1m
    input_series:
      - { series: 'baton_guard_may_sign{validator="stuck", instance="a"}', values: 1 stale }
      - { series: 'baton_guard_may_sign{validator="stuck", instance="b"}', values: 0x5 }
      - { series: 'baton_guard_may_sign{validator="moves", instance="c"}', values: 1x3 0 0 }
      - { series: 'baton_guard_may_sign{validator="moves", instance="d"}', values: 0x4 1 }
    alert_rule_test:
      - alertname: BatonNoHolder
        eval_time: 4m30s
        exp_alerts:
          - exp_labels: { validator: stuck, severity: critical }
            exp_annotations:
              summary: No guard that responds may sign for stuck
              description: A failover may be waiting for approval. Run baton status stuck.

  - name: a guard that cannot read the lease alerts, and so does a node that is not ready
    interval: 1m
    input_series:
      - { series: 'baton_lease_read_timestamp_seconds{validator="hub", node="a"}', values: 0 60x15 }
      - { series: 'baton_lease_read_timestamp_seconds{validator="hub", node="b"}', values: 0+60x16 }
      - { series: 'baton_guard_ready{validator="hub", node="a"}', values: 1x9 0x6 }
      - { series: 'baton_guard_ready{validator="hub", node="b"}', values: 0x16 }
    alert_rule_test:
      - alertname: BatonLeaseUnreadable
        eval_time: 16m
        exp_alerts:
          - exp_labels: { validator: hub, node: a, severity: warning }
            exp_annotations:
              summary: The guard of hub on a cannot read the lease
              description: Check the node's route to DynamoDB and its role. The guard's log has the error.
      - alertname: BatonNodeNotReady
        eval_time: 16m
        exp_alerts:
          - exp_labels: { validator: hub, node: b, severity: warning }
            exp_annotations:
              summary: Node b of hub is not ready
              description: baton status hub shows the reason.

  - name: a companion service that keeps failing alerts
    interval: 1m
    input_series:
      - { series: 'baton_guard_companion_failing{validator="hub", node="a", unit="x"}', values: 0 1 1 1 }
      - { series: 'baton_guard_companion_failing{validator="hub", node="b", unit="x"}', values: 1 0 0 1 }
    alert_rule_test:
      - alertname: BatonCompanionFailing
        eval_time: 3m
        exp_alerts:
          - exp_labels: { validator: hub, node: a, unit: x, severity: critical }
            exp_annotations:
              summary: Companion service x of hub on a has a problem
              description: baton status hub shows the reason.
