using System.Text;
using StreamHouse.Broker;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Splits;

/// <summary>An engine whose splits end at once, or never, and its topic "t".</summary>
public abstract class SplitRig : IAsyncLifetime
{
    protected static readonly SplitOptions Quick = new() { QuietTime = TimeSpan.FromMilliseconds(10), FirstCommitWait = TimeSpan.FromHours(1) };
    protected static readonly SplitOptions Endless = Quick with { QuietTime = TimeSpan.FromMinutes(5), AcceptTimeMax = TimeSpan.FromMinutes(5) };

    private protected EngineRig Rig { get; private set; } = null!;

    protected LocalBroker Broker => Rig.Broker;

    protected TopicDescription Topic => Broker.Topics.Find("t")!;

    public async ValueTask InitializeAsync() => Rig = await EngineRig.StartAsync(OptionsOf(Quick));

    public async ValueTask DisposeAsync()
    {
        await Rig.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    protected static BrokerOptions OptionsOf(SplitOptions splits) => EngineRig.Options with
    {
        Splits = splits,
        Groups = new() { InitialRebalanceDelay = TimeSpan.Zero },
        Regions = new() { SyncInterval = TimeSpan.FromMilliseconds(50) },
    };

    /// <summary>The keys that a hash places in a partition.</summary>
    protected static IEnumerable<string> KeysOf(int partition, int partitions, KeyHash hash = KeyHash.Murmur2) =>
        Enumerable.Range(0, 1000).Select(n => $"key{n}").Where(
            key => KeyPartitioner.PartitionOf(Encoding.UTF8.GetBytes(key), partitions, hash) == partition);

    protected static string KeyOf(int partition, int partitions) => KeysOf(partition, partitions).First();

    protected Task RestartAsync(SplitOptions splits)
    {
        Rig.NextOptions = OptionsOf(splits);
        return Rig.RestartAsync();
    }

    protected Task<AppendResult> AppendAsync(int partition, params string?[] keys) => AppendAsync(partition, new RecordBatchOptions(), keys);

    protected Task<AppendResult> AppendAsync(int partition, RecordBatchOptions options, params string?[] keys) =>
        Rig.Append(Topic, TestBatch.Of(keys.Select(key => new TestRecord(new byte[200], key)), options), partition);

    protected async Task SplitAsync(KeyHash hash = KeyHash.Murmur2)
    {
        await Broker.Splits.SplitAsync(Topic.Id, hash, dryRun: false, Ct);
        await UntilOpenAsync();
    }

    protected Task UntilOpenAsync() => Eventually.TrueAsync(() => Topic.Splits is { IsSplitting: false });
}
