using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Disk;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Objects;

namespace StreamHouse.Simulation.World.Nodes;

/// <summary>A machine with a disk. Its processes run the real engine, one after another.</summary>
internal sealed class SimNode : IDisposable
{
    private readonly SimWorld _world;
    private readonly SimRandom _random;
    private readonly ClusterMembership? _shared;
    private BrokerMetrics? _metrics;
    private int _starts;

    public SimNode(SimWorld world, string name, BrokerOptions options, ClusterMembership? shared)
    {
        _world = world;
        _random = world.Kernel.Random.Fork();
        Name = name;
        Options = options;
        _shared = shared;
        Disk = new SimDisk(world.Kernel, $"{name}.disk", _random.Fork());
        Process = new SimProcess(world.Kernel, $"{name}#0", _random.Fork());
        Process.Kill();
    }

    public string Name { get; }

    public SimWorld World => _world;

    /// <summary>The machine of a Raft cluster or of replicas on which it runs, or null.</summary>
    public SimMachine? Machine { get; set; }

    public BrokerOptions Options { get; }

    public SimDisk Disk { get; }

    /// <summary>Whether its processes lead partitions.</summary>
    public bool Leads => _shared is not { Capacity: 0 };

    /// <summary>The current process, or the last one.</summary>
    public SimProcess Process { get; private set; }

    /// <summary>The engine; null while it does not serve.</summary>
    public LocalBroker? Broker { get; private set; }

    /// <summary>The reason why the last start was refused or the process ended by itself.</summary>
    public Exception? Refusal { get; private set; }

    /// <summary>Bits that flipped while the node was down. A start may be refused because of them, and a backup can restore them.</summary>
    public List<BitFlip> Flips { get; } = [];

    /// <summary>Starts the node of a Raft cluster, whose stores the engine then uses. It returns null if it has ended the process.</summary>
    public Func<Task<(IMetadataStore Metadata, IObjectStore Objects, bool NeedsRepair)?>>? Join { get; set; }

    /// <summary>Adds the ports for quorum topics or checkpoints to each process.</summary>
    public Func<BrokerPorts, BrokerPorts> AddPorts { get; set; } = static ports => ports;

    /// <summary>The addresses that its processes advertise.</summary>
    public Dictionary<string, string> Endpoints { get; } = [];

    /// <summary>Runs when a process has ended in any way.</summary>
    public Action? Ended { get; set; }

    public bool IsUp => Process.Alive;

    /// <summary>Starts a process. It serves some time later, or refuses to start.</summary>
    public void Start()
    {
        SimKernel kernel = _world.Kernel;
        Refusal = null;
        Process = new SimProcess(kernel, $"{Name}#{++_starts}", _random.Fork());
        _world.Clocks(Process);
        kernel.Trace.Add(Process.Name, $"starts");
        SimProcess process = Process;
        process.Start(() => RunAsync(process));
    }

    /// <summary>Kills the process. The machine keeps its page cache.</summary>
    public void Kill()
    {
        if (Process.Alive)
        {
            _world.Kernel.Trace.Add(Process.Name, $"killed");
            Process.Kill();
            Leave();
        }
    }

    /// <summary>Kills the process and loses or tears all unsynced data.</summary>
    public void LosePower()
    {
        Kill();
        Disk.LosePower();
    }

    /// <summary>Kills the process during a write. All of the write reaches the disk, but with one wrong bit.</summary>
    /// <returns>Whether a write was in progress.</returns>
    public bool LosePowerAndFlipUnsynced()
    {
        Kill();
        return Disk.LosePowerAndFlipUnsynced();
    }

    /// <summary>Stops the process gracefully, and kills it after the time limit.</summary>
    public async Task StopAsync(TimeSpan limit)
    {
        SimProcess process = Process;
        if (Broker is not { } broker || !process.Alive)
        {
            Kill();
            return;
        }
        _world.Kernel.Trace.Add(process.Name, $"stops");
        TaskCompletionSource<bool> stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
        process.Start(async () =>
        {
            using CancellationTokenSource enough = new(limit / 2, process.Clock);
            await TryDrainAsync(broker, limit / 4, process.Clock);
            await broker.StopAsync(enough.Token);
            stopped.TrySetResult(true);
        });
        _world.Kernel.Schedule(_world.Kernel.World, limit, _ => stopped.TrySetResult(false), null);
        if (await stopped.Task && process.Alive)
        {
            _world.Kernel.Trace.Add(process.Name, $"stopped");
            process.Kill();
            Leave();
        }
        else if (process == Process)
        {
            Kill();
        }
    }

    // Imitates the server's host, which hands over the partitions first.
    private static async Task TryDrainAsync(LocalBroker broker, TimeSpan limit, TimeProvider clock)
    {
        using CancellationTokenSource enough = new(limit, clock);
        try
        {
            await broker.DrainAsync(enough.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // The other processes take the partitions after the stop.
        }
    }

    /// <summary>Ends the process.</summary>
    public void Dispose()
    {
        Kill();
        _metrics?.Dispose();
    }

    private async Task RunAsync(SimProcess process)
    {
        BrokerMetrics metrics = _metrics = new BrokerMetrics();
        LocalBroker broker;
        try
        {
            BrokerPorts ports = new(
                SimMetadataStore.Connect(_world.Database, process, embedded: _shared is null),
                new SimObjectStore(_world.Bucket, process), new SimLogDevice(Disk, process),
                process.Clock, process.Random, metrics, new SimLoggers(process))
            {
                PeerCalls = _shared is null ? null : new SimPeerCalls(_world, process),
                Scratch = new SimScratch(Disk, process),
                Payloads = _world.Payloads?.Invoke(process),
            };
            BrokerOptions options = Options;
            if (Join is { } join)
            {
                if (await join() is not (IMetadataStore metadata, IObjectStore objects, bool needsRepair))
                {
                    return;
                }
                (ports, options) = (ports with { Metadata = metadata, Objects = objects }, options with { AcceptOldMetadata = needsRepair });
            }
            broker = _shared is { } shared
                ? await LocalBroker.StartSharedAsync(AddPorts(ports), options, shared, CancellationToken.None)
                : await LocalBroker.StartAsync(AddPorts(ports), Options, CancellationToken.None);
            if (_shared is not null)
            {
                await broker.JoinAsync(Endpoints, CancellationToken.None);
            }
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            End(process, "is refused", e);
            return;
        }
        if (process.Alive)
        {
            _world.Kernel.Trace.Add(process.Name, $"serves");
            Broker = broker;
            _world.Serves?.Invoke(this);
            // The process has read all it needs, so the flipped bits cannot cause a refused start any more.
            Flips.Clear();
            End(process, "has failed", await broker.Failed);
        }
    }

    // Imitates the server's host: the process exits and acknowledges nothing more.
    private void End(SimProcess process, string how, Exception cause)
    {
        _world.Kernel.Trace.Add(process.Name, $"{how}: {cause.Message}");
        Refusal = cause;
        process.Kill();
        Leave();
    }

    private void Leave()
    {
        Broker = null;
        _metrics?.Dispose();
        _metrics = null;
        Ended?.Invoke();
    }
}

/// <summary>Writes the engine's warnings and errors to the trace. A broken invariant fails the run.</summary>
internal sealed class SimLoggers(SimProcess process) : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException("There is one log: the trace.");

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
    {
        if (IsEnabled(logLevel))
        {
            process.Kernel.Trace.Add(process.Name, $"logs {formatter(state, exception)}");
        }

        // The engine logs this at once. Its own failure comes later, and a fault could kill the process first.
        if (exception is BrokenInvariantException)
        {
            process.Kernel.Fail(exception);
        }
    }

    public void Dispose()
    {
    }
}
