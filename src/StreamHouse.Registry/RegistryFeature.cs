using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Registry.Calls;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Rest;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Settings;

namespace StreamHouse.Registry;

/// <summary>Registers the schema registry with a server: Confluent's routes on the HTTP port, and a gRPC service.</summary>
internal static class RegistryFeature
{
    // A schema of the largest size fits, even with three bytes for each character.
    private const int RequestBytesMax = 4 << 20;

    private static readonly WebModule Service = new()
    {
        Register = static (services, parts) => AddParts(services, parts).AddSingleton<SchemaTrial>().AddSingleton<SchemaService>().AddGrpc()
            .AddServiceOptions<SchemaService>(
                grpc => grpc.MaxReceiveMessageSize = Math.Min(parts.Settings.Get<GrpcOptions>().RequestMessageBytesMax, RequestBytesMax)),
        Map = static app => app.MapGrpcService<SchemaService>().WithMetadata(new Metered(QuotaKind.FetchedBytes)),
    };

    private static readonly WebModule Routes = new()
    {
        Register = static (services, parts) => AddParts(services, parts), BeforeLogin = RestErrors.Use, Map = RestRoutes.Map,
    };

    public static ServerBuilder AddRegistry(this ServerBuilder server) => server
        .AddSettings(OptionSection.Of<RegistryOptions>("Registry"))
        .AddToPort(BoundListener.Http, Routes).AddToPort(BoundListener.Grpc, Service).AddToPort(BoundListener.Peers, Service);

    private static IServiceCollection AddParts(IServiceCollection services, ServerParts parts) =>
        services.AddSingleton(parts.Get<SchemaRegistry>().Parts).AddSingleton(parts.Get<SchemaRegistry>().Schemas);
}
