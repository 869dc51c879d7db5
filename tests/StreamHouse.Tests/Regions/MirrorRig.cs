using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using GroupOffset = StreamHouse.Contracts.Groups.GroupOffset;

namespace StreamHouse.Tests.Regions;

/// <summary>An engine with the link "east" to a scripted source. The source begins with ten records that are decades old.</summary>
public abstract class MirrorRig : IAsyncLifetime
{
    private protected ScriptedSource Source { get; } = new();

    private protected JumpingClock Clock { get; } = new();

    private protected EngineRig Rig { get; private set; } = null!;

    private protected IMirrors Mirrors => Rig.Broker.Mirrors;

    private protected TopicDescription Topic => Rig.Broker.Topics.Find("t")!;

    public async ValueTask InitializeAsync()
    {
        Rig = await EngineRig.StartAsync(
            EngineRig.Options with { Regions = new() { SyncInterval = TimeSpan.FromMilliseconds(30), StandstillTime = TimeSpan.Zero } }, Clock);
        Rig.NextLinks = new Dictionary<string, IRemoteLog> { ["east"] = Source };
        Rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)Rig.Store).Executor.ReadAsync(work, ct), null, TimeProvider.System);
        await Rig.RestartAsync();
        Set(("retention.ms", "-1"));
        Show(0, 10);
    }

    public async ValueTask DisposeAsync()
    {
        await Rig.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private protected static byte[] At(long offset, string value = "v")
    {
        byte[] batch = EngineRig.Batch([value]);
        RecordBatchStamp.SetOffset(batch, offset, 0);
        return batch;
    }

    private protected void Show(int start, int end, string value = "v") =>
        Source.Show(start, end, [.. Enumerable.Range(start, end - start).Select(offset => At(offset, value))]);

    private protected void Set(params (string Name, string Value)[] settings) => Source.Settings = settings.ToDictionary();

    private protected async Task CreateAsync(string topic = "t")
    {
        await Mirrors.CreateAsync(new MirrorRequest("east") { Topic = topic }, Ct);
        await UntilAsync(m => m is { State: MirroringState.Copying, Partitions: [{ Offset: > 0 }] }, topic);
    }

    private protected Task<MirrorInfo> UntilAsync(Func<MirrorInfo, bool> condition, string topic = "t") =>
        Eventually.ValueAsync(async () => (await Mirrors.DescribeAsync(topic, Ct)).Mirrors[0], condition, $"a state of {topic}");

    private protected Task<MirrorInfo> UntilProblemAsync(string part, string topic = "t") =>
        UntilAsync(m => m.Problem?.Contains(part, StringComparison.Ordinal) == true, topic);

    private protected async Task<MirrorInfo> PromoteAsync(Promotion promotion = Promotion.Planned, string topic = "t")
    {
        await Mirrors.PromoteAsync(topic, promotion, Ct);
        return await UntilAsync(m => m.State == MirroringState.Promoted, topic);
    }

    /// <summary>Claims the seal of "t", as the source does in its planned promotion.</summary>
    private protected Task ClaimAsync(SealStep step = SealStep.TakeOver)
    {
        string claim = SealClaims.Format($"{ScriptedSource.FirstId}", SealClaims.TurnOf(1, step));
        return Rig.Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new(SealClaims.Name, TopicConfigOperation.Set, claim)], Ct);
    }

    private protected Task CommitAsync(string group, long offset) =>
        Rig.Store.CommitOffsetsAsync(group, [new GroupOffset(new(Topic.Id, 0), offset, -1, null, Clock.GetUtcNow())], Ct);

    private protected async Task<long?> OffsetAsync(string group) =>
        (await Rig.Store.FetchOffsetsAsync(group, Ct)).SingleOrDefault(o => o.Partition.Topic == Topic.Id)?.Offset;

    private protected Task UntilOffsetAsync(string group, long? offset) => Eventually.TrueAsync(async () => await OffsetAsync(group) == offset);
}
