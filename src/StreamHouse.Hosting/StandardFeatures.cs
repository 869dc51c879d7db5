using StreamHouse.FrontEnds.Grpc;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Hosting.Applying;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Registry;
using StreamHouse.Services.Features;

namespace StreamHouse.Hosting;

/// <summary>The features of every server. A new feature adds one call here.</summary>
internal static class StandardFeatures
{
    private static readonly Lazy<SettingCatalog> Catalog = new(static () => new SettingCatalog(Create()));

    /// <summary>The settings of a server with no further features.</summary>
    public static SettingCatalog Settings => Catalog.Value;

    public static ServerBuilder Create() => new ServerBuilder().AddCore().AddKafka().AddGrpc().AddHttp().AddPeers(ClusterSettings.PeerPortOf).AddRegistry().AddApply();
}
