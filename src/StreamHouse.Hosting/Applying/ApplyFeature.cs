using StreamHouse.ApplyFiles;
using StreamHouse.Services.Features;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Applying;

/// <summary>Registers the service behind <c>streamctl apply</c> and <c>streamctl export</c>.</summary>
internal static class ApplyFeature
{
    public static ServerBuilder AddApply(this ServerBuilder server) => server.AddToPort(BoundListener.Grpc, new WebModule
    {
        // A request has the accepted losses besides the file.
        Register = static (services, _) => services.AddSingleton<ApplyService>().AddGrpc()
            .AddServiceOptions<ApplyService>(static grpc => grpc.MaxReceiveMessageSize = 2 * ApplyFile.BytesMax),
        Map = static app => app.MapGrpcService<ApplyService>(),
    });
}
