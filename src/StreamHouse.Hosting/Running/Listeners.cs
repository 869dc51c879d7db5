using System.Net;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Running;

/// <summary>All listeners of one server. One caller starts and stops them; any thread may drop their connections.</summary>
internal sealed class Listeners(IReadOnlyList<ListenerPlan> plans) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly List<IListener> _created = [];
    private bool _dropsAll;

    /// <summary>The ports for clients and other servers.</summary>
    public IReadOnlyList<PlannedPort> Ports { get; } = [.. plans.SelectMany(plan => plan.Ports).Where(port => !port.IsForProbes)];

    private IListener[] Created
    {
        get
        {
            lock (_gate)
            {
                return [.. _created];
            }
        }
    }

    /// <summary>Checks that all addresses are free, before anything depends on them.</summary>
    /// <exception cref="Services.Starting.StartupException">An address cannot be bound.</exception>
    public Task CheckPortsAsync()
    {
        foreach (PlannedPort port in plans.SelectMany(plan => plan.Ports))
        {
            BindFailures.Check(port.Kind, port.Setting, port.Address);
        }
        return Task.CompletedTask;
    }

    /// <summary>Creates all listeners, then binds their ports. Returns the <see cref="Ports"/> with their addresses.</summary>
    public async Task<IReadOnlyList<BoundListener>> StartAsync(ServerParts parts)
    {
        IListener[] listeners = [.. plans.Select(plan => Add(plan.Create(parts)))];

        // Most of the time goes into loading code, which several cores can do at once.
        IReadOnlyList<IPEndPoint>[] addresses = await Task.WhenAll(listeners.Select(listener => Task.Run(listener.StartAsync)));
        return [.. plans.SelectMany((plan, i) => Bound(plan, listeners[i], addresses[i]))];
    }

    public void NoteStopping() => Array.ForEach(Created, static listener => listener.NoteStopping());

    /// <summary>See <see cref="IListener.DropConnections"/>. With <paramref name="forGood"/>, it also holds for listeners that do not exist yet.</summary>
    public void DropConnections(bool forGood)
    {
        lock (_gate)
        {
            _dropsAll |= forGood;
        }
        Array.ForEach(Created, listener => listener.DropConnections(forGood));
    }

    public Task StopAsync(CancellationToken ct) => Task.WhenAll(Created.Select(listener => listener.StopAsync(ct)));

    public async ValueTask DisposeAsync() => await Task.WhenAll(Created.Select(static listener => listener.DisposeAsync().AsTask()));

    private static IEnumerable<BoundListener> Bound(ListenerPlan plan, IListener listener, IReadOnlyList<IPEndPoint> addresses) =>
        plan.Ports.Zip(addresses, (port, address) => port.IsForProbes
            ? null : new BoundListener(port.Protocol, port.Name, address, () => listener.CountConnections(port), port.Tls)).OfType<BoundListener>();

    private IListener Add(IListener listener)
    {
        lock (_gate)
        {
            _created.Add(listener);
            if (_dropsAll)
            {
                listener.DropConnections(forGood: true);
            }
        }
        return listener;
    }
}
