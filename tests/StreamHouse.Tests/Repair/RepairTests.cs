using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Recovery.Repair;
using StreamHouse.Broker.Segments;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Tests.Compaction;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;
using TransactionState = StreamHouse.Contracts.Transactions.TransactionState;

namespace StreamHouse.Tests.Repair;

/// <summary>Restores an older copy of a unified server's metadata. The simulation has fleets, fenced uploads and random crashes.</summary>
public sealed class RepairTests : IAsyncLifetime
{
    private static readonly string DecideCommits = $"UPDATE saved_transactional_ids SET state = {(int)TransactionState.PrepareCommit}";

    private readonly LogLines _log = new();
    private readonly Dictionary<(long, TopicId), int> _sequences = [];
    private EngineRig _rig = null!;

    public async ValueTask InitializeAsync() =>
        _rig = await EngineRig.StartAsync(CompactionRig.ByHand with { AcceptOldMetadata = true }, loggers: _log);

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task An_upload_that_bypassed_the_log_before_a_crash_does_not_replace_later_records()
    {
        _rig.Stored.IsLocal = true;
        _rig.NextOptions = _rig.NextOptions with { NodeLog = _rig.NextOptions.NodeLog with { BypassBytes = 1 } };
        await _rig.RestartAsync();
        TopicDescription topic = await _rig.CreateTopicAsync();
        await DumpAsync();
        await _rig.AppendAsync(topic, "logged");
        _rig.Metadata.BeforeCommit = _ => new TaskCompletionSource().Task;
        _rig.Broker.Uploads.Flush();
        await Eventually.TrueAsync(() => _rig.Segments().Count == 1);
        _rig.Log.Close();
        _ = _rig.Append(topic, EngineRig.Batch(["never acknowledged"]));
        await Eventually.TrueAsync(() => _rig.Segments().Count == 2);
        await _rig.CrashAsync();
        await _rig.AppendAsync(topic, "acknowledged");

        await RestoreAsync();

        (await _rig.ReadAllAsync(topic)).ShouldBe(["0:logged", "1:acknowledged"]);
    }

    [Theory]
    [InlineData(Durability.Object)]
    [InlineData(Durability.Local)]
    public async Task A_mirror_that_was_promoted_after_the_copy_does_not_join_two_histories(Durability durability)
    {
        Regions.ScriptedSource source = new();
        _rig.NextLinks = new() { ["east"] = source };
        await _rig.RestartAsync();
        source.Show(0, 1, At(0, "shared"));
        await _rig.Broker.Mirrors.CreateAsync(new("east") { Topic = "t", Durability = durability }, Ct);
        TopicDescription topic = _rig.Broker.Topics.Find("t")!;
        await Eventually.TrueAsync(() => _rig.Status(topic).HighWatermark == 1);
        await DumpAsync();
        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Forced, Ct);
        await Eventually.TrueAsync(() => _rig.Broker.Engine.Led.All.Single().Gate.TakesProducers);
        await _rig.AppendAsync(topic, "local");
        source.Show(0, 3, At(0, "shared"), At(1, "stray"), At(2, "stray"));

        await RestoreAsync();

        await Eventually.TrueAsync(async () => (await _rig.Broker.Mirrors.DescribeAsync("t", Ct)).Mirrors[0] is var mirror
            && (mirror.State is MirroringState.Diverged or MirroringState.Promoted || _rig.Status(topic).HighWatermark == 3));
        (await _rig.ReadAllAsync(topic)).ShouldBe(["0:shared", "1:local"]);

        static byte[] At(long offset, string value)
        {
            byte[] batch = EngineRig.Batch([value]);
            RecordBatchStamp.SetOffset(batch, offset, 0);
            return batch;
        }
    }

    [Fact]
    public async Task The_replay_stops_at_a_gap_and_says_so()
    {
        TopicDescription topic = await CreateAsync("t");
        await _rig.WriteAsync(topic, "a=1");
        await DumpAsync();
        await _rig.WriteAsync(topic, "b=1", "c=1", "d=1");
        await _rig.Stored.DeleteAsync((await _rig.RowsAsync(topic))[2].Key, Ct);

        await RestoreAsync();

        await _rig.WriteAsync(topic, "new=1");
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:b=1 2:new=1");
        _log.All.ShouldContain(l => l.Contains("t/0 stops at a gap: no object has offset 2. Records up to offset 3"));

        // The slice beyond the gap now begins at the end of the log, but it belongs to the abandoned history.
        long epoch = _rig.Status(topic).LeaderEpoch;
        await RestoreAsync();
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:b=1 2:new=1");
        _rig.Status(topic).LeaderEpoch.ShouldBe(epoch + 1_000_000);
    }

    [Fact]
    public async Task A_damaged_slice_is_a_gap()
    {
        TopicDescription topic = await CreateAsync("t");
        await DumpAsync();
        await _rig.WriteAsync(topic, "a=1", "b=1");
        SegmentRow damaged = (await _rig.RowsAsync(topic))[1];
        _rig.Stored[damaged.Key][damaged.Position + damaged.Length - 1] ^= 1;

        await RestoreAsync();

        (await _rig.LogAsync(topic)).ShouldBe("0:a=1");
        _log.All.ShouldContain(l => l.Contains(damaged.Key) && l.Contains("is damaged"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Records_that_were_deleted_since_the_copy_are_no_gap(long logStart)
    {
        TopicDescription topic = await CreateAsync("t");
        await _rig.WriteAsync(topic, "a=1", "b=1");
        await DumpAsync();
        await _rig.WriteAsync(topic, "c=1", "d=1");
        await _rig.Broker.Partitions.DeleteRecordsAsync(new(topic.Id, 0), logStart, Ct);
        await _rig.WriteAsync(topic, "e=1");
        await _rig.Store.PruneAsync(100, Ct);
        await _rig.CollectAsync();

        await RestoreAsync();

        _rig.Status(topic).LogStartOffset.ShouldBe(logStart);
        (await _rig.LogAsync(topic, logStart)).ShouldBe(logStart == 1 ? "1:b=1 2:c=1 3:d=1 4:e=1" : "3:d=1 4:e=1");
    }

    [Fact]
    public async Task A_log_whose_records_have_all_expired_since_the_copy_keeps_its_end_after_a_move()
    {
        TopicDescription topic = await CreateAsync("t");
        await DumpAsync();
        await _rig.WriteAsync(topic, "a=1");
        await _rig.Broker.Partitions.DeleteRecordsAsync(new(topic.Id, 0), 1, Ct);
        await _rig.WriteAsync(topic, "b=1");
        await _rig.Broker.Partitions.DeleteRecordsAsync(new(topic.Id, 0), 2, Ct);
        await _rig.Store.PruneAsync(100, Ct);
        await _rig.ExecuteAsync("UPDATE objects SET changed_at = changed_at - 3 * 86400000 WHERE state = 'live'");
        await _rig.Broker.Reclaimer!.SweepAsync(Guid.Empty, Ct);
        await _rig.CollectAsync();
        SegmentKeys.IsMoved(_rig.Segments().ShouldHaveSingleItem()).ShouldBeTrue();

        await RestoreAsync();

        (_rig.Status(topic).LogStartOffset, _rig.Status(topic).HighWatermark).ShouldBe((2, 2));
    }

    [Fact]
    public async Task A_partition_with_an_unknown_shared_object_gets_only_merged_slices()
    {
        TopicDescription topic = await CreateAsync("t");
        await DumpAsync();
        await _rig.WriteAsync(topic, "a=1", "b=1", "c=1");
        await _rig.MergeAsync();
        await _rig.WriteAsync(topic, "d=1", "e=1");
        string merged = await _rig.LogAsync(topic);
        long mergedEnd = (await _rig.EndsAsync(topic))[0];
        mergedEnd.ShouldBeInRange(2, 3);
        SegmentRow last = (await _rig.RowsAsync(topic))[^1];
        await _rig.Stored.PutAsync(SegmentKeys.Shared(await ClusterAsync(), last.ObjectId), [_rig.Stored[last.Key]], Ct);

        await RestoreAsync();

        (await _rig.LogAsync(topic)).ShouldBe(string.Join(' ', merged.Split(' ')[..(int)mergedEnd]));
        _log.All.ShouldContain(l => l.Contains("gets only merged slices"));
    }

    [Fact]
    public async Task A_batch_that_is_larger_than_a_read_comes_back()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 1, Durability.Object, ("max.message.bytes", "8000000"));
        await DumpAsync();
        await _rig.AppendAsync(topic, new string('x', 5 << 20));

        await RestoreAsync();

        _rig.Status(topic).HighWatermark.ShouldBe(1);
    }

    [Fact]
    public async Task An_interrupted_repair_and_one_with_little_memory_find_all_slices_of_mixed_objects()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 3, Durability.Local);
        await DumpAsync();
        for (int i = 0; i < 2; i++)
        {
            await _rig.FillAsync(topic, 2);
            await Task.WhenAll(Enumerable.Range(0, 3).Select(p => _rig.TierAsync(topic, p)));
        }
        _rig.Segments().ShouldContain(key => key.Contains("/mixed/"));
        await StopAndRestoreAsync();
        BrokerPorts ports = new(
            (IMetadataStore)(object)_rig.Metadata, _rig.Stored, new NoLogDevice(), PacedClock.Instance, new SystemRandomSource(),
            _rig.Metrics, _log);
        Guid cluster = await ClusterAsync();

        _rig.Metadata.LosesReplyOf = nameof(IRepairStore.AdoptAsync);
        await Should.ThrowAsync<MetadataUnavailableException>(() => MetadataRepair.RunAsync(cluster, ports, slicesMax: 1, new(), Ct));
        (await _rig.Store.ListLeasesAsync(Ct)).Sum(l => l.EndOffset).ShouldBeInRange(1, 11);
        await MetadataRepair.RunAsync(cluster, ports, slicesMax: 1, new(), Ct);

        (await _rig.Store.ListLeasesAsync(Ct)).Select(l => l.EndOffset).ShouldBe([4, 4, 4]);
    }

    [Fact]
    public async Task A_repair_that_was_paused_cannot_cut_a_server_that_runs_again()
    {
        await BeginAsync("x", await CreateAsync("t"), "a=1");
        long earlier = await _rig.Store.ReadMilestoneAsync(Ct) - 1;

        await Should.ThrowAsync<BrokerException>(() => _rig.Store.CutAsync(earlier, new NodeLogTails(null, new Dictionary<long, long>(), []), Ct));

        (await _rig.Store.FindTransactionAsync("", "x", Ct)).ShouldNotBeNull();
    }

    [Fact]
    public async Task An_abort_after_a_commit_marker_that_compaction_removed_hides_no_committed_record()
    {
        TopicDescription topic = await _rig.CreateCompactedAsync(("delete.retention.ms", "0"));
        ProducerIdentity producer = await BeginAsync("x", topic, "a=1");
        await DumpAsync();
        await EndAsync("x", producer, topic, commits: true);
        await SendAsync("x", producer, topic, "b=aborted");
        await EndAsync("x", producer, topic, commits: false);
        await _rig.WriteAsync(topic, "c=1");
        await _rig.CompactAsync();
        await _rig.CompactAsync();
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 3:Abort 4:c=1");
        await _rig.CollectAsync();

        await RestoreAsync();

        await _rig.WriteAsync(topic, "d=1");
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 3:Abort 4:c=1 5:d=1");
        (await _rig.Store.ListAbortedAsync(new(topic.Id, 0), 0, 1, Ct)).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_verdict_does_not_commit_the_next_transaction_in_another_partition()
    {
        (TopicDescription first, TopicDescription second) = (await CreateAsync("first"), await CreateAsync("second"));
        ProducerIdentity producer = await BeginAsync("x", first, "a=1");
        await DumpAsync();
        await _rig.ExecuteAsync(DecideCommits);
        await EndAsync("x", producer, first, commits: true);
        await SendAsync("x", producer, second, "b=open");

        await RestoreAsync();

        await _rig.WriteAsync(second, "c=1");
        (await _rig.LogAsync(second)).ShouldBe("0:b=open 1:Abort 2:c=1");
        _log.All.ShouldContain(l => l.Contains($"producer {producer.Id} that begins at offset 0 of second/0"));
    }

    [Theory]
    [InlineData(Durability.Object, false, false)]
    [InlineData(Durability.Object, true, false)]
    [InlineData(Durability.Local, false, false)]
    [InlineData(Durability.Local, true, false)]
    [InlineData(Durability.Local, true, true)]
    public async Task A_verdict_does_not_commit_the_next_transaction_of_a_forgotten_producer(Durability durability, bool copyHasMarker, bool bumps)
    {
        TopicDescription topic = await CreateForgetfulAsync(durability);
        ProducerIdentity producer = await BeginAsync("x", topic, "a=1");
        await _rig.ExecuteAsync("CREATE TABLE decided AS SELECT * FROM transactional_ids");
        await (copyHasMarker ? Task.CompletedTask : DumpAsync());
        await _rig.Broker.Transactions.EndAsync("x", producer, true, bumps, Ct);
        await Eventually.TrueAsync(() => _rig.Status(topic).FirstOpenOffset is null);
        await _rig.TierAsync(topic);
        if (copyHasMarker)
        {
            // Otherwise the restarted coordinator would repeat the marker.
            await _rig.ExecuteAsync($"UPDATE transactional_ids SET state = {(int)TransactionState.CompleteCommit}");
            await DumpAsync();
        }
        await _rig.ExecuteAsync(
            "DELETE FROM saved_transactional_ids", "INSERT INTO saved_transactional_ids SELECT * FROM decided", DecideCommits);
        await DisplaceProducerAsync(topic);
        if (bumps)
        {
            producer = producer with { Epoch = (short)(producer.Epoch + 1) };
            _sequences.Clear();
        }
        await SendAsync("x", producer, topic, "b=open");

        await RestoreAsync();

        await _rig.WriteAsync(topic, "c=1");
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:Commit 2:other=1 3:b=open 4:Abort 5:c=1");
    }

    [Fact]
    public async Task A_verdict_commits_its_own_transaction_although_the_producer_was_forgotten_before_it()
    {
        TopicDescription topic = await CreateForgetfulAsync(Durability.Object);
        ProducerIdentity producer = await BeginAsync("x", topic, "a=1");
        await EndAsync("x", producer, topic, commits: true);
        await DisplaceProducerAsync(topic);
        await SendAsync("x", producer, topic, "b=decided");
        await DumpAsync();
        await _rig.ExecuteAsync(DecideCommits);

        await RestoreAsync();

        await _rig.WriteAsync(topic, "c=1");
        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:Commit 2:other=1 3:b=decided 4:Commit 5:c=1");
    }

    [Fact]
    public async Task A_verdict_does_not_commit_an_earlier_transaction_whose_marker_was_in_a_lost_node_log()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 1, Durability.Local);
        await BeginAsync("x", topic, "a=aborted");
        await _rig.TierAsync(topic);
        await DumpAsync();
        await _rig.ExecuteAsync($"{DecideCommits}, number = number + 1", $"UPDATE saved_partition_leases SET node_log = '{Guid.NewGuid():D}'");

        await RestoreAsync();

        await _rig.WriteAsync(topic, "b=1");
        (await _rig.LogAsync(topic)).ShouldBe("0:a=aborted 1:Abort 2:b=1");
    }

    [Fact]
    [Full]
    public async Task Appends_wait_until_the_metadata_knows_that_the_cut_is_over()
    {
        TopicDescription topic = await CreateAsync("t");
        await BeginAsync("x", topic, "a=open");
        await DumpAsync();
        TaskCompletionSource refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _rig.Metadata.OnCall = call =>
        {
            if (call == nameof(IRepairStore.FinishCutAsync))
            {
                refused.TrySetResult();
                throw new MetadataUnavailableException("says the test");
            }
        };
        await RestoreAsync();
        await refused.Task;

        Task<AppendResult> append = _rig.Append(topic, CompactionRig.Batch("b=1"));
        _rig.Status(topic).LogEndOffset.ShouldBe(2);
        _rig.Metadata.OnCall = null;

        // These threads append before, during and after the end of the cut.
        long[] counts = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Run(
            async () =>
            {
                List<Task<AppendResult>> appends = [];
                for (; appends.Count == 0 || !appends[0].IsCompleted; await Task.WhenAny(appends[0], RealTime.PassAsync(5, Ct)))
                {
                    appends.Add(_rig.Append(topic, CompactionRig.Batch("c=1")));
                }
                (await Task.WhenAll(appends)).Select(r => r.BaseOffset).ShouldBeInOrder();
                return (long)appends.Count;
            },
            Ct)));

        (await append).BaseOffset.ShouldBe(2);
        _rig.Status(topic).HighWatermark.ShouldBe(3 + counts.Sum());
        (await _rig.Store.ListLeasesAsync(Ct)).ShouldAllBe(l => l.Verdicts == null);
    }

    [Fact]
    public async Task The_node_log_continues_the_replay_and_its_transactions_end()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 1, Durability.Local);
        await _rig.WriteAsync(topic, "a=1", "b=1");
        await CommitOffsetAsync(topic, 2);
        await DumpAsync();
        await _rig.WriteAsync(await _rig.CreateTopicAsync("later", 1, Durability.Local), "lost=1");
        await BeginAsync("x", topic, "c=open");

        await RestoreAsync();
        await _rig.WriteAsync(topic, "d=1");
        await _rig.RestartAsync();

        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:b=1 2:c=open 3:Abort 4:d=1");
        (await _rig.Store.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(2);
        _log.All.ShouldContain(l => l.Contains("their partition was created after the copy"));
    }

    [Fact]
    public async Task A_tail_beyond_a_gap_is_dropped_and_the_group_reads_the_new_records()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 1, Durability.Local);
        await _rig.WriteAsync(topic, "a=1");
        await _rig.TierAsync(topic);
        await _rig.WriteAsync(topic, "b=1");
        await CommitOffsetAsync(topic, 2);
        await DumpAsync();
        await _rig.TierAsync(topic);
        await _rig.WriteAsync(topic, "c=1");
        await _rig.RestartAsync();
        await _rig.Stored.DeleteAsync((await _rig.RowsAsync(topic))[1].Key, Ct);

        await RestoreAsync();
        await _rig.WriteAsync(topic, "new=1");
        await _rig.RestartAsync();

        (await _rig.LogAsync(topic)).ShouldBe("0:a=1 1:new=1");
        (await _rig.Store.FetchOffsetsAsync("g", Ct)).ShouldHaveSingleItem().Offset.ShouldBe(1);
    }

    [Fact]
    public async Task A_partition_whose_tail_was_in_another_node_log_continues_from_its_objects()
    {
        TopicDescription topic = await _rig.CreateTopicAsync("t", 1, Durability.Local);
        await DumpAsync();
        await _rig.WriteAsync(topic, "a=1");
        await _rig.TierAsync(topic);
        await _rig.ExecuteAsync($"UPDATE saved_partition_leases SET node_log = '{Guid.NewGuid():D}'");

        await RestoreAsync();

        (await _rig.LogAsync(topic)).ShouldBe("0:a=1");
        _log.All.ShouldContain(l => l.Contains("in another node log"));
    }

    private Task<TopicDescription> CreateAsync(string name) => _rig.CreateTopicAsync(name, 1, Durability.Object);

    // Its partition remembers one producer.
    private async Task<TopicDescription> CreateForgetfulAsync(Durability durability)
    {
        _rig.NextOptions = _rig.NextOptions with { Tail = _rig.NextOptions.Tail with { ProducersPerPartitionMax = 1 } };
        await _rig.RestartAsync();
        return await _rig.CreateTopicAsync("t", 1, durability);
    }

    private async Task DisplaceProducerAsync(TopicDescription topic)
    {
        RecordBatchOptions other = new() { ProducerId = 777_777, ProducerEpoch = 0, BaseSequence = 0 };
        AppendResult result = await _rig.Append(topic, CompactionRig.Batch("other=1", other));
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
    }

    private async Task<Guid> ClusterAsync() => (await _rig.Store.GetOrCreateClusterAsync(Guid.Empty, Ct)).ClusterId;

    // The restart stores a later milestone.
    private async Task DumpAsync()
    {
        await _rig.ExecuteAsync([.. MetadataTable.All.Select(t => $"CREATE TABLE saved_{t.Name} AS SELECT * FROM {t.Name}")]);
        await _rig.RestartAsync();
    }

    private async Task StopAndRestoreAsync()
    {
        await _rig.Broker.StopAsync(Ct);
        await _rig.ExecuteAsync(
            [.. MetadataTable.All.SelectMany(t => new[] { $"DELETE FROM {t.Name}", $"INSERT INTO {t.Name} SELECT * FROM saved_{t.Name}" })]);
    }

    private async Task RestoreAsync()
    {
        await StopAndRestoreAsync();
        await _rig.RestartAsync();
    }

    private Task<IReadOnlyList<BrokerErrorCode>> CommitOffsetAsync(TopicDescription topic, long offset) =>
        _rig.Broker.Groups.CommitOffsetsAsync("g", null, [new OffsetCommit(new(topic.Id, 0), offset)], Ct);

    private async Task<ProducerIdentity> BeginAsync(string id, TopicDescription topic, string record)
    {
        ProducerIdentity producer = await _rig.Broker.Transactions.InitAsync(id, TimeSpan.FromMinutes(5), null, Ct);
        await SendAsync(id, producer, topic, record);
        return producer;
    }

    private async Task SendAsync(string id, ProducerIdentity producer, TopicDescription topic, string record)
    {
        TopicPartition partition = new(topic.Id, 0);
        await _rig.Broker.Transactions.AddPartitionsAsync(id, producer, [partition], Ct);
        int sequence = _sequences[(producer.Id, topic.Id)] = _sequences.GetValueOrDefault((producer.Id, topic.Id), -1) + 1;
        byte[] batch = CompactionRig.Batch(
            record,
            new RecordBatchOptions { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = sequence, IsTransactional = true });
        AppendResult result = await _rig.Broker.AppendBatch(partition, batch, Acks.All, new TransactionClaim(id, false));
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
    }

    private async Task EndAsync(string id, ProducerIdentity producer, TopicDescription topic, bool commits)
    {
        await _rig.Broker.Transactions.EndAsync(id, producer, commits, bumpsEpoch: false, Ct);
        await Eventually.TrueAsync(async () => await _rig.Store.ReadStableOffsetAsync(new(topic.Id, 0), Ct) == _rig.Status(topic).LogEndOffset);
    }
}
