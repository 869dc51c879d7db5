using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

/// <summary>Starts of processes while others are registered that may be dead.</summary>
public sealed class RegistrationTests : IAsyncLifetime
{
    private static readonly TimeSpan Ttl = new ClusterMembership { AgentId = "" }.SessionTimeToLive;

    private readonly ManualTimeProvider _time = new();
    private SqlMetadataStore _store = null!;

    public async ValueTask InitializeAsync() => _store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public void After_all_servers_were_killed_they_start_with_another_bucket() => OneThread.Run(async () =>
    {
        await RegisterAsync("a", "bucket-1");
        await RegisterAsync("b", "bucket-1");
        _time.Advance(Ttl);

        Task start = RegisterAsync("a", "bucket-2");
        _time.Advance(Ttl / 2);
        start.IsCompleted.ShouldBeFalse("agent b may still run, because the store may have been away");
        await AdvanceUntilAsync(start);
        await RegisterAsync("b", "bucket-2");

        (await _store.ListNodesAsync(Ct)).Select(n => (n.AgentId, n.HasExpired)).ShouldBe([("a", false), ("b", false)]);
    });

    [Fact]
    public void A_server_that_renews_its_session_again_keeps_others_with_another_bucket_out() => OneThread.Run(async () =>
    {
        Guid running = await RegisterAsync("a", "bucket-1");
        _time.Advance(Ttl);

        Task start = RegisterAsync("b", "bucket-2");
        await _store.RenewSessionAsync(running, Ttl, SessionReport.None, Ct);

        await Should.ThrowAsync<RegistrationRefusedException>(() => AdvanceUntilAsync(start));
        (await _store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(running);
    });

    [Fact]
    public void A_server_gets_the_address_of_a_dead_one_but_not_of_a_running_one() => OneThread.Run(async () =>
    {
        await RegisterAsync("a", "bucket", "node-1:9000");
        Task start = RegisterAsync("b", "bucket", "node-1:9000");
        start.IsCompleted.ShouldBeFalse("agent a may still run");
        await AdvanceUntilAsync(start);

        Guid running = (await _store.ListNodesAsync(Ct)).Single(n => n.AgentId == "b").Incarnation;
        Task refused = RegisterAsync("c", "bucket", "node-1:9000");
        await Should.ThrowAsync<RegistrationRefusedException>(
            () => AdvanceUntilAsync(refused, () => _store.RenewSessionAsync(running, Ttl, SessionReport.None, Ct)));
        (await _store.ListNodesAsync(Ct)).ShouldContain(n => n.Incarnation == running);
    });

    private async Task<Guid> RegisterAsync(string agent, string bucket, string? address = null)
    {
        ClusterMembership membership = new() { AgentId = agent, SharedSettings = new Dictionary<string, string> { ["S3:Bucket"] = bucket } };
        Session session = membership.Describe(Guid.NewGuid(), address is null ? [] : new Dictionary<string, string> { ["grpc"] = address });
        await Registration.RunAsync(_store, session, membership, _time, NullLogger.Instance, Ct);
        return session.Incarnation;
    }

    private async Task AdvanceUntilAsync(Task task, Func<Task>? each = null)
    {
        for (long began = _time.GetTimestamp(); !task.IsCompleted; await OneThread.IdleAsync())
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await (each?.Invoke() ?? Task.CompletedTask);
            _time.GetElapsedTime(began).ShouldBeLessThan(Ttl * 10);
        }
        await task;
    }
}
