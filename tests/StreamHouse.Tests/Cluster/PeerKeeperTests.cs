using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

public sealed class PeerKeeperTests : IAsyncLifetime
{
    private static readonly ClusterMembership Membership = new() { AgentId = "a" };

    private readonly Session _me = new(Guid.NewGuid(), "a", new Dictionary<string, string>());
    private readonly Session _peer = new(Guid.NewGuid(), "b", new Dictionary<string, string>());
    private readonly ManualTimeProvider _time = new();
    private readonly Watch _watch = new();
    private SqlMetadataStore _store = null!;
    private PeerKeeper _peers = null!;
    private int _deaths;

    public async ValueTask InitializeAsync()
    {
        _store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);
        await _store.RegisterSessionAsync(_me, Membership.SessionTimeToLive, Ct);
        await _store.RegisterSessionAsync(_peer, Membership.SessionTimeToLive, Ct);
        _peers = new PeerKeeper(_watch, _store, Membership, _time, () => Interlocked.Increment(ref _deaths), NullLogger.Instance);
        await FollowAsync();
    }

    public ValueTask DisposeAsync()
    {
        _peers.Stop();
        return _store.DisposeAsync();
    }

    [Fact]
    public async Task The_session_of_a_process_that_is_proven_dead_ends_at_once()
    {
        _watch.Death.SetResult();

        await Eventually.TrueAsync(() => Volatile.Read(ref _deaths) == 1);
        (await _store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(_me.Incarnation);
    }

    [Fact]
    public async Task A_process_that_drains_may_close_its_ports_and_keeps_its_session()
    {
        await _store.SetDrainingAsync("b", true, Ct);
        await FollowAsync();

        _watch.Death.SetResult();

        (await _store.ListNodesAsync(Ct)).Count.ShouldBe(2);
    }

    [Fact]
    public void A_process_is_unreachable_after_a_time_to_live_without_a_connection()
    {
        _watch.OnReachable!(true);
        _time.Advance(Membership.SessionTimeToLive * 2);
        _peers.FindUnreachable().ShouldBeEmpty();

        _watch.OnReachable(false);
        _time.Advance(Membership.SessionTimeToLive);
        _peers.FindUnreachable().ShouldBeEmpty();
        _time.Advance(TimeSpan.FromMilliseconds(1));
        _peers.FindUnreachable().ShouldBe([_peer.Incarnation]);
    }

    [Fact]
    public async Task The_session_of_a_dead_process_ends_when_the_metadata_returns()
    {
        FaultyMetadata metadata = FaultyMetadata.Over(_store);
        Watch watch = new();
        PeerKeeper peers = new(watch, (IMetadataStore)(object)metadata, Membership, _time, () => Interlocked.Increment(ref _deaths), NullLogger.Instance);
        ClusterFollower cluster = new(_store, _time);
        await cluster.ReadAsync();
        peers.Follow(cluster.View, _me.Incarnation);
        metadata.Unavailable = true;
        watch.Death.SetResult();

        metadata.Unavailable = false;
        await Eventually.TrueAsync(() =>
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            return Volatile.Read(ref _deaths) == 1;
        });

        (await _store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(_me.Incarnation);
        peers.Stop();
    }

    private async Task FollowAsync()
    {
        ClusterFollower cluster = new(_store, _time);
        await cluster.ReadAsync();
        _peers.Follow(cluster.View, _me.Incarnation);
    }

    private sealed class Watch : IPeerWatch
    {
        public TaskCompletionSource Death { get; } = new();

        public Action<bool>? OnReachable { get; private set; }

        public Task WatchAsync(ClusterNode peer, Action<bool> onReachable, CancellationToken ct)
        {
            OnReachable = onReachable;
            return Death.Task.WaitAsync(ct);
        }
    }
}
