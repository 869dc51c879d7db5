using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Remote;
using StreamHouse.Replication.Routing;
using StreamHouse.Tests.Balancing;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Quorums;

/// <summary>A partition gets a new group if its founders are lost before its first lease. The scenario "lost founders" runs the whole.</summary>
public sealed class UnopenedPartitionsTests
{
    [Fact]
    public void An_operators_recovery_has_no_field_that_an_older_leader_refuses()
    {
        Refounding plan = new(new HeldLease(new(new(PaperFleet.IdOf(1)), 0), 1), 0, 0, ReplicaSet.Found([1]), []);

        ReadOnlyMemory<byte> call = MetadataMethod.Of(nameof(IReplicaStore.RefoundAsync)).WriteCall([plan, CancellationToken.None]);

        Encoding.UTF8.GetString(call.Span).ShouldNotContain("IsLossless");
    }

    [Fact]
    public async Task A_new_group_is_announced_although_a_later_survey_fails()
    {
        (int founded, int announced) = (0, 0);
        IReplicaStore store = Proxy.Of<IReplicaStore>((_, _) => Task.FromResult(++founded > 0));
        IPeerCalls peers = Proxy.Of<IPeerCalls>((_, _) => Task.FromResult(founded > 0 ? null : """{"Lags":[],"Logs":[]}"""u8.ToArray()));
        UnopenedPartitions unopened = new(store, new(null, peers, _ => []), () => Task.FromResult(++announced), NullLogger.Instance, null!);

        await unopened.TryRefoundAsync(new PaperFleet(3).Replicate([1, 8, 9], 0, 0).View, default);

        (founded, announced).ShouldBe((1, 1));
    }

    [Fact]
    public async Task A_survivor_with_records_leaves_the_decision_to_an_operator()
    {
        int founded = 0;
        IReplicaStore store = Proxy.Of<IReplicaStore>((_, _) => Task.FromResult(++founded > 0));
        IPeerCalls peers = Proxy.Of<IPeerCalls>((_, _) => Task.FromResult("""{"Lags":[],"Logs":[{"EndOffset":5}]}"""u8.ToArray()));
        UnopenedPartitions unopened = new(store, new(null, peers, _ => []), () => Task.CompletedTask, NullLogger.Instance, new());

        (await unopened.TryRefoundAsync(new PaperFleet(3).Replicate([1, 8, 9], 0, 0).View, default)).ShouldBeTrue();

        founded.ShouldBe(0);
    }

    [Fact]
    public async Task Repaired_metadata_leaves_the_decision_to_an_operator_although_no_survivor_has_records()
    {
        int founded = 0;
        IReplicaStore store = Proxy.Of<IReplicaStore>((_, _) => Task.FromResult(++founded > 0));
        IPeerCalls peers = Proxy.Of<IPeerCalls>((_, _) => Task.FromResult("""{"Lags":[],"Logs":[]}"""u8.ToArray()));
        UnopenedPartitions unopened = new(store, new(null, peers, _ => []), () => Task.CompletedTask, NullLogger.Instance, new());
        PaperFleet fleet = new PaperFleet(3).Replicate([1, 8, 9], 0);
        fleet.Rows[0] = fleet.Rows[0] with { Verdicts = [] };

        (await unopened.TryRefoundAsync(fleet.View, default)).ShouldBeTrue();

        founded.ShouldBe(0);
    }
}
