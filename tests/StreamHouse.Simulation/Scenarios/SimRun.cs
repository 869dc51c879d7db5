using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Leftovers;
using StreamHouse.Simulation.Mixed;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Disk;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>One run: its world, its actors, what they know, and the faults.</summary>
internal sealed class SimRun(SimWorld world, SimRandom random, IReadOnlySet<int> withoutFaults)
{
    private readonly List<Actor> _actors = [];
    private bool _working;

    public SimWorld World => world;

    public SimKernel Kernel => world.Kernel;

    /// <summary>Random numbers for the scenario's own choices.</summary>
    public SimRandom Random => random;

    public LogModel Model { get; } = new();

    /// <summary>The settings of the topic, in those scenarios that <see cref="LateSchemas"/> varies.</summary>
    public TopicConfig Topic { get; set; } = EngineOptions.Topic;

    /// <summary>Models of the consumer groups.</summary>
    public List<GroupModel> Groups { get; } = [];

    public IReadOnlyList<Actor> Actors => _actors;

    /// <summary>The planned faults in order, including omitted ones.</summary>
    public IReadOnlyList<Fault> Faults { get; private set; } = [];

    /// <summary>The steps of the operator. Null in scenarios without one that mixes features.</summary>
    public Story? Story { get; set; }

    /// <summary>Virtual time in which the run only waited for the collector.</summary>
    public TimeSpan Idle { get; set; }

    /// <summary>Null if the run ends without this audit.</summary>
    public LeftoverAudit? Leftovers { get; set; }

    /// <summary>Runs after the scenario. A scenario that disposes of its own machines calls it before that.</summary>
    public Task AuditLeftoversAsync() => Leftovers?.RunAsync() ?? Task.CompletedTask;

    /// <summary>Adds an actor. It starts with the others, or immediately if they have started.</summary>
    public void Add(Actor actor)
    {
        _actors.Add(actor);
        if (_working)
        {
            actor.Start();
        }
    }

    /// <summary>Adds a consumer group with some members.</summary>
    public void AddGroup(string name)
    {
        GroupModel group = new(name);
        Groups.Add(group);
        int members = random.Between(1, 3);
        for (int i = 0; i < members; i++)
        {
            Add(new GroupMemberActor(world, Model, group, $"{name}.{i}", () => Model.Live));
        }
    }

    /// <summary>Checks every transaction on leases, manifest and committed offsets.</summary>
    /// <param name="alone">Whether a single process holds all leases.</param>
    public void Watch(bool alone = false)
    {
        ManifestWatch watch = new(world, Model) { Alone = alone };
        world.Database.Committed = transaction =>
        {
            watch.See(transaction);
            if (transaction.Argument is (string name, IReadOnlyList<GroupOffset> offsets) && Groups.Find(g => g.Name == name) is { } group)
            {
                offsets.ToList().ForEach(group.Stored);
            }
        };
        world.Bucket.Deleted = watch.SeeDeleted;
    }

    /// <summary>Restarts nodes until the run ends.</summary>
    public void Supervise() => Kernel.World.Start(new Supervisor(world).RunAsync);

    /// <summary>Runs all actors and the faults for the given time.</summary>
    public async Task WorkAsync(IReadOnlyList<Fault> faults, TimeSpan length)
    {
        Faults = faults;
        _working = true;
        foreach (Actor actor in _actors)
        {
            actor.Start();
        }
        for (int i = 0; i < faults.Count; i++)
        {
            Fault fault = faults[i];
            if (!withoutFaults.Contains(i))
            {
                Kernel.Schedule(Kernel.World, fault.At, _ =>
                {
                    Kernel.Trace.Add("fault", $"{fault.What}");
                    fault.Apply(world);
                }, null);
            }
        }
        await Kernel.DelayAsync(length);
    }

    /// <summary>Ends all faults.</summary>
    public async Task HealAsync()
    {
        // Faults that end by themselves have ended after this time.
        await Kernel.DelayAsync(TimeSpan.FromSeconds(45));
        Heal();
    }

    /// <summary>Ends the faults of the stores, the network and the nodes now.</summary>
    public void Heal()
    {
        Kernel.Trace.Add("world", $"heals");
        world.IsHealed = true;
        world.Network.Heal();
        world.Bucket.Faults = new ObjectFaults();
        world.Database.Faults = new MetadataFaults();
        world.Database.CutOff.Clear();
        foreach (SimNode node in world.Nodes)
        {
            node.Disk.Faults = new DiskFaults();
            node.Process.Resume();
            // An operator corrects the clock, also for processes that start later.
            node.Process.Clock.Skew = TimeSpan.Zero;
        }
        world.Clocks = static _ => { };
    }

    /// <summary>Lets all actors finish, or those of one kind. Fails if one does not finish although nothing hinders it.</summary>
    public async Task FinishAsync(TimeSpan limit, Predicate<Actor>? kind = null)
    {
        kind ??= static _ => true;
        TimeSpan until = Kernel.Now + limit;
        while (_actors.Find(a => !a.IsDone && kind(a)) is { } busy)
        {
            // Include actors that were added in the meantime.
            _actors.ForEach(a => a.Finishing |= kind(a));
            if (Kernel.Now > until)
            {
                throw new InvariantException($"No progress: {busy.Name} has not finished within {limit} of a healthy world.");
            }
            await Kernel.DelayAsync(TimeSpan.FromMilliseconds(100));
        }
    }

    /// <summary>Waits for a condition that a healthy world must reach.</summary>
    public async Task UntilAsync(Func<bool> condition, string what, Func<Task<string>>? explain = null)
    {
        TimeSpan until = Kernel.Now + TimeSpan.FromMinutes(2);
        while (!condition())
        {
            if (Kernel.Now > until)
            {
                string state = explain is null ? "" : await explain();
                throw new InvariantException($"No progress: {what} has not come within two minutes of a healthy world.{state}");
            }
            await Kernel.DelayAsync(TimeSpan.FromMilliseconds(50));
        }
    }
}
