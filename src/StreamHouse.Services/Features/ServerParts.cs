using StreamHouse.Services.Settings;

namespace StreamHouse.Services.Features;

/// <summary>The objects that all listeners of one server share, by their type. The host owns them, and adds them before any listener exists.</summary>
internal sealed class ServerParts(ServerSettings settings)
{
    private readonly Dictionary<Type, object> _parts = new() { [typeof(ServerSettings)] = settings };

    public ServerSettings Settings => settings;

    /// <summary>Adds a part, unless it is null.</summary>
    public ServerParts Add<T>(T? part)
        where T : class
    {
        if (part is not null)
        {
            _parts.Add(typeof(T), part);
        }
        return this;
    }

    /// <summary>Returns a part that every server has.</summary>
    public T Get<T>()
        where T : class => Find<T>() ?? throw new InvalidOperationException($"The server has no {typeof(T).Name}.");

    /// <summary>Returns a part, or null if this server has none.</summary>
    public T? Find<T>()
        where T : class => (T?)_parts.GetValueOrDefault(typeof(T));

    /// <summary>Registers all parts as singletons.</summary>
    public void AddTo(IServiceCollection services)
    {
        foreach ((Type type, object part) in _parts)
        {
            services.AddSingleton(type, part);
        }
    }
}
