# Alerts for servers that Prometheus scrapes in the job "streamhouse". docs/operate/monitoring.md explains each.
# After a change, run: promtool test rules alerts.test.yaml
groups:
  - name: streamhouse
    rules:
      # The leader of a partition reports its lag. These series continue when the partition moves.
      - record: streamhouse:consumer_lag:max
        expr: max by (job, group, topic, partition) (streamhouse_consumer_lag)
      - record: streamhouse:consumer_offset:max
        expr: max by (job, group, topic, partition) (streamhouse_consumer_offset)

      - alert: StreamHouseServerDown
        expr: up{job="streamhouse"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}."
          runbook: docs/operate/monitoring.md#streamhouseserverdown

      - alert: StreamHouseDiskHangs
        expr: max_over_time(streamhouse_disk_wait_seconds[1m]) > 5
        labels: { severity: critical }
        annotations:
          summary: "A write to the disk of {{ $labels.instance }} hangs."
          runbook: docs/operate/monitoring.md#streamhousediskhangs

      - alert: StreamHouseClockWrong
        expr: abs(streamhouse_clock_seconds - timestamp(streamhouse_clock_seconds)) > 60
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is wrong by more than a minute."
          runbook: docs/operate/monitoring.md#streamhouseclockwrong

      - alert: StreamHousePartitionsOffline
        expr: max by (job) (streamhouse_partitions_offline) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Clients cannot write to some partitions."
          runbook: docs/operate/monitoring.md#streamhousepartitionsoffline

      - alert: StreamHouseFailOver
        expr: sum by (job) (increase(streamhouse_failovers_total[5m])) > 0
        labels: { severity: info }
        annotations:
          summary: "Agents have taken over from a server that handed nothing over."
          runbook: docs/operate/monitoring.md#streamhousefailover

      - alert: StreamHouseMetadataUnreachable
        expr: streamhouse_heartbeat_age_seconds > streamhouse_session_ttl_seconds
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot renew its session in the metadata."
          runbook: docs/operate/monitoring.md#streamhousemetadataunreachable

      - alert: StreamHouseObjectStoreFailing
        expr: |
          sum without (outcome) (rate(streamhouse_object_store_duration_seconds_count{outcome="failed"}[3m]))
            / sum without (outcome) (rate(streamhouse_object_store_duration_seconds_count[3m])) > 0.5
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Most {{ $labels.operation }} requests of {{ $labels.instance }} to the object store fail."
          runbook: docs/operate/monitoring.md#streamhouseobjectstorefailing

      - alert: StreamHouseUploadsStuck
        expr: streamhouse_tail_age_seconds > 60
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has records that do not reach the object store."
          runbook: docs/operate/monitoring.md#streamhouseuploadsstuck

      - alert: StreamHouseAppendsSlow
        expr: histogram_quantile(0.99, sum without (durability) (rate(streamhouse_append_duration_seconds_bucket[5m]))) > 2.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More than 1 % of the appends at {{ $labels.instance }} take over 2.5 seconds."
          runbook: docs/operate/monitoring.md#streamhouseappendsslow

      - alert: StreamHouseBreakerOpen
        expr: streamhouse_peer_breaker_open == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot send appends to the agent {{ $labels.peer }}."
          runbook: docs/operate/monitoring.md#streamhousebreakeropen

      - alert: StreamHouseOverloaded
        expr: avg_over_time(streamhouse_load_ratio[5m]) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} works at its limit."
          runbook: docs/operate/monitoring.md#streamhouseoverloaded

      - alert: StreamHouseDiskLow
        expr: streamhouse_disk_free_bytes / streamhouse_disk_size_bytes < 0.1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 90 % full."
          runbook: docs/operate/monitoring.md#streamhousedisklow

      - alert: StreamHouseCertificateExpires
        expr: streamhouse_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The {{ $labels.listener }} certificate of {{ $labels.instance }} has less than 14 days left."
          runbook: docs/operate/monitoring.md#streamhousecertificateexpires

      - alert: StreamHouseObjectsDamaged
        expr: streamhouse_damaged_objects > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has found objects that are missing or damaged."
          runbook: docs/operate/monitoring.md#streamhouseobjectsdamaged

      - alert: StreamHouseCollectorHalted
        expr: streamhouse_collector_halted == 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has stopped deleting objects."
          runbook: docs/operate/monitoring.md#streamhousecollectorhalted

      - alert: StreamHouseBackgroundWorkFailing
        expr: increase(streamhouse_background_failures_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The loop {{ $labels.loop }} of {{ $labels.instance }} keeps failing."
          runbook: docs/operate/monitoring.md#streamhousebackgroundworkfailing

      - alert: StreamHouseGroupStalled
        expr: |
          count by (job, group, topic) (
            min_over_time(streamhouse:consumer_lag:max[5m]) > 0 and changes(streamhouse:consumer_offset:max[5m]) == 0
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.group }} has unread records in {{ $labels.topic }}, and commits nothing."
          runbook: docs/operate/monitoring.md#streamhousegroupstalled

      - alert: StreamHouseLagNotShrinking
        expr: |
          count by (job, group, topic) (
            max_over_time(streamhouse:consumer_lag:max[2m]) >= min_over_time(streamhouse:consumer_lag:max[2m] offset 5m)
              and min_over_time(streamhouse:consumer_lag:max[2m]) > delta(streamhouse:consumer_offset:max[2m])
              and changes(streamhouse:consumer_offset:max[5m]) > 0
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The group {{ $labels.group }} is behind in {{ $labels.topic }}, and does not catch up."
          runbook: docs/operate/monitoring.md#streamhouselagnotshrinking

      # Only servers of a Raft cluster have the metrics below. A node that starts without a leader has no metrics, so the first rule looks back.
      - alert: StreamHouseQuorumLost
        expr: |
          count by (job) (last_over_time(streamhouse_raft_has_leader[60m])) unless max by (job) (streamhouse_raft_has_leader) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The cluster has no leader, so it serves no clients."
          runbook: docs/operate/monitoring.md#streamhousequorumlost

      - alert: StreamHouseVoterLost
        expr: max by (job) (streamhouse_raft_voters_live) < max by (job) (streamhouse_raft_voters_wanted)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The cluster has fewer live voters than it should have."
          runbook: docs/operate/monitoring.md#streamhousevoterlost

      - alert: StreamHouseCopiesMissing
        expr: max by (job) (streamhouse_missing_copies) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Some objects have too few copies, and repair has not caught up."
          runbook: docs/operate/monitoring.md#streamhousecopiesmissing

      - alert: StreamHouseObjectsLost
        expr: max by (job) (streamhouse_lost_objects) > 0
        labels: { severity: critical }
        annotations:
          summary: "Some objects have no sound copy on any node."
          runbook: docs/operate/monitoring.md#streamhouseobjectslost

      - alert: StreamHouseNodeFull
        expr: max by (job) (streamhouse_full_nodes) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A node refuses copies, because its disk is full."
          runbook: docs/operate/monitoring.md#streamhousenodefull

      - alert: StreamHouseUnderReplicated
        expr: >-
          (max by (job, replica, zone, role) (streamhouse_replica_lag{in_sync="false"})
          or 0 * max by (job, replica, zone, role) (streamhouse_replicas{in_sync="false"}))
          and on (job) sum by (job) (streamhouse_partitions_under_replicated) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Replicas on {{ $labels.replica }} are out of sync. The largest known lag is {{ $value }} records."
          runbook: docs/operate/monitoring.md#streamhouseunderreplicated

      - alert: StreamHouseUnderMinInSync
        expr: sum by (job) (streamhouse_partitions_under_min_insync) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Some partitions refuse appends, because too few replicas are in sync."
          runbook: docs/operate/monitoring.md#streamhouseundermininsync

      - alert: StreamHouseMoveStuck
        expr: sum by (job) (streamhouse_partitions_migrating) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Replicas have been moving for half an hour."
          runbook: docs/operate/monitoring.md#streamhousemovestuck

      - alert: StreamHouseCheckpointOverdue
        expr: max by (job) (streamhouse_checkpoint_overdue_seconds) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Changes have waited ten minutes for a checkpoint."
          runbook: docs/operate/monitoring.md#streamhousecheckpointoverdue

      - alert: StreamHouseCheckpointsDropped
        expr: max by (job) (streamhouse_checkpoints_dropped) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "All checkpoints are dropped. Nothing can be undeleted, backed up or rebuilt."
          runbook: docs/operate/monitoring.md#streamhousecheckpointsdropped

      - alert: StreamHouseBackupOld
        expr: max by (job) (streamhouse_backup_age_seconds) > 26 * 3600
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The newest backup is older than 26 hours."
          runbook: docs/operate/monitoring.md#streamhousebackupold

      - alert: StreamHouseMirrorLagging
        expr: >-
          max by (job, topic, link) (streamhouse_mirror_lag_seconds) > 10
          unless on (job, topic, link) streamhouse_mirror_partitions{state="paused"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The mirror {{ $labels.topic }} is more than ten seconds behind {{ $labels.link }}."
          runbook: docs/operate/monitoring.md#streamhousemirrorlagging

      - alert: StreamHouseMirrorStopped
        expr: sum by (job, topic, link, state) (streamhouse_mirror_partitions{state=~"failed|behind|diverged"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The mirror {{ $labels.topic }} has stopped in the state {{ $labels.state }}."
          runbook: docs/operate/monitoring.md#streamhousemirrorstopped

      - alert: StreamHouseMirrorOffsetsOld
        expr: max by (job, topic, link) (streamhouse_mirror_group_offsets_age_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The group offsets of the mirror {{ $labels.topic }} are more than five minutes old."
          runbook: docs/operate/monitoring.md#streamhousemirroroffsetsold

      - alert: StreamHouseSchemasMissing
        expr: max by (job) (streamhouse_registry_missing_versions) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The links could not copy {{ $value }} versions of schemas."
          runbook: docs/operate/monitoring.md#streamhouseschemasmissing

      - alert: StreamHouseStrayOffsets
        expr: max by (job, topic, link) (streamhouse_mirror_stray_offsets) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.link }} has {{ $value }} offsets that the promoted topic {{ $labels.topic }} lacks."
          runbook: docs/operate/monitoring.md#streamhousestrayoffsets

      - alert: StreamHouseRegionLagging
        expr: max by (job, topic, link) (streamhouse_region_lag_seconds) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The topic {{ $labels.topic }} is more than ten seconds behind the region {{ $labels.link }}."
          runbook: docs/operate/monitoring.md#streamhouseregionlagging

      - alert: StreamHouseRegionStopped
        expr: sum by (job, topic, link) (streamhouse_region_partitions{state=~"failed|behind|diverged"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The topic {{ $labels.topic }} no longer merges the records of {{ $labels.link }}."
          runbook: docs/operate/monitoring.md#streamhouseregionstopped

      - alert: StreamHouseRegionStateFull
        expr: streamhouse_region_state_bytes / streamhouse_region_state_limit_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The keys of active-active topics take over 80 % of their memory on {{ $labels.instance }}."
          runbook: docs/operate/monitoring.md#streamhouseregionstatefull

      - alert: StreamHouseHotPartition
        expr: streamhouse_hot_partition_load_bytes_per_second > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The partition {{ $labels.topic }}/{{ $labels.partition }} is hot."
          runbook: docs/operate/monitoring.md#streamhousehotpartition

      - alert: StreamHouseQueueFull
        expr: sum by (job, group, topic) (streamhouse_queue_full_partitions) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The queue of {{ $labels.group }} on {{ $labels.topic }} reaches no new records."
          runbook: docs/operate/monitoring.md#streamhousequeuefull

      - alert: StreamHouseQueueRecordsExpired
        expr: sum by (job, group, topic) (increase(streamhouse_queue_events_total{event="expired"}[15m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The queue of {{ $labels.group }} on {{ $labels.topic }} has lost unfinished records."
          runbook: docs/operate/monitoring.md#streamhousequeuerecordsexpired

      - alert: StreamHouseQueueRecordsRejected
        expr: sum by (job, group, topic) (increase(streamhouse_queue_events_total{event="rejected"}[15m])) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The queue of {{ $labels.group }} on {{ $labels.topic }} has given up records."
          runbook: docs/operate/monitoring.md#streamhousequeuerecordsrejected

      - alert: StreamHouseQueueLettersWait
        expr: sum by (job, group, topic) (streamhouse_queue_records{state="rejected"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The queue of {{ $labels.group }} on {{ $labels.topic }} cannot write its dead letters."
          runbook: docs/operate/monitoring.md#streamhousequeueletterswait
