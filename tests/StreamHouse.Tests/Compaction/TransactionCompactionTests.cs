using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>Compaction of a partition with transactions.</summary>
public sealed class TransactionCompactionTests : IAsyncLifetime
{
    private const string Id = "tx";

    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;
    private ProducerIdentity _producer;
    private int _sequence;

    private TopicPartition Partition => new(_topic.Id, 0);

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(ByHand);
        _topic = await _rig.CreateCompactedAsync();
        _producer = await _rig.Broker.Transactions.InitAsync(Id, TimeSpan.FromMinutes(5), null, default);
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Aborted_records_vanish_and_replace_nothing()
    {
        await SendAsync("a=1 b=1 c=1");
        await EndAsync(commits: true);
        await SendAsync("a=aborted b d=aborted");
        await _rig.WriteAsync(_topic, "e=1");
        await SendAsync("e=aborted");
        await EndAsync(commits: false);
        await SendAsync("c=2");
        await EndAsync(commits: true);

        await _rig.CompactAsync();

        (await _rig.LogAsync(_topic)).ShouldBe("0:a=1 1:b=1 3:Commit 7:e=1 9:Abort 10:c=2 11:Commit");
    }

    [Fact]
    public async Task Spilled_keys_follow_the_same_rules()
    {
        _rig.NextOptions = ByHand with { Compaction = AtOnce with { KeyMapBytesMax = 4 << 10 } };
        await _rig.RestartAsync();
        await SendAsync(Records("old"));
        await EndAsync(commits: true);
        await SendAsync(Records("new"));
        await EndAsync(commits: true);
        await SendAsync(Records("aborted"));
        await EndAsync(commits: false);
        await SendAsync("0=open");
        await _rig.WriteAsync(_topic, "1=later");

        await _rig.CompactAsync();

        string kept = string.Join(' ', Enumerable.Range(0, 100).Select(i => $"{101 + i}:{i}=new"));
        (await _rig.LogAsync(_topic)).ShouldBe($"100:Commit {kept} 201:Commit 302:Abort 303:0=open 304:1=later");
        _rig.Scratch.Creations.ShouldBe(1);

        static string Records(string value) => string.Join(' ', Enumerable.Range(0, 100).Select(i => $"{i}={value}"));
    }

    [Theory]
    [InlineData(true, "2:a=open 4:b=2 5:Commit")]
    [InlineData(false, "1:a=2 4:b=2 5:Abort")]
    public async Task An_open_transaction_and_all_records_after_it_are_left_alone(bool commits, string inTheEnd)
    {
        await _rig.WriteAsync(_topic, "a=1 a=2");
        await SendAsync("a=open");
        await _rig.WriteAsync(_topic, "b=1 b=2");

        await _rig.CompactAsync();
        (await _rig.LogAsync(_topic)).ShouldBe("1:a=2 2:a=open 3:b=1 4:b=2");

        await _rig.RestartAsync();
        await EndAsync(commits);
        await _rig.CompactAsync();
        (await _rig.LogAsync(_topic)).ShouldBe(inTheEnd);
    }

    [Fact]
    public async Task Commit_markers_expire_but_readers_get_the_marker_of_each_aborted_transaction()
    {
        await _rig.ConfigureAsync(_topic, "delete.retention.ms", "0");
        foreach ((string batch, bool commits) in new[] { ("a=1", true), ("b=aborted", false), ("c=1", true), ("c=2", true) })
        {
            await SendAsync(batch);
            await EndAsync(commits);
        }

        await _rig.CompactAsync();
        await _rig.CompactAsync();

        (await _rig.LogAsync(_topic)).ShouldBe("0:a=1 3:Abort 6:c=2 7:Commit");
        using FetchResult read = await _rig.Broker.Partitions.FetchAsync(
            new FetchRequest([new(Partition, 0, 1 << 20)], 1, 1 << 20, TimeSpan.Zero) { Isolation = IsolationLevel.ReadCommitted }, default);
        read.Partitions[0].Aborted.ShouldBe([new AbortedTransaction(_producer.Id, 2, 3)]);
    }

    private async Task SendAsync(string records)
    {
        await _rig.Broker.Transactions.AddPartitionsAsync(Id, _producer, [Partition], default);
        byte[] batch = Batch(records, new RecordBatchOptions
        {
            ProducerId = _producer.Id, ProducerEpoch = _producer.Epoch, BaseSequence = _sequence, IsTransactional = true,
        });
        AppendResult result = await _rig.Broker.AppendBatch(Partition, batch, Acks.All, new TransactionClaim(Id, false));
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        _sequence += result.RecordCount;
    }

    private async Task EndAsync(bool commits)
    {
        await _rig.Broker.Transactions.EndAsync(Id, _producer, commits, bumpsEpoch: false, default);
        await Eventually.TrueAsync(async () => await _rig.Store.ReadStableOffsetAsync(Partition, default) == _rig.Status(_topic).HighWatermark);
    }
}
