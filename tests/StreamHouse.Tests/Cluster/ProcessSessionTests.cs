using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

public sealed class ProcessSessionTests : IAsyncLifetime
{
    private static readonly ClusterMembership Membership = new() { AgentId = "a" };

    private readonly ManualTimeProvider _time = new();
    private SqlMetadataStore _store = null!;
    private FaultyMetadata _metadata = null!;
    private ProcessSession _session = null!;

    public async ValueTask InitializeAsync()
    {
        _store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);
        _metadata = FaultyMetadata.Over(_store);
        _session = new ProcessSession(
            (IMetadataStore)(object)_metadata, Membership, new Leadership(Guid.NewGuid()), new SystemRandomSource(), _time, NullLogger.Instance);
        await _session.RegisterAsync(new Dictionary<string, string>(), Ct);
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Others_learn_whom_a_process_cannot_reach_even_if_a_renewal_fails()
    {
        long version = (await _store.ReadChangesAsync(0, Ct)).Version;
        SessionReport report = new(null, [Guid.NewGuid()]);
        _metadata.Unavailable = true;
        await _session.RenewAsync(report, new Partitions(), Ct);
        _metadata.Unavailable = false;

        await _session.RenewAsync(report, new Partitions(), Ct);

        (await _store.ReadChangesAsync(version, Ct)).Nodes.ShouldNotBeNull().ShouldHaveSingleItem().Report.Unreachable.ShouldBe(report.Unreachable);
    }

    [Fact]
    public async Task A_drained_process_still_drains_after_others_have_ended_its_session()
    {
        await _store.SetDrainingAsync("a", draining: true, Ct);
        Guid ended = (await _store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation;
        await _store.CloseSessionAsync(ended, Ct);

        await _session.RenewAsync(SessionReport.None, new Partitions(), Ct);

        ClusterNode node = (await _store.ListNodesAsync(Ct)).ShouldHaveSingleItem();
        (node.Incarnation == ended, node.IsDraining).ShouldBe((false, true));
    }

    [Fact]
    public async Task A_revived_process_closes_lost_partitions_before_it_trusts_its_leases()
    {
        _time.Advance(Membership.SessionTimeToLive);
        _session.IsSure.ShouldBeFalse();
        bool? wasSure = null;

        await _session.RenewAsync(SessionReport.None, new Partitions { OnClose = () => wasSure = _session.IsSure }, Ct);

        wasSure.ShouldBe(false);
        _session.IsSure.ShouldBeTrue();
    }

    [Fact]
    public async Task A_process_ends_once_a_newer_one_has_its_name()
    {
        await _store.RegisterSessionAsync(new Session(Guid.NewGuid(), "a", new Dictionary<string, string>()), Membership.SessionTimeToLive, Ct);

        await Should.ThrowAsync<SupersededException>(() => _session.RenewAsync(SessionReport.None, new Partitions(), Ct));
    }

    private sealed class Partitions : ILeasedPartitions
    {
        public Action? OnClose { get; init; }

        public void CloseAllBut(IReadOnlyList<Lease> held) => OnClose?.Invoke();
    }
}
