using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Clusters;

public sealed class RehearsalTests
{
    private static readonly AsyncLocal<bool> Rehearses = new();

    // Each would find the topics of the other if they shared a store.
    [Fact]
    public async Task Rehearsals_claim_their_leases_and_change_their_writers_in_stores_of_their_own()
    {
        var results = await Task.WhenAll(Rehearsal.RunAsync(Ct), Rehearsal.RunAsync(Ct));

        results.ShouldAllBe(result => result.Leases.Count == 2 && result.Append.BaseOffset == 1 && result.Append.LeaderEpoch == 2);
    }

    // An exporter would add them to the real server's.
    [Fact]
    public async Task A_rehearsal_creates_no_instruments_of_the_server()
    {
        ConcurrentBag<string> meters = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (Rehearses.Value && instrument.Name == "streamhouse.append.records")
            {
                meters.Add(instrument.Meter.Name);
            }
        };
        listener.Start();
        Rehearses.Value = true;

        await Rehearsal.RunAsync(Ct);

        meters.ShouldHaveSingleItem().ShouldNotBe(BrokerMetrics.MeterName);
    }

    [Fact, Full]
    public async Task A_followers_rehearsal_succeeds_and_leaves_its_node_as_it_was()
    {
        await using BareNodes nodes = new();
        nodes.Site.Shared.Add("Cluster:Tick=200ms");
        await Task.WhenAll(nodes.Site.Seeds.Select(name => nodes.StartAsync(name)));
        await nodes.AwaitEqualTablesAsync();
        string follower = nodes.Site.Seeds.First(name => nodes[name] != nodes.Leader);
        var book = nodes[follower].Inside.Book;
        var past = book.Record.Past;
        LogLines log = new();

        await Rehearsal.TryRunAsync(nodes[follower], log.CreateLogger("rehearsal"));

        log.All.ShouldBeEmpty();
        nodes[follower].RehearseLeading().Voters.Order().ShouldBe(book.Roster!.Nodes.Select(node => node.Id).Order());
        book.Record.Past.ShouldBeSameAs(past);
        (await nodes[follower].Metadata.Store.ListTopicsAsync(Ct)).ShouldBeEmpty();
        (await nodes[follower].Metadata.Store.ListNodesAsync(Ct)).ShouldBeEmpty();
        await nodes.AwaitEqualTablesAsync();
    }
}
