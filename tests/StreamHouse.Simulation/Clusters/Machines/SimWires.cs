using StreamHouse.Replication;
using StreamHouse.Replication.Ports;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Clusters.Machines;

/// <summary>The network between the machines of a Raft cluster. It delays, loses and holds back messages, and cuts single directions.</summary>
internal sealed class SimWires(SimKernel kernel, SimRandom random, IReadOnlyList<SimMachine> machines)
{
    /// <summary>For each direction, the time until which nothing arrives.</summary>
    private readonly Dictionary<(SimMachine From, SimMachine To), TimeSpan> _cuts = [];

    public double Loss { get; set; }

    public TimeSpan DelayMax { get; set; } = TimeSpan.FromMilliseconds(3);

    /// <summary>The next call with this name arrives this late, after its caller has given up.</summary>
    public (string Call, TimeSpan Delay)? Late { get; set; }

    /// <summary>The frames, requests and replies so far.</summary>
    public long Messages { get; private set; }

    /// <summary>Sees the name and the size of each call between nodes.</summary>
    public Action<string, int>? Calling { get; set; }

    public void Cut(SimMachine from, SimMachine to, TimeSpan time) => _cuts[(from, to)] = kernel.Now + time;

    public bool IsCut(SimMachine from, SimMachine to) => _cuts.Count > 0 && _cuts.GetValueOrDefault((from, to)) > kernel.Now;

    public void Isolate(SimMachine machine, TimeSpan time)
    {
        foreach (SimMachine other in machines.Where(m => m != machine))
        {
            Cut(machine, other, time);
            Cut(other, machine, time);
        }
    }

    public void Heal()
    {
        _cuts.Clear();
        (Loss, DelayMax, Late) = (0, TimeSpan.FromMilliseconds(3), null);
    }

    /// <summary>The travel time of a message. Null if it never arrives.</summary>
    public TimeSpan? Travel(SimMachine from, SimMachine to)
    {
        Messages++;
        return from != to && (IsCut(from, to) || to.IsDark || random.Chance(Loss))
            ? null
            : random.Duration(TimeSpan.FromMicroseconds(100), DelayMax);
    }

    /// <summary>Runs <paramref name="answer"/> in the process at an address. Without a reply, only the token ends the wait.</summary>
    public async Task<T> CallAsync<T>(SimMachine from, string address, string call, Func<SimMachine, Task<T>> answer, CancellationToken ct)
    {
        SimMachine to = machines.FirstOrDefault(m => m.Address == address) ?? throw new NodeUnavailableException("No such host.") { HadNoEffect = true };
        TaskCompletionSource<T> reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration waiting = ct.Register(() => reply.TrySetCanceled(ct));
        TimeSpan late = TimeSpan.Zero;
        if (Late?.Call == call)
        {
            (late, Late) = (Late.Value.Delay, null);
        }
        Send(from, to, late, () =>
        {
            if (!to.IsUp)
            {
                Send(to, from, default, () => reply.TrySetException(new NodeUnavailableException("Connection refused.") { HadNoEffect = true }));
                return;
            }
            Action reset = () => Send(to, from, default, () => reply.TrySetException(new NodeUnavailableException("Connection reset.")));
            to.Resets.Add(reset);
            to.Process.Start(async () =>
            {
                T result = await answer(to);
                to.Resets.Remove(reset);
                Send(to, from, default, () => reply.TrySetResult(result));
            });
        });
        return await reply.Task;
    }

    private void Send(SimMachine from, SimMachine to, TimeSpan extra, Action arrive)
    {
        if (!from.IsDark && Travel(from, to) is { } time)
        {
            kernel.Schedule(kernel.World, time + extra, static a => ((Action)a!)(), arrive);
        }
    }
}

/// <summary>One machine's calls.</summary>
internal sealed class SimNodeLinks(SimWires wires, SimMachine machine) : INodeLinks
{
    public async Task<RentedBytes> CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        byte[] sent = ToArray(RentedBytes.Join(request));
        wires.Calling?.Invoke(call, sent.Length);
        return RentedBytes.Join([await wires.CallAsync(machine, address, call, async to => ToArray(await to.AnswerAsync(call, sent)), ct)]);
    }

    public Task<IReadOnlyList<string>> ResolveAsync(string address, CancellationToken ct) => Task.FromResult<IReadOnlyList<string>>([]);

    private static byte[] ToArray(RentedBytes bytes)
    {
        using (bytes)
        {
            return bytes.Memory.ToArray();
        }
    }
}
