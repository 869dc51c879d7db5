using StreamHouse.Services.Listening;
using StreamHouse.Services.Settings;

namespace StreamHouse.Services.Features;

/// <summary>
/// Collects what the features bring to a server: settings, checks, listeners and routes. Each feature has one extension method, such as
/// <c>AddKafka</c>. The host knows nothing else of it. Any number of servers can start from one builder.
/// </summary>
internal sealed class ServerBuilder
{
    private readonly List<OptionSection> _sections = [];
    private readonly List<Func<ServerSettings, IEnumerable<string>>> _checks = [];
    private readonly List<Func<ServerSettings, ServerTls, ListenerPlan?>> _listeners = [];
    private readonly List<(string Protocol, WebModule Module)> _modules = [];

    public IReadOnlyList<OptionSection> Sections => _sections;

    public IReadOnlyList<Func<ServerSettings, IEnumerable<string>>> Checks => _checks;

    public ServerBuilder AddSettings(params IEnumerable<OptionSection> sections)
    {
        _sections.AddRange(sections);
        return this;
    }

    /// <summary>Adds a check of settings in several sections. Each of its messages begins with the key of a setting.</summary>
    public ServerBuilder AddCheck(Func<ServerSettings, IEnumerable<string>> findProblems)
    {
        _checks.Add(findProblems);
        return this;
    }

    /// <summary>Adds a listener. Its plan is null if the settings turn it off.</summary>
    public ServerBuilder AddListener(Func<ServerSettings, ServerTls, ListenerPlan?> plan)
    {
        _listeners.Add(plan);
        return this;
    }

    /// <summary>Adds services and routes to the web port with this <see cref="PlannedPort.Protocol"/>. Any feature may own that port.</summary>
    public ServerBuilder AddToPort(string protocol, WebModule module)
    {
        _modules.Add((protocol, module));
        return this;
    }

    /// <summary>Plans the listeners of one server.</summary>
    public IReadOnlyList<ListenerPlan> Plan(ServerSettings settings, ServerTls tls) =>
        [.. _listeners.Select(plan => plan(settings, tls)).OfType<ListenerPlan>()];

    /// <summary>Plans a web port that serves all modules of its protocol.</summary>
    public ListenerPlan PlanWeb(PlannedPort port, Func<ConnectionLimits, int> connectionsMax) => new(
        [port],
        parts => new WebPort(
            port, connectionsMax(parts.Get<ConnectionLimits>()), [.. _modules.Where(m => m.Protocol == port.Protocol).Select(m => m.Module)], parts));
}
