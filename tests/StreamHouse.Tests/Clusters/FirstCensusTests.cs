using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Tests.Clusters;

/// <summary>A new leader counts the copies of all objects. That takes long if there are many.</summary>
[Full]
public sealed class FirstCensusTests
{
    [Fact]
    public async Task A_new_leader_answers_calls_while_its_first_census_reads()
    {
        await using BareNodes nodes = new();

        // The longest tick keeps a busy machine from causing another election.
        nodes.Site.Shared.Add("Cluster:Tick=200ms");
        Census census = new();
        await Task.WhenAll(nodes.Site.Seeds.Select(
            name => nodes.StartAsync(name, (options, ports) => new(options, ports with { Folder = census.Hold(ports.Folder!) }))));
        await nodes.AwaitEqualTablesAsync();
        string leader = await nodes.FindLeaderAsync();
        string survivor = nodes.Site.Seeds.First(name => name != leader);
        census.FreePath = nodes.Site.PathOf(leader);
        try
        {
            await nodes.StopAsync(leader);
            await census.Began.Task.WaitAsync(Eventually.Limit, Ct);

            (await nodes[survivor].Metadata.Store.ListTopicsAsync(Ct)).ShouldBeEmpty();
        }
        finally
        {
            census.MayEnd.SetResult();
        }
    }

    private sealed class Census
    {
        /// <summary>Once it is set, a census of any other folder waits.</summary>
        public string? FreePath { get; set; }

        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEnd { get; } = new();

        public HookedFolder Hold(INodeFolder folder) => new(folder) { BeforeRead = work => Wait(folder.Path, work) };

        private void Wait(string path, Delegate work)
        {
            if (FreePath is { } free && free != path && work.Method.DeclaringType?.DeclaringType == typeof(CopyRepair))
            {
                Began.TrySetResult();
                MayEnd.Task.Wait(CancellationToken.None);
            }
        }
    }
}
