using System.Buffers;
using StreamHouse.Broker.Async;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Replication;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>A stream of real frames. As with TCP, frames keep their order, and a lost one ends the connection after a while.</summary>
internal sealed class SimRaftLink(SimWires wires, SimMachine machine, SimProcess process, string address, Greeting greeting, ITransportEvents events)
    : IPeerLink
{
    private readonly ArrayBufferWriter<byte> _queue = new();
    private readonly AsyncSignal _retry = new(process.Clock);
    private Connection? _open;
    private bool _isDisposed;

    public required RaftService Service { get; init; }

    public bool IsOpen => _open is not null;

    public void Start() => process.Start(RunAsync);

    public bool TrySend<T>(in T message)
        where T : struct, IOutgoing
    {
        if (IsOpen)
        {
            message.WriteTo(_queue);
        }
        return IsOpen;
    }

    public void Flush()
    {
        if (_queue.WrittenCount > 0 && _open is { IsBroken: false } connection)
        {
            if (wires.Travel(machine, connection.To) is { } time && connection.Process.Alive)
            {
                connection.Frames.Enqueue(_queue.WrittenSpan.ToArray());
                process.Kernel.Schedule(connection.Process, time, _ => Deliver(connection), null);
            }
            else
            {
                connection.IsBroken = true;
                End(connection, process.Random.Duration(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2)));
            }
        }
        _queue.ResetWrittenCount();
    }

    public void RetryNow() => _retry.Set();

    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        _open?.Ended.TrySetResult();
        _open = null;
        return ValueTask.CompletedTask;
    }

    private void Deliver(Connection connection)
    {
        if (!connection.Receiver.OnFrame(greeting.From, connection.Frames.Dequeue()))
        {
            End(connection, TimeSpan.FromMilliseconds(1));
        }
    }

    private void End(Connection connection, TimeSpan after) => process.Kernel.Schedule(process, after, _ => connection.Ended.TrySetResult(), null);

    private async Task RunAsync()
    {
        for (int failures = 1; !_isDisposed; failures++)
        {
            if (await TryConnectAsync() is { } connection && !_isDisposed)
            {
                (_open, failures) = (connection, 0);
                events.OnAccepted(greeting.To);
                await connection.Ended.Task;
                _open = null;
                continue;
            }
            await _retry.WaitAsync(TimeSpan.FromMilliseconds(Math.Min(1000, 25 * failures)));
        }
    }

    private async Task<Connection?> TryConnectAsync()
    {
        using CancellationTokenSource late = new(TimeSpan.FromSeconds(2), process.Clock);
        try
        {
            return await wires.CallAsync(machine, address, "raft", AcceptAsync, late.Token);
        }
        catch (Exception e) when (e is NodeUnavailableException or OperationCanceledException)
        {
            if (e is NodeUnavailableException { HadNoEffect: true } && !_isDisposed)
            {
                events.OnPortClosed(greeting.To);
            }
            return null;
        }
    }

    private async Task<Connection?> AcceptAsync(SimMachine to)
    {
        if (to.RaftEvents.GetValueOrDefault(Service) is not { } receiver || await receiver.OnGreetingAsync(greeting) is not null)
        {
            return null;
        }
        Connection connection = new(to, to.Process, receiver);
        to.Resets.Add(() => End(connection, TimeSpan.FromMilliseconds(1)));
        return connection;
    }

    private sealed record Connection(SimMachine To, SimProcess Process, ITransportEvents Receiver)
    {
        public Queue<byte[]> Frames { get; } = [];

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsBroken { get; set; }
    }
}
