using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Ports;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>The two Raft hosts of a process.</summary>
internal enum RaftService
{
    Metadata,
    Replicas,
}

/// <summary>Runs a real Raft host of one process in virtual time.</summary>
internal sealed class SimRaftPorts(SimWires wires, SimMachine machine, SimProcess process, RaftService service) : IHostPorts, IAsyncDisposable
{
    public TimeProvider Clock => process.Clock;

    public bool KeepsContext => true;

    public void FillRandom(Span<byte> bytes) => process.Random.Fill(bytes);

    // A step of the log takes effect when its sync ends. A crash before that loses all of it.
    public IHostLoop CreateLoop(HostLoopKind kind, Func<TimeSpan> step) =>
        new Loop(process, step, () => kind == HostLoopKind.Log ? machine.Folder.DrawSyncTime() : TimeSpan.Zero);

    public IPeerLink CreateLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events) =>
        new SimRaftLink(wires, machine, process, $"{((DnsEndPoint)address).Host}:{((DnsEndPoint)address).Port}", greeting, events)
        {
            Service = service,
        };

    public Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct)
    {
        machine.RaftEvents[service] = events;
        return Task.FromResult<IAsyncDisposable>(this);
    }

    public ValueTask DisposeAsync()
    {
        machine.RaftEvents.Remove(service);
        return ValueTask.CompletedTask;
    }

    private sealed class Loop(SimProcess process, Func<TimeSpan> step, Func<TimeSpan> duration) : IHostLoop
    {
        private SimTimer? _timer;
        private bool _isRunning;
        private bool _isDue;
        private bool _isStepping;

        public void Start()
        {
            _isRunning = true;
            Wake();
        }

        public void Wake()
        {
            if (_isRunning && !_isDue)
            {
                _isDue = true;
                RunAfter(duration());
            }
        }

        // A real loop refuses when its own thread is just stepping. That can happen at any time.
        public bool TryStepHere()
        {
            bool steps = _isRunning && !_isStepping && process.Random.Chance(0.75);
            if (steps)
            {
                Step();
            }
            return steps;
        }

        public void Stop() => _isRunning = false;

        private TimeSpan Step()
        {
            _isStepping = true;
            TimeSpan delay = step();
            _isStepping = false;
            return delay;
        }

        private void RunAfter(TimeSpan delay)
        {
            _timer?.Cancel();
            _timer = process.Kernel.Schedule(process, delay, static loop => ((Loop)loop!).Run(), this);
        }

        private void Run()
        {
            _isDue = false;
            TimeSpan delay = _isRunning ? Step() : Timeout.InfiniteTimeSpan;
            if (delay == TimeSpan.Zero)
            {
                Wake();
            }
            else if (delay > TimeSpan.Zero && !_isDue)
            {
                RunAfter(delay);
            }
        }
    }
}
