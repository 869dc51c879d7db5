using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Recovery;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Checkpoints;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Regions;

public sealed class StewardTests : IAsyncLifetime
{
    private const string Retention = "retention.ms";

    private readonly ScriptedSource _source = new();
    private EngineRig _rig = null!;

    private TopicDescription Topic => _rig.Broker.Topics.Find("t")!;

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync();
        _rig.NextLinks = new Dictionary<string, IRemoteLog> { ["east"] = _source };
        await RestartAsync(TimeSpan.FromMilliseconds(50));
    }

    public ValueTask DisposeAsync() => _rig.DisposeAsync();

    [Fact]
    public async Task Settings_of_the_source_can_be_changed_only_after_the_promotion_which_takes_the_last_ones()
    {
        await RestartAsync(TimeSpan.FromMinutes(10));
        await CreateAsync("t");

        (await Should.ThrowAsync<BrokerException>(() => SetAsync(Retention, "1"))).Message.ShouldContain("takes retention.ms from its source");
        await Should.ThrowAsync<BrokerException>(() => _rig.Broker.TopicAdmin.SetConfigAsync(Topic.Id, Topic.Config.With(Retention, "1"), Ct));
        await SetAsync("min.insync.replicas", "1");
        _source.Settings = new Dictionary<string, string> { [Retention] = "77000" };
        await PromoteAsync(Promotion.Planned);

        Topic.Config[Retention].ShouldBe("77000");
        (await SetAsync(Retention, "1")).Config[Retention].ShouldBe("1");
    }

    // The registry of this cluster may lack the source's schemas, so a promoted mirror would refuse all records.
    [Fact]
    public async Task Mirror_does_not_take_the_demands_for_schemas_and_has_its_own()
    {
        const string OfValues = "confluent.value.schema.validation", OfKeys = "confluent.key.schema.validation";
        await RestartAsync(TimeSpan.FromMinutes(10));
        _source.Settings = new Dictionary<string, string> { [Retention] = "77000", [OfValues] = "true", [OfKeys] = "false" };
        await CreateAsync("t");

        await SetAsync(OfKeys, "true");
        await PromoteAsync(Promotion.Planned);

        (Topic.Config[Retention], Topic.Config[OfValues], Topic.Config[OfKeys]).ShouldBe(("77000", "false", "true"));
    }

    [Fact]
    public async Task Restore_does_not_replace_a_mirror()
    {
        _rig.NextExports = new TableExports((work, ct) => ((SqlMetadataStore)_rig.Store).Executor.ReadAsync(work, ct), null, TimeProvider.System);
        await _rig.RestartAsync();
        await CreateAsync("t");

        (await Should.ThrowAsync<BrokerException>(() => _rig.Broker.Recovery!.BranchAsync(new BranchRequest(BranchKind.Restore, "t", "t"), Ct)))
            .Message.ShouldContain("is a mirror");
    }

    [Fact]
    public async Task Unreadable_group_is_named_and_delays_the_seal_but_no_other_group()
    {
        _source.Settings = new Dictionary<string, string> { [TopicConfig.SealedName] = "false" };
        _source.Groups = ["denied", "good"];
        _source.ReadCommit = group => group == "good" ? Task.FromResult(0L) : throw new LinkException("No right.");
        await CreateAsync("t");

        await Eventually.TrueAsync(async () => (await _rig.Store.FetchOffsetsAsync("good", Ct)).Count == 1);
        await UntilProblemAsync("The offsets of the group 'denied' cannot be read. No right.");
        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Planned, Ct);
        await UntilProblemAsync("The source is not sealed yet. The offsets of the group 'denied'");
    }

    [Fact]
    public async Task Promotion_waits_for_the_last_offsets_of_each_group()
    {
        await RestartAsync(TimeSpan.FromMinutes(10));
        _source.Groups = ["late"];
        await CreateAsync("t");

        await _rig.Broker.Mirrors.PromoteAsync("t", Promotion.Planned, Ct);
        await UntilProblemAsync("The offsets of the group 'late' cannot be read.");
        _source.ReadCommit = _ => Task.FromResult(0L);

        await Eventually.TrueAsync(async () => (await StatusAsync()).State == MirroringState.Promoted);
        (await _rig.Store.FetchOffsetsAsync("late", Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task Offsets_wait_for_a_mirror_that_was_created_while_they_were_read()
    {
        Lazy<Task> created = new(() => CreateAsync("output"));
        _source.RefusesConnections = true;
        _source.Groups = ["pipeline"];
        _source.ReadCommit = async _ =>
        {
            await created.Value;
            return 0;
        };
        await CreateAsync("t");

        await Eventually.TrueAsync(() => !_source.AskedEnds.IsEmpty);

        _source.AskedEnds.First().Select(p => p.Topic).ShouldBe(["t", "output"], ignoreOrder: true);
    }

    [Fact]
    public async Task Partition_that_only_the_former_source_has_counts_as_stray()
    {
        await CreateAsync("t");
        await PromoteAsync(Promotion.Forced);

        _source.Partitions = 2;
        _source.Show(0, 3);

        await Eventually.TrueAsync(async () => (await StatusAsync()).Partitions is [{ StrayOffsets: 3 }, { Partition: 1, StrayOffsets: 3 }]);
    }

    private async Task RestartAsync(TimeSpan interval)
    {
        _rig.NextOptions = EngineRig.Options with { Regions = new() { SyncInterval = interval, StandstillTime = TimeSpan.Zero } };
        await _rig.RestartAsync();
    }

    private async Task CreateAsync(string topic) => await _rig.Broker.Mirrors.CreateAsync(new MirrorRequest("east") { Topic = topic }, Ct);

    private async Task PromoteAsync(Promotion promotion)
    {
        await _rig.Broker.Mirrors.PromoteAsync("t", promotion, Ct);
        await Eventually.TrueAsync(async () => (await StatusAsync()).State == MirroringState.Promoted);
    }

    private Task<TopicDescription> SetAsync(string name, string value) =>
        _rig.Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new TopicConfigChange(name, TopicConfigOperation.Set, value)], Ct);

    private async Task<MirrorInfo> StatusAsync() => (await _rig.Broker.Mirrors.DescribeAsync("t", Ct)).Mirrors[0];

    private Task UntilProblemAsync(string start) =>
        Eventually.TrueAsync(async () => (await StatusAsync()).Problem?.StartsWith(start, StringComparison.Ordinal) == true);
}
