using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Nodes;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Clusters;

/// <summary>Follows "Idle nodes" in docs/internals/cluster.md.</summary>
public sealed class ChangeMarkTests
{
    [Fact]
    public async Task A_poll_is_left_out_only_after_a_successful_one_under_the_same_mark()
    {
        long? mark = null;
        List<long?> polled = [];
        PollGate gate = new(() => mark);

        foreach (long? next in (long?[])[null, null, 1, 1, 2, null, 2, 2])
        {
            mark = next;
            await gate.RunAsync(NoteAsync, Ct);
        }
        mark = 3;
        await Should.ThrowAsync<IOException>(() => gate.RunAsync(_ => throw new IOException(), Ct));
        await gate.RunAsync(NoteAsync, Ct);

        polled.ShouldBe([null, null, 1, 2, null, 2, 3]);

        Task NoteAsync(CancellationToken ct)
        {
            polled.Add(mark);
            return Task.CompletedTask;
        }
    }

    [Fact]
    [Full]
    public async Task The_mark_follows_the_polled_rows_and_ends_with_the_leader()
    {
        await using BareNodes nodes = new();

        // The longest tick keeps a busy machine from causing another election.
        nodes.Site.Shared.Add("Cluster:Tick=200ms");
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));
        string leader = await nodes.FindLeaderAsync();
        string name = nodes.Site.Seeds.First(seed => seed != leader);
        ReplicatedNode node = nodes[name];
        long? mark = await AwaitMarkAfterAsync(null);

        await node.Metadata.Store.AllocateProducerIdsAsync(1, Ct);
        (await node.Metadata.Store.TryChangeAccessAsync(0, new Dictionary<string, string?> { ["a"] = "{}" }, Ct)).ShouldBeTrue();
        (await AwaitMarkAfterAsync(mark)).ShouldBe(mark + 1);
        (await node.Metadata.Store.TryChangeSchemasAsync(0, 1, [new("a", "{}")], Ct)).ShouldBeTrue();
        (await AwaitMarkAfterAsync(mark + 1)).ShouldBe(mark + 2);
        await nodes[leader].Inside.Replica!.Tenure!.Sql.WriteAsync(ClusterVersion.Raise, Ct);
        (await AwaitMarkAfterAsync(mark + 2)).ShouldBe(mark + 3);

        await Task.WhenAll(nodes.Site.Seeds.Where(seed => seed != name).Select(nodes.StopAsync));
        await Eventually.TrueAsync(() => node.ReadChangeMark() is null);

        Task<long?> AwaitMarkAfterAsync(long? last) =>
            Eventually.ValueAsync(() => Task.FromResult(node.ReadChangeMark()), now => now is not null && now != last);
    }
}
