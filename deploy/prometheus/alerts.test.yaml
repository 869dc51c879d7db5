# Each test has faulty and healthy series. The alert must not fire too early, and only for the faulty ones.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{instance="bad",job="streamhouse"}', values: 1x4 0x25 }
      - { series: 'up{instance="good",job="streamhouse"}', values: 1x4 0 1x25 }
      - { series: 'up{instance="other",job="other"}', values: 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseServerDown, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseServerDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad, job: streamhouse }
            exp_annotations:
              summary: Prometheus cannot scrape bad.
              runbook: docs/operate/monitoring.md#streamhouseserverdown

  - interval: 1m
    input_series:
      - { series: 'streamhouse_disk_wait_seconds{instance="bad"}', values: 0x4 30+60x5 }
      - { series: 'streamhouse_disk_wait_seconds{instance="good"}', values: 0x4 2x5 }
      - { series: 'streamhouse_clock_seconds{instance="bad"}', values: 2592000+60x10 }
      - { series: 'streamhouse_clock_seconds{instance="good"}', values: 3+60x10 }
    alert_rule_test:
      - { alertname: StreamHouseDiskHangs, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseDiskHangs
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad }
            exp_annotations:
              summary: A write to the disk of bad hangs.
              runbook: docs/operate/monitoring.md#streamhousediskhangs
      - { alertname: StreamHouseClockWrong, eval_time: 1m, exp_alerts: [] }
      - alertname: StreamHouseClockWrong
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: The clock of bad is wrong by more than a minute.
              runbook: docs/operate/monitoring.md#streamhouseclockwrong

  - interval: 1m
    input_series:
      - { series: 'streamhouse_partitions_offline{instance="bad"}', values: 0x4 3x25 }
      - { series: 'streamhouse_partitions_offline{instance="good"}', values: 0 2 0x28 }
    alert_rule_test:
      - { alertname: StreamHousePartitionsOffline, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHousePartitionsOffline
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: Clients cannot write to some partitions.
              runbook: docs/operate/monitoring.md#streamhousepartitionsoffline

  - interval: 1m
    input_series:
      - { series: 'streamhouse_failovers_total{instance="bad"}', values: 0x4 8x25 }
      - { series: 'streamhouse_failovers_total{instance="good"}', values: 5 5 0x28 }
    alert_rule_test:
      - { alertname: StreamHouseFailOver, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseFailOver
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: info }
            exp_annotations:
              summary: Agents have taken over from a server that handed nothing over.
              runbook: docs/operate/monitoring.md#streamhousefailover

  - interval: 1m
    input_series:
      - { series: 'streamhouse_heartbeat_age_seconds{instance="bad"}', values: 2x4 30+60x25 }
      - { series: 'streamhouse_heartbeat_age_seconds{instance="good"}', values: 2x4 12 2x25 }
      - { series: 'streamhouse_session_ttl_seconds{instance="bad"}', values: 10x30 }
      - { series: 'streamhouse_session_ttl_seconds{instance="good"}', values: 10x30 }
    alert_rule_test:
      - { alertname: StreamHouseMetadataUnreachable, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseMetadataUnreachable
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad }
            exp_annotations:
              summary: bad cannot renew its session in the metadata.
              runbook: docs/operate/monitoring.md#streamhousemetadataunreachable

  - interval: 1m
    input_series:
      - { series: 'streamhouse_object_store_duration_seconds_count{instance="bad",operation="put",outcome="failed"}', values: 0x4 60+60x25 }
      - { series: 'streamhouse_object_store_duration_seconds_count{instance="good",operation="put",outcome="failed"}', values: 0+3x30 }
      - { series: 'streamhouse_object_store_duration_seconds_count{instance="bad",operation="put",outcome="succeeded"}', values: 0+60x4 240x25 }
      - { series: 'streamhouse_object_store_duration_seconds_count{instance="good",operation="put",outcome="succeeded"}', values: 0+60x30 }
    alert_rule_test:
      - { alertname: StreamHouseObjectStoreFailing, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseObjectStoreFailing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad, operation: put }
            exp_annotations:
              summary: Most put requests of bad to the object store fail.
              runbook: docs/operate/monitoring.md#streamhouseobjectstorefailing

  - interval: 1m
    input_series:
      - { series: 'streamhouse_tail_age_seconds{instance="bad"}', values: 0x4 70+60x25 }
      - { series: 'streamhouse_tail_age_seconds{instance="good"}', values: 29x30 }
    alert_rule_test:
      - { alertname: StreamHouseUploadsStuck, eval_time: 7m, exp_alerts: [] }
      - alertname: StreamHouseUploadsStuck
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad }
            exp_annotations:
              summary: bad has records that do not reach the object store.
              runbook: docs/operate/monitoring.md#streamhouseuploadsstuck

  - interval: 1m
    input_series:
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="bad",le="2.5"}', values: 0+900x30 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="good",le="2.5"}', values: 0+995x30 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="bad",le="5"}', values: 0+1000x30 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="good",le="5"}', values: 0+1000x30 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="bad",le="+Inf"}', values: 0+1000x30 }
      - { series: 'streamhouse_append_duration_seconds_bucket{instance="good",le="+Inf"}', values: 0+1000x30 }
    alert_rule_test:
      - { alertname: StreamHouseAppendsSlow, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseAppendsSlow
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: More than 1 % of the appends at bad take over 2.5 seconds.
              runbook: docs/operate/monitoring.md#streamhouseappendsslow

  - interval: 1m
    input_series:
      - { series: 'streamhouse_peer_breaker_open{instance="bad",peer="a"}', values: 0x4 1x25 }
      - { series: 'streamhouse_peer_breaker_open{instance="good",peer="a"}', values: 0x4 1 0x25 }
    alert_rule_test:
      - { alertname: StreamHouseBreakerOpen, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseBreakerOpen
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad, peer: a }
            exp_annotations:
              summary: bad cannot send appends to the agent a.
              runbook: docs/operate/monitoring.md#streamhousebreakeropen

  - interval: 1m
    input_series:
      - { series: 'streamhouse_load_ratio{instance="bad"}', values: 0.95x30 }
      - { series: 'streamhouse_load_ratio{instance="good"}', values: 0.5x2 1x2 0.7x25 }
    alert_rule_test:
      - { alertname: StreamHouseOverloaded, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseOverloaded
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: bad works at its limit.
              runbook: docs/operate/monitoring.md#streamhouseoverloaded

  - interval: 1m
    input_series:
      - { series: 'streamhouse_disk_free_bytes{instance="bad"}', values: 50x4 9x25 }
      - { series: 'streamhouse_disk_free_bytes{instance="good"}', values: 11x30 }
      - { series: 'streamhouse_disk_size_bytes{instance="bad"}', values: 100x30 }
      - { series: 'streamhouse_disk_size_bytes{instance="good"}', values: 100x30 }
    alert_rule_test:
      - { alertname: StreamHouseDiskLow, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseDiskLow
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: The disk of bad is more than 90 % full.
              runbook: docs/operate/monitoring.md#streamhousedisklow

  - interval: 1m
    input_series:
      - { series: 'streamhouse_certificate_expiry_timestamp_seconds{instance="bad",listener="grpc"}', values: 1209870x30 }
      - { series: 'streamhouse_certificate_expiry_timestamp_seconds{instance="good",listener="grpc"}', values: 7776000x30 }
    alert_rule_test:
      - { alertname: StreamHouseCertificateExpires, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseCertificateExpires
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad, listener: grpc }
            exp_annotations:
              summary: The grpc certificate of bad has less than 14 days left.
              runbook: docs/operate/monitoring.md#streamhousecertificateexpires

  - interval: 1m
    input_series:
      - { series: 'streamhouse_damaged_objects{instance="bad"}', values: 0x4 1x25 }
      - { series: 'streamhouse_damaged_objects{instance="good"}', values: 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseObjectsDamaged, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseObjectsDamaged
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, instance: bad }
            exp_annotations:
              summary: bad has found objects that are missing or damaged.
              runbook: docs/operate/monitoring.md#streamhouseobjectsdamaged

  - interval: 1m
    input_series:
      - { series: 'streamhouse_collector_halted{instance="bad"}', values: 0x4 1x25 }
      - { series: 'streamhouse_collector_halted{instance="good"}', values: 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseCollectorHalted, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseCollectorHalted
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: bad has stopped deleting objects.
              runbook: docs/operate/monitoring.md#streamhousecollectorhalted

  - interval: 1m
    input_series:
      - { series: 'streamhouse_background_failures_total{instance="bad",loop="retention"}', values: 0+2x30 }
      - { series: 'streamhouse_background_failures_total{instance="good",loop="retention"}', values: 0 1x29 }
    alert_rule_test:
      - { alertname: StreamHouseBackgroundWorkFailing, eval_time: 10m, exp_alerts: [] }
      - alertname: StreamHouseBackgroundWorkFailing
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad, loop: retention }
            exp_annotations:
              summary: The loop retention of bad keeps failing.
              runbook: docs/operate/monitoring.md#streamhousebackgroundworkfailing

  - interval: 1m
    input_series:
      - { series: 'streamhouse_consumer_lag{group="idle",topic="t",partition="0",instance="a"}', values: 0x30 }
      - { series: 'streamhouse_consumer_offset{group="idle",topic="t",partition="0",instance="a"}', values: 50x30 }
      - { series: 'streamhouse_consumer_lag{group="keeps-up",topic="t",partition="0",instance="a"}', values: 500x30 }
      - { series: 'streamhouse_consumer_offset{group="keeps-up",topic="t",partition="0",instance="a"}', values: 0+6000x30 }
      - { series: 'streamhouse_consumer_lag{group="catches-up",topic="t",partition="0",instance="a"}', values: 900000-1000x30 }
      - { series: 'streamhouse_consumer_offset{group="catches-up",topic="t",partition="0",instance="a"}', values: 0+2000x30 }
      - { series: 'streamhouse_consumer_lag{group="stops",topic="t",partition="0",instance="a"}', values: 100x30 }
      - { series: 'streamhouse_consumer_offset{group="stops",topic="t",partition="0",instance="a"}', values: 0+500x4 2000x25 }
      - { series: 'streamhouse_consumer_lag{group="slow",topic="t",partition="0",instance="a"}', values: 9000+500x30 }
      - { series: 'streamhouse_consumer_offset{group="slow",topic="t",partition="0",instance="a"}', values: 0+100x30 }
    alert_rule_test:
      - { alertname: StreamHouseGroupStalled, eval_time: 12m, exp_alerts: [] }
      - alertname: StreamHouseGroupStalled
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, group: stops, topic: t }
            exp_annotations:
              summary: The group stops has unread records in t, and commits nothing.
              runbook: docs/operate/monitoring.md#streamhousegroupstalled

  - interval: 1m
    input_series:
      - { series: 'streamhouse_consumer_lag{group="idle",topic="t",partition="0",instance="a"}', values: 0x30 }
      - { series: 'streamhouse_consumer_offset{group="idle",topic="t",partition="0",instance="a"}', values: 50x30 }
      - { series: 'streamhouse_consumer_lag{group="keeps-up",topic="t",partition="0",instance="a"}', values: 500x30 }
      - { series: 'streamhouse_consumer_offset{group="keeps-up",topic="t",partition="0",instance="a"}', values: 0+6000x30 }
      - { series: 'streamhouse_consumer_lag{group="catches-up",topic="t",partition="0",instance="a"}', values: 900000-1000x30 }
      - { series: 'streamhouse_consumer_offset{group="catches-up",topic="t",partition="0",instance="a"}', values: 0+2000x30 }
      - { series: 'streamhouse_consumer_lag{group="stops",topic="t",partition="0",instance="a"}', values: 9000+500x30 }
      - { series: 'streamhouse_consumer_offset{group="stops",topic="t",partition="0",instance="a"}', values: 70x30 }
      - { series: 'streamhouse_consumer_lag{group="grows",topic="t",partition="0",instance="a"}', values: 9000+500x30 }
      - { series: 'streamhouse_consumer_offset{group="grows",topic="t",partition="0",instance="a"}', values: 0+100x30 }
      - { series: 'streamhouse_consumer_lag{group="stays",topic="t",partition="0",instance="a"}', values: 9000x8 stale }
      - { series: 'streamhouse_consumer_offset{group="stays",topic="t",partition="0",instance="a"}', values: 0+100x8 stale }
      - { series: 'streamhouse_consumer_lag{group="stays",topic="t",partition="0",instance="b"}', values: _x10 9000x20 }
      - { series: 'streamhouse_consumer_offset{group="stays",topic="t",partition="0",instance="b"}', values: _x10 1000+100x20 }
    alert_rule_test:
      - { alertname: StreamHouseLagNotShrinking, eval_time: 14m, exp_alerts: [] }
      - alertname: StreamHouseLagNotShrinking
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: warning, group: grows, topic: t }
            exp_annotations:
              summary: The group grows is behind in t, and does not catch up.
              runbook: docs/operate/monitoring.md#streamhouselagnotshrinking
          - exp_labels: { severity: warning, group: stays, topic: t }
            exp_annotations:
              summary: The group stays is behind in t, and does not catch up.
              runbook: docs/operate/monitoring.md#streamhouselagnotshrinking

  - interval: 1m
    input_series:
      - { series: 'streamhouse_raft_has_leader{job="bad",instance="a"}', values: 1x4 0x25 }
      - { series: 'streamhouse_raft_has_leader{job="bad",instance="b"}', values: 1x4 0x25 }
      - { series: 'streamhouse_raft_has_leader{job="gone",instance="a"}', values: 1x4 stale }
      - { series: 'streamhouse_raft_has_leader{job="good",instance="a"}', values: 1x4 0 1x25 }
      - { series: 'streamhouse_raft_has_leader{job="good",instance="cut-off"}', values: 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseQuorumLost, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseQuorumLost
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: The cluster has no leader, so it serves no clients.
              runbook: docs/operate/monitoring.md#streamhousequorumlost
          - exp_labels: { severity: critical, job: gone }
            exp_annotations:
              summary: The cluster has no leader, so it serves no clients.
              runbook: docs/operate/monitoring.md#streamhousequorumlost

  - interval: 1m
    input_series:
      - { series: 'streamhouse_raft_voters_live{job="bad",instance="a"}', values: 3x4 2x25 }
      - { series: 'streamhouse_raft_voters_wanted{job="bad",instance="a"}', values: 3x30 }
      - { series: 'streamhouse_raft_voters_live{job="good",instance="a"}', values: 3x4 2 3x25 }
      - { series: 'streamhouse_raft_voters_wanted{job="good",instance="a"}', values: 3x30 }
      - { series: 'streamhouse_raft_voters_wanted{job="leaderless",instance="a"}', values: 3x30 }
    alert_rule_test:
      - { alertname: StreamHouseVoterLost, eval_time: 6m, exp_alerts: [] }
      - alertname: StreamHouseVoterLost
        eval_time: 7m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: The cluster has fewer live voters than it should have.
              runbook: docs/operate/monitoring.md#streamhousevoterlost

  - interval: 1m
    input_series:
      - { series: 'streamhouse_missing_copies{job="bad",instance="a"}', values: 0x4 40x25 }
      - { series: 'streamhouse_missing_copies{job="good",instance="a"}', values: 0x4 900-100x9 0x15 }
    alert_rule_test:
      - { alertname: StreamHouseCopiesMissing, eval_time: 19m, exp_alerts: [] }
      - alertname: StreamHouseCopiesMissing
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: Some objects have too few copies, and repair has not caught up.
              runbook: docs/operate/monitoring.md#streamhousecopiesmissing

  - interval: 1m
    input_series:
      - { series: 'streamhouse_lost_objects{job="bad",instance="a"}', values: 0x4 2x25 }
      - { series: 'streamhouse_lost_objects{job="bad",instance="b"}', values: 0x4 2x25 }
      - { series: 'streamhouse_lost_objects{job="good",instance="a"}', values: 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseObjectsLost, eval_time: 4m, exp_alerts: [] }
      - alertname: StreamHouseObjectsLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: Some objects have no sound copy on any node.
              runbook: docs/operate/monitoring.md#streamhouseobjectslost

  - interval: 1m
    input_series:
      - { series: 'streamhouse_full_nodes{job="bad",instance="a"}', values: 0x4 1x25 }
      - { series: 'streamhouse_full_nodes{job="good",instance="a"}', values: 0x4 1 0x25 }
    alert_rule_test:
      - { alertname: StreamHouseNodeFull, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseNodeFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: A node refuses copies, because its disk is full.
              runbook: docs/operate/monitoring.md#streamhousenodefull

  - interval: 1m
    input_series:
      - { series: 'streamhouse_partitions_under_replicated{job="bad",instance="a"}', values: 0x4 2x35 }
      - { series: 'streamhouse_partitions_under_replicated{job="good",instance="a"}', values: 0x4 2 0x35 }
      - { series: 'streamhouse_replica_lag{job="bad",replica="b",zone="z",role="follower",in_sync="false"}', values: 70x40 }
      - { series: 'streamhouse_replicas{job="bad",replica="b",zone="z",role="follower",in_sync="false"}', values: 2x40 }
      - { series: 'streamhouse_replicas{job="bad",replica="c",zone="z",role="offline",in_sync="false"}', values: 2x40 }
      - { series: 'streamhouse_replica_lag{job="bad",replica="d",zone="z",role="follower",in_sync="true"}', values: 9x40 }
      - { series: 'streamhouse_replica_lag{job="good",replica="b",zone="z",role="learner",in_sync="false"}', values: 70x40 }
    alert_rule_test:
      - { alertname: StreamHouseUnderReplicated, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseUnderReplicated
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad, replica: b, zone: z, role: follower }
            exp_annotations:
              summary: Replicas on b are out of sync. The largest known lag is 70 records.
              runbook: docs/operate/monitoring.md#streamhouseunderreplicated
          - exp_labels: { severity: warning, job: bad, replica: c, zone: z, role: offline }
            exp_annotations:
              summary: Replicas on c are out of sync. The largest known lag is 0 records.
              runbook: docs/operate/monitoring.md#streamhouseunderreplicated

  - interval: 1m
    input_series:
      - { series: 'streamhouse_partitions_under_min_insync{job="bad",instance="a"}', values: 0x4 2x35 }
      - { series: 'streamhouse_partitions_under_min_insync{job="good",instance="a"}', values: 0x4 2 0x35 }
    alert_rule_test:
      - { alertname: StreamHouseUnderMinInSync, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseUnderMinInSync
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: Some partitions refuse appends, because too few replicas are in sync.
              runbook: docs/operate/monitoring.md#streamhouseundermininsync

  - interval: 1m
    input_series:
      - { series: 'streamhouse_partitions_migrating{step="waiting",job="bad",instance="a"}', values: 0x4 2x35 }
      - { series: 'streamhouse_partitions_migrating{step="waiting",job="good",instance="a"}', values: 0x4 2 0x35 }
    alert_rule_test:
      - { alertname: StreamHouseMoveStuck, eval_time: 34m, exp_alerts: [] }
      - alertname: StreamHouseMoveStuck
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: Replicas have been moving for half an hour.
              runbook: docs/operate/monitoring.md#streamhousemovestuck

  - interval: 1m
    input_series:
      - { series: 'streamhouse_checkpoint_overdue_seconds{job="bad",instance="a"}', values: 0x4 60+60x35 }
      - { series: 'streamhouse_checkpoint_overdue_seconds{job="good",instance="a"}', values: 0x4 1 0x35 }
    alert_rule_test:
      - { alertname: StreamHouseCheckpointOverdue, eval_time: 14m, exp_alerts: [] }
      - alertname: StreamHouseCheckpointOverdue
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: Changes have waited ten minutes for a checkpoint.
              runbook: docs/operate/monitoring.md#streamhousecheckpointoverdue

  - interval: 1m
    input_series:
      - { series: 'streamhouse_checkpoints_dropped{job="bad",instance="a"}', values: 0x4 1x35 }
      - { series: 'streamhouse_checkpoints_dropped{job="good",instance="a"}', values: 0x4 1 0x35 }
    alert_rule_test:
      - { alertname: StreamHouseCheckpointsDropped, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseCheckpointsDropped
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: bad }
            exp_annotations:
              summary: All checkpoints are dropped. Nothing can be undeleted, backed up or rebuilt.
              runbook: docs/operate/monitoring.md#streamhousecheckpointsdropped

  - interval: 1m
    input_series:
      - { series: 'streamhouse_backup_age_seconds{job="bad",instance="a"}', values: 0x4 99000x35 }
      - { series: 'streamhouse_backup_age_seconds{job="good",instance="a"}', values: 0x4 1 0x35 }
    alert_rule_test:
      - { alertname: StreamHouseBackupOld, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseBackupOld
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: bad }
            exp_annotations:
              summary: The newest backup is older than 26 hours.
              runbook: docs/operate/monitoring.md#streamhousebackupold

  - interval: 1m
    input_series:
      - { series: 'streamhouse_mirror_lag_seconds{job="j",instance="a",topic="bad",link="east"}', values: 0x4 60+60x35 }
      - { series: 'streamhouse_mirror_lag_seconds{job="j",instance="b",topic="bad",link="east"}', values: 0x40 }
      - { series: 'streamhouse_mirror_lag_seconds{job="j",instance="a",topic="good",link="east"}', values: 0x4 60 2x35 }
      - { series: 'streamhouse_mirror_lag_seconds{job="j",instance="a",topic="paused",link="east"}', values: 0x4 60+60x35 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="paused",link="east",state="paused"}', values: 3x40 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="bad",link="east",state="waiting"}', values: 3x40 }
    alert_rule_test:
      - { alertname: StreamHouseMirrorLagging, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseMirrorLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, topic: bad, link: east }
            exp_annotations:
              summary: The mirror bad is more than ten seconds behind east.
              runbook: docs/operate/monitoring.md#streamhousemirrorlagging

  - interval: 1m
    input_series:
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="bad",link="east",state="failed"}', values: _x5 1x35 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="bad",link="east",state="behind"}', values: _x5 1x35 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="bad",link="east",state="diverged"}', values: _x5 1x35 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="good",link="east",state="copying"}', values: 1x40 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="good",link="east",state="waiting"}', values: 1x40 }
      - { series: 'streamhouse_mirror_partitions{job="j",instance="a",topic="good",link="east",state="paused"}', values: 1x40 }
    alert_rule_test:
      - { alertname: StreamHouseMirrorStopped, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseMirrorStopped
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, topic: bad, link: east, state: failed }
            exp_annotations:
              summary: The mirror bad has stopped in the state failed.
              runbook: docs/operate/monitoring.md#streamhousemirrorstopped
          - exp_labels: { severity: critical, job: j, topic: bad, link: east, state: behind }
            exp_annotations:
              summary: The mirror bad has stopped in the state behind.
              runbook: docs/operate/monitoring.md#streamhousemirrorstopped
          - exp_labels: { severity: critical, job: j, topic: bad, link: east, state: diverged }
            exp_annotations:
              summary: The mirror bad has stopped in the state diverged.
              runbook: docs/operate/monitoring.md#streamhousemirrorstopped

  - interval: 1m
    input_series:
      - { series: 'streamhouse_mirror_group_offsets_age_seconds{job="j",instance="a",topic="bad",link="east"}', values: 5x4 360+60x35 }
      - { series: 'streamhouse_mirror_group_offsets_age_seconds{job="j",instance="a",topic="good",link="east"}', values: 5x40 }
    alert_rule_test:
      - { alertname: StreamHouseMirrorOffsetsOld, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseMirrorOffsetsOld
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, topic: bad, link: east }
            exp_annotations:
              summary: The group offsets of the mirror bad are more than five minutes old.
              runbook: docs/operate/monitoring.md#streamhousemirroroffsetsold

  - interval: 1m
    input_series:
      - { series: 'streamhouse_registry_missing_versions{job="j",instance="a"}', values: 0x4 2x35 }
      - { series: 'streamhouse_registry_missing_versions{job="good",instance="b"}', values: 0x40 }
    alert_rule_test:
      - { alertname: StreamHouseSchemasMissing, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseSchemasMissing
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: j }
            exp_annotations:
              summary: The links could not copy 2 versions of schemas.
              runbook: docs/operate/monitoring.md#streamhouseschemasmissing

  - interval: 1m
    input_series:
      - { series: 'streamhouse_mirror_stray_offsets{job="j",instance="a",topic="bad",link="east"}', values: 0x4 7x35 }
      - { series: 'streamhouse_mirror_stray_offsets{job="j",instance="a",topic="good",link="east"}', values: 0x40 }
    alert_rule_test:
      - { alertname: StreamHouseStrayOffsets, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseStrayOffsets
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, topic: bad, link: east }
            exp_annotations:
              summary: east has 7 offsets that the promoted topic bad lacks.
              runbook: docs/operate/monitoring.md#streamhousestrayoffsets

  - interval: 1m
    input_series:
      - { series: 'streamhouse_region_lag_seconds{job="j",instance="a",topic="bad",link="east"}', values: 0x4 60+60x35 }
      - { series: 'streamhouse_region_lag_seconds{job="j",instance="a",topic="good",link="east"}', values: 0x4 60 2x35 }
    alert_rule_test:
      - { alertname: StreamHouseRegionLagging, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseRegionLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: j, topic: bad, link: east }
            exp_annotations:
              summary: The topic bad is more than ten seconds behind the region east.
              runbook: docs/operate/monitoring.md#streamhouseregionlagging

  - interval: 1m
    input_series:
      - { series: 'streamhouse_region_partitions{job="j",instance="a",topic="bad",link="east",state="failed"}', values: _x5 1x35 }
      - { series: 'streamhouse_region_partitions{job="j",instance="a",topic="good",link="east",state="waiting"}', values: 1x40 }
    alert_rule_test:
      - { alertname: StreamHouseRegionStopped, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseRegionStopped
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: j, topic: bad, link: east }
            exp_annotations:
              summary: The topic bad no longer merges the records of east.
              runbook: docs/operate/monitoring.md#streamhouseregionstopped

  - interval: 1m
    input_series:
      - { series: 'streamhouse_region_state_bytes{instance="bad"}', values: 10x4 90x35 }
      - { series: 'streamhouse_region_state_bytes{instance="good"}', values: 70x40 }
      - { series: 'streamhouse_region_state_limit_bytes{instance="bad"}', values: 100x40 }
      - { series: 'streamhouse_region_state_limit_bytes{instance="good"}', values: 100x40 }
    alert_rule_test:
      - { alertname: StreamHouseRegionStateFull, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseRegionStateFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: bad }
            exp_annotations:
              summary: The keys of active-active topics take over 80 % of their memory on bad.
              runbook: docs/operate/monitoring.md#streamhouseregionstatefull

  - interval: 1m
    input_series:
      - { series: 'streamhouse_hot_partition_load_bytes_per_second{instance="a",topic="bad",partition="3"}', values: _x5 9000x35 }
      - { series: 'streamhouse_hot_partition_load_bytes_per_second{instance="a",topic="brief",partition="0"}', values: _x5 9000x2 stale }
    alert_rule_test:
      - { alertname: StreamHouseHotPartition, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseHotPartition
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a, topic: bad, partition: "3" }
            exp_annotations:
              summary: The partition bad/3 is hot.
              runbook: docs/operate/monitoring.md#streamhousehotpartition

  - interval: 1m
    input_series:
      - { series: 'streamhouse_queue_full_partitions{instance="a",group="bad",topic="t"}', values: 0x4 1x30 }
      - { series: 'streamhouse_queue_full_partitions{instance="a",group="good",topic="t"}', values: 0x4 1 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseQueueFull, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseQueueFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad, topic: t }
            exp_annotations:
              summary: The queue of bad on t reaches no new records.
              runbook: docs/operate/monitoring.md#streamhousequeuefull

  - interval: 1m
    input_series:
      - { series: 'streamhouse_queue_events_total{instance="a",group="bad",topic="t",event="expired"}', values: 0x4 7x30 }
      - { series: 'streamhouse_queue_events_total{instance="a",group="good",topic="t",event="expired"}', values: 7x35 }
    alert_rule_test:
      - { alertname: StreamHouseQueueRecordsExpired, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseQueueRecordsExpired
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, group: bad, topic: t }
            exp_annotations:
              summary: The queue of bad on t has lost unfinished records.
              runbook: docs/operate/monitoring.md#streamhousequeuerecordsexpired

  - interval: 1m
    input_series:
      - { series: 'streamhouse_queue_events_total{instance="a",group="bad",topic="t",event="rejected"}', values: 0x4 7x30 }
      - { series: 'streamhouse_queue_events_total{instance="a",group="good",topic="t",event="rejected"}', values: 7x35 }
    alert_rule_test:
      - { alertname: StreamHouseQueueRecordsRejected, eval_time: 5m, exp_alerts: [] }
      - alertname: StreamHouseQueueRecordsRejected
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, topic: t }
            exp_annotations:
              summary: The queue of bad on t has given up records.
              runbook: docs/operate/monitoring.md#streamhousequeuerecordsrejected

  - interval: 1m
    input_series:
      - { series: 'streamhouse_queue_records{instance="a",group="bad",topic="t",state="rejected"}', values: 0x4 7x30 }
      - { series: 'streamhouse_queue_records{instance="a",group="good",topic="t",state="rejected"}', values: 0x4 1 0x30 }
    alert_rule_test:
      - { alertname: StreamHouseQueueLettersWait, eval_time: 9m, exp_alerts: [] }
      - alertname: StreamHouseQueueLettersWait
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, group: bad, topic: t }
            exp_annotations:
              summary: The queue of bad on t cannot write its dead letters.
              runbook: docs/operate/monitoring.md#streamhousequeueletterswait
