# promtool test rules short-names.test.yaml
rule_files: [short-names.yaml]
tests:
  - name: Servers, of which b runs alone
    interval: 1m
    input_series:
      - { series: 'up{job="streamhouse",instance="a"}', values: 1 }
      - { series: 'up{job="streamhouse",instance="b"}', values: 0 }
      - { series: 'up{job="other"}', values: 1 }
      - { series: 'streamhouse_heartbeat_age_seconds{instance="a"}', values: 2 }
      - { series: 'streamhouse_leases{instance="a",agent="x",kind="partition"}', values: 3 }
      - { series: 'streamhouse_leases{instance="a",agent="x",kind="group_shard"}', values: 32 }
      - { series: 'streamhouse_partitions{instance="a"}', values: 4 }
      - { series: 'streamhouse_partitions{instance="b"}', values: 5 }
      - { series: 'streamhouse_partition_leader_epoch{instance="b",topic="t",partition="0"}', values: 7 }
    promql_expr_test:
      - expr: partition_leader_agent_id
        eval_time: 0m
        exp_samples:
          - { labels: 'partition_leader_agent_id{topic="t",partition="0",agent_id="unified"}', value: 1 }
      - expr: agent_up
        eval_time: 0m
        exp_samples:
          - { labels: 'agent_up{job="streamhouse",instance="a"}', value: 1 }
          - { labels: 'agent_up{job="streamhouse",instance="b"}', value: 0 }
      - expr: agent_heartbeat_age_seconds
        eval_time: 0m
        exp_samples:
          - { labels: 'agent_heartbeat_age_seconds{instance="a"}', value: 2 }
      - expr: agent_lease_count
        eval_time: 0m
        exp_samples:
          - { labels: 'agent_lease_count{instance="a"}', value: 3 }
          - { labels: 'agent_lease_count{instance="b"}', value: 5 }

  - name: A failover, while the former leader still reports the partition
    interval: 1m
    input_series:
      - { series: 'streamhouse_partition_leader_epoch{instance="a",agent="x",topic="t",partition="0"}', values: 4 4 }
      - { series: 'streamhouse_partition_leader_epoch{instance="b",agent="y",topic="t",partition="0"}', values: _ 5 }
      - { series: 'streamhouse_failovers_total{instance="b"}', values: 0 1 }
    promql_expr_test:
      - expr: partition_leader_agent_id
        eval_time: 0m
        exp_samples:
          - { labels: 'partition_leader_agent_id{topic="t",partition="0",agent_id="x"}', value: 1 }
      - expr: partition_leader_agent_id
        eval_time: 1m
        exp_samples:
          - { labels: 'partition_leader_agent_id{topic="t",partition="0",agent_id="y"}', value: 1 }
      - expr: partition_lease_epoch
        eval_time: 1m
        exp_samples:
          - { labels: 'partition_lease_epoch{topic="t",partition="0"}', value: 5 }
      - expr: partition_failover_count
        eval_time: 1m
        exp_samples:
          - { labels: 'partition_failover_count{instance="b"}', value: 1 }

  - name: Durations, in five busy minutes and after them
    interval: 1m
    input_series:
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="a",durability="local",le="1"}', values: 0+60x5 300+0x10 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="a",durability="local",le="+Inf"}', values: 0+60x5 300+0x10 }
      - { series: 'streamhouse_lease_take_duration_seconds_bucket{instance="a",le="2"}', values: 0+60x5 300+0x10 }
      - { series: 'streamhouse_lease_take_duration_seconds_bucket{instance="a",le="+Inf"}', values: 0+60x5 300+0x10 }
      - { series: 'streamhouse_metadata_duration_seconds_bucket{instance="a",operation="commit",outcome="ok",le="3"}', values: 0+60x5 300+0x10 }
      - { series: 'streamhouse_metadata_duration_seconds_bucket{instance="a",operation="commit",outcome="ok",le="+Inf"}', values: 0+60x5 300+0x10 }
    promql_expr_test:
      - expr: round(1000 * agent_write_latency_seconds)
        eval_time: 5m
        exp_samples:
          - { labels: '{instance="a",quantile="0.99"}', value: 990 }
      - expr: agent_write_latency_seconds
        eval_time: 15m
        exp_samples: []
      - expr: round(1000 * agent_lease_acquisition_duration_seconds)
        eval_time: 5m
        exp_samples:
          - { labels: '{instance="a",quantile="0.99"}', value: 1980 }
      - expr: agent_lease_acquisition_duration_seconds
        eval_time: 15m
        exp_samples: []
      - expr: round(1000 * metadata_store_query_duration_seconds)
        eval_time: 5m
        exp_samples:
          - { labels: '{instance="a",operation="commit",quantile="0.99"}', value: 2970 }
      - expr: metadata_store_query_duration_seconds
        eval_time: 15m
        exp_samples: []
