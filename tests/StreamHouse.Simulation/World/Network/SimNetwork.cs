using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.World.Network;

/// <summary>A network between named nodes. It delays, loses, repeats and holds back messages, and can cut a single direction.</summary>
internal sealed class SimNetwork(SimKernel kernel, SimRandom random)
{
    private readonly HashSet<string> _cutFrom = [];
    private readonly Dictionary<string, TimeSpan> _clogTo = [];

    public SimKernel Kernel => kernel;

    public SimRandom Random => random;

    /// <summary>Current behaviour.</summary>
    public NetworkFaults Faults { get; set; } = new();

    /// <summary>Whether nothing passes from one node or process to another.</summary>
    public Func<string, string, bool>? IsCut { get; set; }

    /// <summary>Drops all messages from a node. Messages to it still arrive.</summary>
    public void CutAllFrom(string node)
    {
        kernel.Trace.Add("network", $"cut from {node}");
        _cutFrom.Add(node);
    }

    /// <summary>Holds back all messages to a node until a moment, then delivers them together.</summary>
    public void ClogAllTo(string node, TimeSpan until)
    {
        kernel.Trace.Add("network", $"clog to {node}");
        _clogTo[node] = until;
    }

    public void Heal()
    {
        _cutFrom.Clear();
        _clogTo.Clear();
        Faults = new NetworkFaults();
    }

    /// <summary>The requests and responses so far.</summary>
    public long Messages { get; private set; }

    /// <summary>Travel time of a message sent now; null if it never arrives.</summary>
    public TimeSpan? Travel(string from, string to)
    {
        Messages++;
        TimeSpan delay = random.Duration(Faults.Delay.First, Faults.Delay.Last);
        if (_clogTo.TryGetValue(to, out TimeSpan until) && until > kernel.Now)
        {
            delay += until - kernel.Now;
        }
        bool lost = random.Chance(Faults.Loss);
        return lost || _cutFrom.Contains(from) || IsCut?.Invoke(from, to) == true ? null : delay;
    }
}

/// <summary>No response arrived. The request may have taken effect, may still do so, or may be lost.</summary>
internal sealed class SimNetworkException(string message) : IOException(message);
