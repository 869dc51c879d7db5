using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.NodeLogs;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Leases;

/// <summary>Unified and distributed servers over one metadata store that all of them can reach.</summary>
public sealed class SoleSessionTests : IDisposable
{
    private static readonly ClusterMembership Membership = new() { AgentId = "a" };
    private static readonly Dictionary<string, string> NoEndpoints = [];

    private readonly ManualTimeProvider _time = new();
    private readonly BrokerMetrics _metrics = new();
    private readonly HookedObjectStore _objects = new();
    private readonly Stack<IAsyncDisposable> _started = [];
    private FaultyMetadata _metadata = null!;

    public void Dispose() => _metrics.Dispose();

    [Fact]
    public void A_live_server_keeps_others_out() => Run(async () =>
    {
        await StartAloneAsync();
        await AdvanceAsync(Membership.SessionTimeToLive * 2);

        (await Assert.ThrowsAsync<ClusterOccupiedException>(StartAloneAsync)).Message.ShouldContain("the only one");
        (await Assert.ThrowsAsync<ClusterOccupiedException>(StartSharedAsync)).Message.ShouldContain("A unified server uses this metadata");
    });

    [Fact]
    public void A_member_of_a_cluster_keeps_a_unified_server_out() => Run(async () =>
    {
        await StartSharedAsync();

        (await Assert.ThrowsAsync<ClusterOccupiedException>(StartAloneAsync)).Message.ShouldContain("agent 'a'");
    });

    [Fact]
    public void Another_server_takes_over_when_the_session_was_not_renewed_while_the_store_was_there() => Run(async () =>
    {
        LocalBroker first = await StartAloneAsync();
        _metadata.OnCall = static name =>
        {
            if (name == nameof(ISessionStore.RenewSessionAsync))
            {
                throw new MetadataUnavailableException("cut off, says the test");
            }
        };
        _time.Advance(Membership.SessionTimeToLive);

        Task<LocalBroker> second = StartAloneAsync();
        await AdvanceAsync(Membership.SessionTimeToLive);
        second.IsCompleted.ShouldBeFalse("the first may only have lost its connection");

        await second;
        _metadata.OnCall = null;
        await AdvanceAsync(Membership.RenewInterval);
        (await first.Failed).ShouldBeOfType<SupersededException>();
    });

    [Fact]
    public void A_start_that_waited_for_the_store_gives_the_others_time_to_renew() => Run(async () =>
    {
        await StartAloneAsync();
        int registrations = 0;
        _metadata.OnCall = name =>
        {
            if (name == nameof(ISessionStore.RenewSessionAsync))
            {
                throw new MetadataUnavailableException("away, says the test");
            }
            if (name == nameof(ISessionStore.RegisterSessionAsync) && registrations++ == 0)
            {
                _time.Advance(Membership.SessionTimeToLive * 1.5);
                _metadata.OnCall = null;
            }
        };

        Task<LocalBroker> second = StartAloneAsync();

        await Assert.ThrowsAsync<ClusterOccupiedException>(() => second);
    });

    [Fact]
    public void A_probe_costs_no_statement_and_sees_that_the_store_is_away() => Run(async () =>
    {
        LocalBroker broker = await StartAloneAsync();
        List<string> calls = [];
        _metadata.OnCall = calls.Add;
        (await broker.Server.CheckHealthAsync(Ct)).State.ShouldBe(HealthState.Ready);
        calls.ShouldBeEmpty();

        _metadata.Unavailable = true;
        await AdvanceAsync(Membership.SessionTimeToLive);
        (await broker.Server.CheckHealthAsync(Ct)).Checks[0].Error.ShouldNotBeNull();
        _metadata.Unavailable = false;
        await AdvanceAsync(Membership.RenewInterval);
        await OneThread.UntilAsync(async () => (await broker.Server.CheckHealthAsync(Ct)).State == HealthState.Ready);
    });

    private async Task<LocalBroker> StartAloneAsync() =>
        Started(await LocalBroker.StartAloneAsync(Ports(), EngineRig.Options, Membership, Ct));

    private async Task StartSharedAsync()
    {
        LocalBroker broker = Started(await LocalBroker.StartSharedAsync(Ports(), EngineRig.Options, Membership, Ct));
        await broker.JoinAsync(NoEndpoints, Ct);
    }

    private LocalBroker Started(LocalBroker broker)
    {
        _started.Push(broker);
        return broker;
    }

    private BrokerPorts Ports() => new(
        (IMetadataStore)(object)_metadata, _objects, new SteppedLogDevice { RunsAtOnce = true }, _time,
        new SystemRandomSource(), _metrics, new LogLines());

    private Task AdvanceAsync(TimeSpan time) => Task.Delay(time, _time, Ct);

    private void Run(Func<Task> test) => OneThread.Run(
        async () =>
        {
            await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);
            _metadata = FaultyMetadata.Over(store);
            await test();
            while (_started.TryPop(out IAsyncDisposable? broker))
            {
                await broker.DisposeAsync();
            }
        },
        _time);
}
