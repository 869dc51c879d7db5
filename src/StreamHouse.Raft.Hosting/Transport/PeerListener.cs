using System.Net;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Builds the web server for the streams of the peers. It is separate from any server of the application.</summary>
internal static class PeerListener
{
    public static WebApplication Create(IPEndPoint address, int frameBytesMax, ITransportEvents events)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(address, listener => listener.Protocols = HttpProtocols.Http2);
            kestrel.Limits.MaxConcurrentConnections = 4096;
            kestrel.Limits.Http2.MaxStreamsPerConnection = 2;
            kestrel.Limits.Http2.InitialConnectionWindowSize = 4 << 20;
            kestrel.Limits.Http2.InitialStreamWindowSize = 4 << 20;
            kestrel.Limits.Http2.MaxFrameSize = 1 << 20;
        });

        // A frame is only decoded and queued, so it needs no thread of its own.
        builder.WebHost.UseSockets(sockets => sockets.UnsafePreferInlineScheduling = true);
        PeerService service = new(() => events);
        builder.Services.AddSingleton(service).AddSingleton<IServiceMethodProvider<PeerService>>(service).AddSingleton<IHostLifetime, NoSignals>();
        builder.Services.AddRoutingCore().AddGrpc(grpc => (grpc.MaxReceiveMessageSize, grpc.CompressionProviders) = (frameBytesMax, []));
        WebApplication server = builder.Build();
        server.MapGrpcService<PeerService>();
        return server;
    }

    /// <summary>Leaves SIGTERM and Ctrl+C to the application.</summary>
    private sealed class NoSignals : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
