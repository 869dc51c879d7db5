using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Regions;

/// <summary>The regions of a run, the slow network between them, and their faults.</summary>
internal sealed class SimRegions : IDisposable
{
    private static readonly string[] Names = ["east", "west", "south"];
    private static readonly NetworkFaults Distance = new() { Delay = (TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(45)) };

    private readonly SimRun _run;
    private readonly HashSet<(string, string)> _cuts = [];

    private SimRegions(SimRun run)
    {
        _run = run;
        Network =
            new SimNetwork(run.Kernel, run.Random.Fork()) { Faults = Distance, IsCut = (from, to) => _cuts.Contains((RegionOf(from), RegionOf(to))) };
    }

    public List<SimRegion> Regions { get; } = [];

    public SimNetwork Network { get; }

    /// <summary>Most regions are one server, because a run then costs little.</summary>
    public static Durability Choose(SimRun run) =>
        run.Random.Next(100) switch { < 72 => Durability.Local, < 98 => Durability.Object, _ => Durability.Quorum };

    public static async Task<SimRegions> StartAsync(
        SimRun run, IReadOnlyList<Durability> durabilities, bool hasCheckpoints, Action<SimRegion>? prepare = null)
    {
        SimRegions all = new(run);
        foreach ((string name, Durability durability) in Names.Zip(durabilities))
        {
            all.Regions.Add(new SimRegion(all, name, await run.World.AddRegionAsync(name), durability) { HasCheckpoints = hasCheckpoints });
            prepare?.Invoke(all.Regions[^1]);
        }
        all.Regions.ForEach(region => region.Start());
        await run.UntilAsync(() => all.Regions.TrueForAll(region => region.Serves), "the first start");
        return all;
    }

    public Task WaitAsync(double seconds) => _run.Kernel.DelayAsync(TimeSpan.FromSeconds(seconds));

    public void Cut(SimRegion one, SimRegion other)
    {
        _run.Kernel.Trace.Add("network", $"cut between {one.Name} and {other.Name}");
        _cuts.UnionWith([(one.Name, other.Name), (other.Name, one.Name)]);
    }

    public void Isolate(SimRegion region) => Regions.FindAll(other => other != region).ForEach(other => Cut(region, other));

    public void Reconnect() => _cuts.Clear();

    /// <summary>Lets stores fail and lose answers, servers die or stand still, and links break, until the work is done.</summary>
    public async Task WithFaultsAsync(Task work, bool cutsLinks = true)
    {
        double risk = _run.Random.Pick([0, 0.01, 0.05]);
        Network.Faults = Distance with { Loss = risk / 4 };
        List<ObjectFaults> before = Regions.ConvertAll(region => region.World.Bucket.Faults);
        foreach (SimRegion region in Regions)
        {
            region.World.Database.Faults = new MetadataFaults { FailsBefore = risk / 2, LosesReply = risk / 2 };
            region.World.Bucket.Faults = region.World.Bucket.Faults with { FailsBefore = risk, FailsAfter = risk };
        }
        for (int strikes = _run.Random.Next(4); !work.IsCompleted; await WaitAsync(_run.Random.NextDouble() / 2))
        {
            await (_run.Random.Chance(0.15) && strikes-- > 0 ? StrikeAsync(_run.Random.Pick(Regions), cutsLinks) : Task.CompletedTask);
        }
        await work;
        Network.Faults = Distance;
        foreach ((SimRegion region, ObjectFaults faults) in Regions.Zip(before))
        {
            (region.World.Database.Faults, region.World.Bucket.Faults) = (new(), faults);
        }
    }

    /// <summary>Waits until nothing is wrong any more. A healthy world must get there.</summary>
    /// <param name="findFault">Says what is still wrong, or returns null.</param>
    public async Task UntilAsync(Func<Task<string?>> findFault)
    {
        for (TimeSpan began = _run.Kernel.Now; await findFault() is { } fault; await _run.Kernel.DelayAsync((_run.Kernel.Now - began) / 4))
        {
            Require(_run.Kernel.Now - began < TimeSpan.FromMinutes(2), $"After two minutes: {fault}");
            await WaitAsync(0.3);
        }
    }

    public void Dispose() => Regions.ForEach(region => region.Dispose());

    private static string RegionOf(string node) => node.Split('.')[0];

    private async Task StrikeAsync(SimRegion region, bool cutsLinks)
    {
        SimNode node = _run.Random.Pick(region.World.Nodes);
        switch (_run.Random.Next(cutsLinks ? 4 : 3))
        {
            case 0 or 1:
                node.LosePower();
                break;
            case 2:
                Kernel.SimProcess paused = node.Process;
                paused.Pause();
                await WaitAsync(_run.Random.Between(1, 12));
                paused.Resume();
                break;
            default:
                Isolate(region);
                await WaitAsync(_run.Random.Between(1, 6));
                Reconnect();
                break;
        }
    }
}
