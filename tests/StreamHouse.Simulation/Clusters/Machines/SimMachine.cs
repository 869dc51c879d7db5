using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication;
using StreamHouse.Replication.Holding;
using StreamHouse.Replication.Nodes;
using StreamHouse.Replication.Ports;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>A machine of a Raft cluster. Its processes run the real node, and on request the real engine on top.</summary>
internal sealed class SimMachine : IDisposable
{
    private readonly SimKernel _kernel;
    private readonly SimWires _wires;
    private readonly SimImages _images;
    private readonly SimRandom _random;
    private int _starts;

    public SimMachine(SimKernel kernel, SimWires wires, SimImages images, int number, NodeOptions options)
    {
        (_kernel, _wires, _images, _random, Number, Options) = (kernel, wires, images, kernel.Random.Fork(), number, options);
        Folder = new(this, _random.Fork(), images);
        Process = new(kernel, Name, _random.Fork());
        Process.Kill();
    }

    public int Number { get; }

    public NodeOptions Options { get; set; }

    public string Name => Options.Name;

    public string Address => Options.Address;

    public SimFolder Folder { get; private set; }

    public SimProcess Process { get; private set; }

    public TimeSpan Skew { get; set; }

    /// <summary>Owns the processes if they run engines.</summary>
    public SimNode? Engine
    {
        get;
        set
        {
            field = value;
            value?.Machine = this;
        }
    }

    /// <summary>The node of the running process, or of the last one.</summary>
    public ReplicatedNode? Node { get; private set; }

    public bool IsUp => Process.Alive;

    public bool Serves { get => field && IsUp; private set; }

    /// <summary>Whether the machine has no power. It then does not even refuse connections.</summary>
    public bool IsDark { get; private set; }

    /// <summary>Whether the supervisor leaves it down.</summary>
    public bool IsHeld { get; set; }

    public int Wipes { get; private set; }

    /// <summary>Why the last process has ended by itself.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The Raft hosts of the running process that accept streams.</summary>
    public Dictionary<RaftService, ITransportEvents> RaftEvents { get; } = [];

    /// <summary>Tell the other ends of its connections that the process has ended.</summary>
    public List<Action> Resets { get; } = [];

    /// <summary>Run when the process ends in any way.</summary>
    public List<Action> Endings { get; } = [];

    /// <summary>Runs in each process once its cluster serves.</summary>
    public Func<ReplicatedNode, Task>? Work { get; set; }

    public RaftReplicaHost? ReplicaHost { get; private set; }

    /// <summary>Sees each file that is written.</summary>
    public Action<string, byte[]>? Wrote { get; set; }

    /// <summary>Sees each record that the log of its replicas has synced.</summary>
    public Action<LogRecord>? Synced { get; set; }

    public void Start()
    {
        (IsDark, Failure, Node, Serves) = (false, null, null, false);
        if (Engine is { } engine)
        {
            engine.Start();
            Process = engine.Process;
        }
        else
        {
            Process = new(_kernel, $"{Name}#{++_starts}", _random.Fork());
            _kernel.Trace.Add(Process.Name, $"starts");
            Process.Start(async () => await (await TryJoinAsync() is { } node && Work is { } work ? work(node) : Task.CompletedTask));
        }
        Process.Clock.Skew = Skew;
    }

    /// <summary>Starts the node in the present process. Returns null if the process has ended instead.</summary>
    public async Task<ReplicatedNode?> TryJoinAsync()
    {
        try
        {
            ReplicatedNode node = Node = new(Options, Ports());
            await node.StartAsync(CancellationToken.None);
            Process.Start(async () => End(await node.Failed));
            Process.Start(async () =>
            {
                await node.Left;
                IsHeld = true;
                await node.DisposeAsync();
                Kill();
            });
            Serves = true;
            return node;
        }
        catch (Exception e) when (e is NodeRefusedException or IOException or Raft.Hosting.Groups.ReplicaException)
        {
            End(e);
            return null;
        }
    }

    /// <summary>Creates the real host of the present process's quorum partitions.</summary>
    public IReplicaHost CreateReplicaHost(TimeSpan tick)
    {
        // Few small slabs are reused often, and also run out.
        PoolOptions pool = new(SlabBytes: 1024, SlabsMax: 32, OnFree: static array => Array.Fill(array, (byte)0xDD));
        SimRaftPorts raft = new(_wires, this, Process, RaftService.Replicas);
        ReplicaHost = new(
            new HolderOptions(Address, Name) { Tick = tick, Pause = 2 * tick, ReservedBytes = Options.ReservedBytes, Pool = pool },
            new HolderPorts(raft, () => Folder.Replicas, () => Folder.FreeBytes, new SimLoggers(Process)));
        Node?.UseTails(new RaftTails(ReplicaHost));
        return ReplicaHost;
    }

    /// <summary>Runs <c>--recover</c> on the stopped machine.</summary>
    public Task<RecoveryReport> RecoverAsync()
    {
        TaskCompletionSource<RecoveryReport> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        (IsDark, Node, Process) = (false, null, new(_kernel, $"{Name} recovers", _random.Fork()));
        Process.Start(async () =>
        {
            RecoveryReport report = await new ReplicatedNode(Options, Ports()).RecoverAsync(CancellationToken.None);
            Kill();
            done.SetResult(report);
        });
        return done.Task;
    }

    public Task<RentedBytes> AnswerAsync(string call, byte[] request) =>
        Node?.AnswerAsync(call, request, CancellationToken.None)
        ?? Task.FromResult(Replication.Calls.Replies.OfFailure(new(Replication.Calls.FailureKind.NotTaken, "It starts.")));

    public void Kill()
    {
        if (Process.Alive)
        {
            _kernel.Trace.Add(Process.Name, $"ends");
        }
        Engine?.Kill();
        Process.Kill();
        RaftEvents.Clear();
        Resets.Concat(Endings).ToList().ForEach(ended => ended());
        Resets.Clear();
        Endings.Clear();
    }

    public void LosePower()
    {
        IsDark = true;
        Resets.Clear();
        Kill();
        Folder.Metadata?.LosePower();
    }

    public void Wipe()
    {
        Kill();
        Wipes++;
        Folder.Dispose();
        Folder = new(this, _random.Fork(), _images);
    }

    public void Dispose() => Folder.Dispose();

    private NodePorts Ports() => new(new SimNodeLinks(_wires, this), Process.Clock, Process.Random, new SimLoggers(Process))
    {
        Folder = Folder,
        Raft = new SimRaftPorts(_wires, this, Process, RaftService.Metadata),
    };

    private void End(Exception cause)
    {
        _kernel.Trace.Add(Process.Name, $"has failed: {cause.Message}");
        Failure = cause;
        Kill();
    }
}
