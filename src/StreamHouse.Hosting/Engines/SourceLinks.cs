using StreamHouse.Broker.Links;
using StreamHouse.Hosting.Stores;
using StreamHouse.Links;
using StreamHouse.Links.Settings;
using StreamHouse.Services.Settings;

namespace StreamHouse.Hosting.Engines;

/// <summary>Creates the links of the settings. None connects before the engine asks it.</summary>
internal static class SourceLinks
{
    // A server that only uploads its node log must not copy more records into it.
    public static Dictionary<string, IRemoteLog> Open(ServerSettings settings, Undo undo) => settings.GetNamed<SourceOptions>()
        .Where(_ => !settings.Get<ServerOptions>().Drain)
        .ToDictionary(static link => link.Name, IRemoteLog (link) => undo.Keep(new KafkaLink(link.Options)), StringComparer.OrdinalIgnoreCase);
}
