using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>Starts web servers on free ports of the loopback address.</summary>
internal static class MockHttp
{
    public static async Task<WebApplication> StartAsync(
        RequestDelegate respond, HttpProtocols protocols = HttpProtocols.Http1, X509Certificate2? certificate = null)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
        {
            port.Protocols = protocols;
            _ = certificate is null ? port : port.UseHttps(certificate);
        }));
        WebApplication app = builder.Build();
        app.Run(respond);
        await app.StartAsync();
        return app;
    }

    /// <summary>Answers every call as a gRPC server without that service does.</summary>
    public static Task<WebApplication> StartOlderServerAsync(Action? called = null) => StartAsync(
        context =>
        {
            called?.Invoke();
            context.Response.ContentType = "application/grpc";
            context.Response.Headers["grpc-status"] = "12";
            return Task.CompletedTask;
        },
        HttpProtocols.Http2);
}
