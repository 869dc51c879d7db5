using System.Reflection;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Disk;

namespace StreamHouse.Simulation.Mutations;

/// <summary>A rule that is broken on purpose: an <see cref="EngineBreak"/>, a <see cref="Mutation"/>, or both if they share the name.</summary>
internal sealed record DeliberateBreak(string Name, string Scenario, int Seed, int SeedsMax)
{
    private static readonly (TimeSpan, TimeSpan) SlowSync = (TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(4));

    public static IReadOnlyList<DeliberateBreak> All { get; } = [.. ListIn(typeof(EngineBreak)), .. ListIn(typeof(Mutation))];

    /// <summary>Whether it is applied to the <see cref="MutatedEngine"/>. The others break the metadata store under the shipped engine.</summary>
    public bool IsOfEngine => Enum.TryParse<EngineBreak>(Name, out _);

    public static DeliberateBreak? Find(string name) => All.FirstOrDefault(b => b.Name == name);

    /// <summary>Breaks a world before anything starts in it.</summary>
    public void Apply(SimWorld world)
    {
        if (Enum.TryParse(Name, out EngineBreak what))
        {
            MutatedEngine.Activate(what);
        }
        if (Enum.TryParse(Name, out Mutation mutation))
        {
            world.Mutation = mutation;
        }

        // With slow disks a slice is often committed before the pending writes are synced.
        if (what == EngineBreak.SnapshotWithPendingState)
        {
            world.Disks = new DiskFaults { SyncTime = SlowSync };
        }
    }

    public override string ToString() => Name;

    private static IEnumerable<DeliberateBreak> ListIn(Type bugs) =>
        from bug in bugs.GetFields()
        from caught in bug.GetCustomAttributes<CaughtByAttribute>()
        select new DeliberateBreak(bug.Name, caught.Scenario, caught.Seed, caught.SeedsMax);
}
