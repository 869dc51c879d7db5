# Short names for the metrics of the job "streamhouse". docs/operate/monitoring.md#short-names explains each.
# After a change, run: promtool test rules short-names.test.yaml
groups:
  - name: streamhouse-short-names
    rules:
      - record: agent_up
        expr: up{job="streamhouse"}

      - record: agent_heartbeat_age_seconds
        expr: streamhouse_heartbeat_age_seconds

      # A single server reports only its partitions.
      - record: agent_lease_count
        expr: sum without (agent, kind) (streamhouse_leases{kind="partition"}) or streamhouse_partitions

      # Two servers can report a partition while it moves. The higher epoch counts. A single server reports no name, or a generated one.
      - record: partition_leader_agent_id
        expr: |
          group by (job, namespace, topic, partition, agent_id) (label_replace(label_replace(
            topk by (job, namespace, topic, partition) (1, streamhouse_partition_leader_epoch),
            "agent_id", "$1", "agent", "(.*)"), "agent_id", "unified", "agent", "|unified-[0-9a-f]{32}"))

      - record: partition_lease_epoch
        expr: max by (job, namespace, topic, partition) (streamhouse_partition_leader_epoch)

      # Each server keeps its own series, because increase() would misread a sum when a server restarts.
      - record: partition_failover_count
        expr: streamhouse_failovers_total

      # The comparisons drop the NaN of a window without events.
      - record: agent_write_latency_seconds
        expr: histogram_quantile(0.99, sum without (durability) (rate(streamhouse_append_duration_seconds_bucket[5m]))) >= 0
        labels: { quantile: "0.99" }

      - record: agent_lease_acquisition_duration_seconds
        expr: histogram_quantile(0.99, rate(streamhouse_lease_take_duration_seconds_bucket[5m])) >= 0
        labels: { quantile: "0.99" }

      - record: metadata_store_query_duration_seconds
        expr: histogram_quantile(0.99, sum without (outcome) (rate(streamhouse_metadata_duration_seconds_bucket[5m]))) >= 0
        labels: { quantile: "0.99" }
