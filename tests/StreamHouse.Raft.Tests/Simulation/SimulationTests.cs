using System.Globalization;

namespace StreamHouse.Raft.Tests.Simulation;

/// <summary>Runs 200 seeds, or 10,000 with <c>STREAMHOUSE_TEST_LONG=1</c>. <c>STREAMHOUSE_RAFT_SEEDS=first-last</c> chooses others.</summary>
public sealed class SimulationTests(ITestOutputHelper output)
{
    private static readonly string[] Events =
    [
        .. Enum.GetNames<Fault>(), "write", "lost write", "read by lease", "read by quorum", "read on a follower", "refused start", "Snapshot",
        "TakeOver", "Quiesce", "AppendRejected",
    ];

    [Fact]
    public void First_seeds_keep_all_invariants_and_recover() =>
        Assert.All(Enumerable.Range(1, 20), seed => Cluster.FindFailure(seed).ShouldBeNull());

    [Fact, Full]
    public void Every_seed_keeps_all_invariants_and_recovers()
    {
        string range = Environment.GetEnvironmentVariable("STREAMHOUSE_RAFT_SEEDS")
            ?? (Tier.IsLong ? "1-10000" : "1-200");
        int[] ends = [.. range.Split('-').Select(n => int.Parse(n, CultureInfo.InvariantCulture))];
        int seeds = ends[^1] - ends[0] + 1;
        SortedDictionary<string, long> totals = new(StringComparer.Ordinal);

        string[] failures = [.. Enumerable.Range(ends[0], seeds).Select(seed => Cluster.FindFailure(seed, Add)).OfType<string>().Take(5)];

        Assert.True(failures.Length == 0, string.Join("\n\n", failures));
        output.WriteLine($"Seeds {range}: {string.Join(", ", totals.Select(t => $"{t.Key} {t.Value}"))}");
        (seeds < 200 ? [] : Events.Except(totals.Keys)).ShouldBeEmpty("The runs never reach these.");

        void Add(Cluster cluster)
        {
            (cluster.Counts["step"], cluster.Counts["election"]) = (cluster.Invariants.Steps, cluster.Invariants.Elections);
            foreach ((string what, long count) in cluster.Counts)
            {
                totals[what] = totals.GetValueOrDefault(what) + count;
            }
        }
    }

    [Fact]
    public void A_seed_always_gives_the_same_run()
    {
        List<(long Steps, uint Hash)> runs = [];

        foreach (int seed in new[] { 3, 3, 4 })
        {
            Cluster.FindFailure(seed, c => runs.Add((c.Invariants.Steps, c.Invariants.Committed[^1].Hash))).ShouldBeNull();
        }

        runs[1].ShouldBe(runs[0]);
        runs[2].ShouldNotBe(runs[0]);
    }
}
