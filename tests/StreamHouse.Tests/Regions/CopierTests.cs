using System.Buffers;
using System.Text;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Producers;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Regions;

public sealed class CopierTests : IAsyncLifetime
{
    private readonly ScriptedSource _source = new();
    private readonly JumpingClock _clock = new();
    private EngineRig _rig = null!;

    private TopicDescription Topic => _rig.Broker.Topics.Find("t")!;

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(
            EngineRig.Options with { Regions = new() { SyncInterval = TimeSpan.FromMilliseconds(50), StandstillTime = TimeSpan.Zero } }, _clock);
        _rig.NextLinks = new Dictionary<string, IRemoteLog> { ["east"] = _source };
        await _rig.RestartAsync();
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Theory]
    [InlineData(Durability.Local)]
    [InlineData(Durability.Object)]
    public async Task Gaps_of_more_than_32_bits_keep_their_offsets_in_memory_after_a_crash_and_in_objects(Durability durability)
    {
        const long Far = 10_000_000_000;
        _source.Show(0, Far + 1, At(0, "a"), At(5, "b"), At(Far, "c"));
        await CreateAsync(durability, Far + 1);
        string[] expected = ["0:a", "5:b", $"{Far}:c"];

        (await ReadAsync()).ShouldBe(expected);
        await _rig.CrashAsync();
        (await ReadAsync()).ShouldBe(expected);
        await _rig.TierAsync(Topic);
        await _rig.RestartAsync();
        (await ReadAsync()).ShouldBe(expected);
    }

    [Fact]
    public async Task Empty_batch_may_overlap_the_batches_before_it_but_records_may_not()
    {
        byte[] gap = new byte[RecordBatchLayout.Records];
        RecordBatchRewriter.WriteEmpty(gap, 0, 3, leaderEpoch: 0);
        _source.Show(0, 6, At(0, "a", "b"), gap, At(3, "c", "d"), At(4, "x", "y"));
        await CreateAsync(Durability.Local, 5);

        (await ReadAsync()).ShouldBe(["0:a", "1:b", "3:c", "4:d"]);
        (await StoppedAsync(MirroringState.Failed)).ShouldContain("4 to 5 after offset 4");
    }

    [Fact]
    public async Task Empty_mirror_begins_at_a_log_start_inside_a_batch()
    {
        _source.Show(5_000_000_001, 5_000_000_003, At(5_000_000_000, "gone", "a", "b"));
        await CreateAsync(Durability.Local, 5_000_000_003);

        await Eventually.TrueAsync(() => _rig.Status(Topic).LogStartOffset == 5_000_000_001);
        (await ReadAsync()).ShouldBe(["5000000001:a", "5000000002:b"]);
    }

    [Fact]
    public async Task Readers_reach_the_end_after_an_aborted_batch_whose_marker_is_still_hidden()
    {
        _source.Aborted = [new RemoteAbort(7, 2)];
        _source.Show(0, 9, Transactional(0, 7, "kept"), Marker(1, 7), Transactional(2, 7, "aborted"), Transactional(3, 7, "aborted"));
        await CreateAsync(Durability.Local, 4);
        await _rig.CrashAsync();

        (await ReadAsync()).ShouldBe(["0:kept"]);
        (_rig.Status(Topic).LastStableOffset, (await _rig.Broker.Partitions.ListProducersAsync(new(Topic.Id, 0), Ct)).Count).ShouldBe((4, 0));
        await Eventually.TrueAsync(async () => (await StatusAsync()).LagOffsets == 5);
    }

    [Theory]
    [InlineData(RecordBatchLayout.Records + 3, "corrupt")]
    [InlineData(RecordBatchLayout.Magic, "before Kafka 0.11")]
    [InlineData(1, "offsets jump")]
    public async Task Bad_batch_stops_the_partition_after_the_sound_ones_until_a_resume(int position, string reason)
    {
        byte[] bad = At(1, "b");
        bad[position] ^= 3;
        _source.Show(0, 2, At(0, "a"), bad);
        await CreateAsync(Durability.Local, 1);

        (await StoppedAsync(MirroringState.Failed)).ShouldContain(reason);
        _source.Show(0, 2, At(0, "a"), At(1, "b"));
        await _rig.Broker.Mirrors.ResumeAsync("t", Ct);
        await Eventually.TrueAsync(() => _rig.Status(Topic).HighWatermark == 2);
    }

    [Theory]
    [InlineData(5, 6, MirroringState.Behind, "deleted the offsets 2 to 4")]
    [InlineData(0, 1, MirroringState.Diverged, "ends at offset 1, but the mirror at 2")]
    public async Task Mirror_outside_its_source_stays_stopped_after_a_restart_and_can_only_be_forced(
        long start, long end, MirroringState state, string reason)
    {
        _source.Show(0, 2, At(0, "a", "b"));
        await CreateAsync(Durability.Local, 2);
        _source.Show(start, end);
        (await StoppedAsync(state)).ShouldContain(reason);
        await Eventually.TrueAsync(async () => (await _rig.Store.ReadLinkProgressAsync(null, Ct)).Reports.Any(r => r.State == state));
        await _rig.RestartAsync(() => Task.Run(() => _source.Show(0, 3, At(2, "other"))));

        await _rig.Broker.Mirrors.ResumeAsync("t", Ct);
        (await Should.ThrowAsync<BrokerException>(() => _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Planned, Ct))).Message.ShouldContain(reason);
        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Forced, Ct);
        await Eventually.TrueAsync(() => _rig.Broker.Engine.Led.All.Single().Gate.TakesProducers);
        (await _rig.AppendAsync(Topic, "local")).ShouldBe(2);
    }

    [Theory]
    [InlineData("other record", MirroringState.Diverged)]
    [InlineData("marker", MirroringState.Diverged)]
    [InlineData("rewritten batch", MirroringState.Copying)]
    [InlineData("compacted", MirroringState.Copying)]
    [InlineData("expired", MirroringState.Copying)]
    public async Task Last_record_tells_a_copy_of_the_source_from_its_cleanup(string change, MirroringState state)
    {
        _source.Show(0, 3, At(0, "a", "b"), Marker(2, 7));
        await CreateAsync(Durability.Object, 3);
        byte[] rewritten = EngineRig.Batch(["b"], timestamp: 1001);
        RecordBatchStamp.SetOffset(rewritten, 1, 0);
        byte[][] now = change switch
        {
            "other record" => [At(0, "a", "x")],
            "marker" => [At(0, "a"), Marker(1, 7)],
            "rewritten batch" => [rewritten],
            _ => [],
        };
        await _rig.RestartAsync(() => Task.Run(() => _source.Show(change == "expired" ? 3 : 0, 4, [.. now, Marker(2, 7), At(3, "c")])));

        await Eventually.TrueAsync(async () => (await StatusAsync()).State == MirroringState.Diverged || _rig.Status(Topic).HighWatermark == 4);
        (_rig.Status(Topic).LogEndOffset, (await StatusAsync()).Problem?.Contains("another record at offset 1") ?? false)
            .ShouldBe(state == MirroringState.Diverged ? (3, true) : (4, false));
    }

    [Theory]
    [InlineData("aborted", MirroringState.Copying)]
    [InlineData("removed", MirroringState.Copying)]
    [InlineData("committed", MirroringState.Diverged)]
    [InlineData("aborted", MirroringState.Copying, false)]
    [InlineData("committed", MirroringState.Diverged, false)]
    public async Task Source_must_have_no_committed_record_in_the_gap_after_the_last_one(string last, MirroringState state, bool hasRecord = true)
    {
        byte[][] log = [hasRecord ? At(0, "a") : Abort(0), Transactional(1, 7, "x"), Abort(2), Transactional(3, 7, "y"), Abort(4)];
        _source.Aborted = [new(7, 1), new(7, 3)];
        _source.Show(0, 5, log);
        await CreateAsync(Durability.Local, 5);
        await _rig.RestartAsync(() => Task.Run(() =>
        {
            _source.Aborted = last == "aborted" ? _source.Aborted : [new(7, 1)];
            byte[][] now = last switch { "aborted" => log, "removed" => log[..3], _ => [.. log[..4], Marker(4, 7)] };
            _source.Show(0, 6, [.. now, At(5, "b")]);
        }));

        await Eventually.TrueAsync(async () => (await StatusAsync()).State == MirroringState.Diverged || _rig.Status(Topic).HighWatermark == 6);
        _rig.Status(Topic).LogEndOffset.ShouldBe(state == MirroringState.Diverged ? 5 : 6);

        static byte[] Abort(long offset) => Marker(offset, 7, ControlRecordType.Abort);
    }

    [Theory]
    [InlineData("86400000", "1", MirroringState.Behind, 1)]
    [InlineData("1", "86400000", MirroringState.Copying, 6)]
    public async Task Gap_after_a_pause_is_judged_by_the_present_settings_of_the_source(string before, string after, MirroringState state, long end)
    {
        // Settings do not follow within this test.
        _rig.NextOptions = EngineRig.Options with { Regions = new() { SyncInterval = TimeSpan.FromMinutes(10) } };
        await _rig.RestartAsync();
        _source.Settings = new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["delete.retention.ms"] = before };
        _source.Show(0, 1, At(0, "a"));
        await CreateAsync(Durability.Local, 1);
        await _rig.Broker.Mirrors.PauseAsync("t", Ct);
        await _rig.RestartAsync(() =>
        {
            _clock.Shift(TimeSpan.FromMilliseconds(20));
            return Task.CompletedTask;
        });

        _source.Settings = new Dictionary<string, string>(_source.Settings) { ["delete.retention.ms"] = after };
        _source.Show(0, 6, At(0, "a"), At(5, "b"));
        await _rig.Broker.Mirrors.ResumeAsync("t", Ct);

        // Until the new copier exists, the status is the report from before the restart, which says that it copies.
        await Eventually.TrueAsync(async () => await StatusAsync() is { State: MirroringState.Behind } or { Partitions: [{ Offset: 6 }] });
        ((await StatusAsync()).State, _rig.Status(Topic).LogEndOffset).ShouldBe((state, end));
    }

    [Fact]
    public async Task Promoted_mirror_tells_its_offsets_for_a_failback_after_its_link_was_removed()
    {
        _source.Show(0, 1, At(0, "a"));
        await CreateAsync(Durability.Local, 1);
        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Forced, Ct);
        await Eventually.TrueAsync(() => _rig.Broker.Engine.Led.All.Single().Gate.TakesProducers);
        _rig.NextLinks = [];
        await _rig.RestartAsync();

        (await _rig.Broker.Mirrors.ReadFactsAsync(Topic, isForLink: true, Ct)).GetValueOrDefault(LinkFacts.PromotedOffsets).ShouldBe("0:1:0");
    }

    [Fact]
    public async Task Producer_with_the_id_of_copied_markers_opens_no_transaction_without_a_coordinator()
    {
        TopicDescription topic = await _rig.CreateTopicAsync();

        (await _rig.Append(topic, Transactional(0, ProducerIds.OfCopiedMarkers, "x"))).Error.ShouldNotBe(BrokerErrorCode.None);

        await _rig.AppendAsync(topic, "a");
        _rig.Status(topic).LastStableOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Mirror_takes_no_record_marker_partition_or_trim_also_without_its_link()
    {
        _source.Show(0, 1, At(0, "a"));
        await CreateAsync(Durability.Local, 1);
        _rig.NextLinks = new Dictionary<string, IRemoteLog>();
        await _rig.RestartAsync();

        (await _rig.Append(Topic, EngineRig.Batch(["x"]))).Error.ShouldBe(BrokerErrorCode.TopicReadOnly);
        await _rig.Broker.Partitions.WriteMarkerAsync(new(Topic.Id, 0), new TransactionMarker(7, 0, false, 1), Ct);
        (await Should.ThrowAsync<BrokerException>(() => _rig.Broker.TopicAdmin.AddPartitionsAsync(Topic.Id, 2, Ct))).Code.ShouldBe(
            BrokerErrorCode.TopicReadOnly);
        (await Should.ThrowAsync<BrokerException>(() => _rig.Broker.Partitions.DeleteRecordsAsync(new(Topic.Id, 0), 1, Ct))).Code
            .ShouldBe(BrokerErrorCode.TopicReadOnly);
        (await StoppedAsync(MirroringState.Waiting)).ShouldContain("Links:east:Address");
        (_rig.Status(Topic).LogEndOffset, Topic.Partitions).ShouldBe((1, 1));
    }

    [Fact]
    public async Task Planned_promotion_with_equal_ends_waits_for_the_check_of_the_history()
    {
        _source.Show(0, 1, At(0, "a"));
        await CreateAsync(Durability.Local, 1);
        _source.RefusesConnections = true;
        await _rig.RestartAsync();

        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Planned, Ct);

        await Eventually.TrueAsync(async () => (await StatusAsync()).Problem?.Contains("not compared its history") == true);
        _source.RefusesConnections = false;
        await Eventually.TrueAsync(async () => (await StatusAsync()).State == MirroringState.Promoted);
    }

    [Fact]
    public async Task Mirror_that_still_has_to_remove_a_seal_cannot_be_deleted()
    {
        await CreateAsync(Durability.Local, 0);
        await Eventually.TrueAsync(async () => await _rig.Store.TryChangeMirrorAsync(
            (await _rig.Store.ReadLinksAsync(Ct)).Mirrors[0] with { Phase = MirrorPhase.Unsealing }, [], Ct));

        (await Should.ThrowAsync<BrokerException>(() => _rig.Broker.Mirrors.DeleteAsync("t", Ct))).Message.ShouldContain("remove the seal");
    }

    [Fact]
    public async Task Sealed_topic_acknowledges_the_retry_of_a_stored_batch_and_opens_again()
    {
        TopicDescription topic = await _rig.CreateTopicAsync();
        byte[] batch = EngineRig.Batch(["a"], producer: 3, sequence: 0);
        await _rig.Append(topic, batch);
        await _rig.Broker.TopicAdmin.SetConfigAsync(topic.Id, topic.Config.With(TopicConfig.SealedName, "true"), Ct);
        await Eventually.TrueAsync(async () => (await _rig.Broker.Mirrors.ReadFactsAsync(Topic, isForLink: true, Ct))[LinkFacts.FinalOffsets] == "0:1");
        await _rig.RestartAsync();

        (await _rig.Append(topic, batch)).BaseOffset.ShouldBe(0);
        (await _rig.Append(topic, EngineRig.Batch(["b"], producer: 3, sequence: 1))).Error.ShouldBe(BrokerErrorCode.TopicReadOnly);
        await _rig.Broker.TopicAdmin.SetConfigAsync(topic.Id, topic.Config, Ct);
        await Eventually.TrueAsync(async () => (await _rig.Append(topic, EngineRig.Batch(["b"], producer: 3, sequence: 1))) is var result
            && (result.BaseOffset == 1 || (result.Error.IsRetriable() ? false : throw new InvalidOperationException(result.Message))));
    }

    private static byte[] At(long offset, params string[] values)
    {
        byte[] batch = EngineRig.Batch(values, producer: 5, sequence: 0);
        RecordBatchStamp.SetOffset(batch, offset, 0);
        return batch;
    }

    private static byte[] Transactional(long offset, long producer, string value) => TestBatch.Transactional(value, producer, offset: offset);

    private static byte[] Marker(long offset, long producer, ControlRecordType type = ControlRecordType.Commit)
    {
        ArrayBufferWriter<byte> bytes = new();
        new ControlRecord(type, 0).WriteBatch(bytes, 1000, producer, 0);
        byte[] marker = bytes.WrittenSpan.ToArray();
        RecordBatchStamp.SetBaseOffset(marker, offset);
        return marker;
    }

    private async Task CreateAsync(Durability durability, long end)
    {
        await _rig.Broker.Mirrors.CreateAsync(new MirrorRequest("east") { Topic = "t", Durability = durability }, Ct);
        await Eventually.TrueAsync(() => _rig.Status(Topic).HighWatermark == end);
    }

    private async Task<MirrorInfo> StatusAsync() => (await _rig.Broker.Mirrors.DescribeAsync("t", Ct)).Mirrors[0];

    private async Task<string> StoppedAsync(MirroringState state)
    {
        await Eventually.TrueAsync(async () => (await StatusAsync()).State == state);
        return (await StatusAsync()).Problem!;
    }

    // Each fetch returns one batch. It must have a record or a marker, because some clients make no progress otherwise.
    private async Task<List<string>> ReadAsync()
    {
        List<string> read = [];
        for (long next = _rig.Status(Topic).LogStartOffset; next < _rig.Status(Topic).HighWatermark;)
        {
            using FetchResult result = await _rig.Broker.Partitions.FetchAsync(new([new(new(Topic.Id, 0), next, 1)], 1, 1, TimeSpan.Zero), Ct);
            RecordBatchView batch = new(result.Partitions[0].Slices.SelectMany(slice => slice.Span.ToArray()).ToArray());
            (batch.RecordCount > 0, batch.Crc, batch.IsControl || !batch.HasProducerId).ShouldBe((true, batch.ComputeCrc(), true));
            for (RecordReader records = new(batch, batch.Payload); !batch.IsControl && records.MoveNext();)
            {
                read.AddRange(
                    records.Current.Offset < next ? [] : [$"{records.Current.Offset}:{Encoding.UTF8.GetString(records.Current.Value.Span)}"]);
            }
            next = batch.NextOffset;
        }
        return read;
    }
}
