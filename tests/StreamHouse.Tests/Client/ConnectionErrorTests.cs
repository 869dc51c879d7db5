using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.Services.Security.Web;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.Rpc;

namespace StreamHouse.Tests.Client;

/// <summary>What users read if an address is wrong, and calls over TLS.</summary>
public sealed class ConnectionErrorTests
{
    private const string WrongPort = "The server does not speak gRPC at this port. Use the gRPC port";

    [Fact]
    public async Task Http_port_is_told_apart_from_the_grpc_port()
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        await using HttpTestServer server = await HttpTestServer.StartAsync(engine.Broker);
        using TcpListener relay = new(IPAddress.Loopback, 0);
        relay.Start();
        _ = RelayAsync(relay, server.Client.BaseAddress!.Port);

        (await MessageAsync($"http://{relay.LocalEndpoint}")).ShouldStartWith(WrongPort);
    }

    [Fact]
    public void Refusal_of_the_http_port_is_recognized_whenever_it_arrives()
    {
        HttpProtocolException refusal = new(0xd, "HTTP_1_1_REQUIRED", null);
        foreach (Exception? cause in new[] { null, new IOException("The request was aborted.", refusal), refusal })
        {
            RpcException failure = new(new Status(StatusCode.Internal, "", new HttpRequestException("The request failed.", cause)));

            ErrorMapping.ToException(failure).Message.ShouldStartWith(WrongPort);
        }
    }

    [Fact]
    public void Unknown_method_points_to_the_servers_version() =>
        ErrorMapping.ToException(new RpcException(new Status(StatusCode.Unimplemented, "Method is unimplemented.")))
            .Message.ShouldBe("Method is unimplemented. If this server is older than the client, ask an upgraded one.");

    [Fact]
    public async Task Server_that_does_not_accept_the_connection_is_named_as_the_cause()
    {
        using Socket full = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        full.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        full.Listen(0);
        // The kernel completes one connection for the backlog of 0, and ignores the next.
        using TcpClient first = new();
        await first.ConnectAsync((IPEndPoint)full.LocalEndPoint!);

        (await MessageAsync($"http://{full.LocalEndPoint}", connectTimeoutMs: 300)).ShouldContain("ConnectTimeout");
    }

    [Fact]
    public async Task Calls_work_over_tls_and_a_certificate_that_is_not_trusted_is_told()
    {
        using RSA key = RSA.Create(2048);
        CertificateRequest request = new("CN=localhost", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        using X509Certificate2 certificate = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(1));
        await using EngineRig engine = await EngineRig.StartAsync();
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(
            engine.Broker, register: services => services.Configure<KestrelServerOptions>(kestrel => kestrel.ConfigureEndpointDefaults(listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.UseLimits();
                listen.Use(listen.ApplicationServices.GetRequiredService<ConnectionBuffers>().ServeAsync);
                listen.UseHttps(certificate);
            })));
        string address = $"https://localhost:{server.Address.Port}";
        SslClientAuthenticationOptions trusting = new()
        {
            RemoteCertificateValidationCallback = (_, presented, _, _) => presented?.GetCertHashString() == certificate.GetCertHashString(),
        };
        await using StreamHouseClient client = new(PatientClient.Options(address) with { Tls = trusting });

        await client.Admin.CreateTopicAsync(new NewTopic("t"));

        (await MessageAsync(address)).ShouldStartWith("The TLS handshake failed: The remote certificate");
    }

    // Passes on the server's bytes, but not its reset. Otherwise a write of the client could fail before the client has read the response.
    private static async Task RelayAsync(TcpListener relay, int port)
    {
        using TcpClient client = await relay.AcceptTcpClientAsync();
        _ = RelayAsync(relay, port);
        using TcpClient server = new();
        await server.ConnectAsync(IPAddress.Loopback, port);
        (NetworkStream near, NetworkStream far) = (client.GetStream(), server.GetStream());
        byte[] preface = new byte[24];
        await near.ReadExactlyAsync(preface);
        await far.WriteAsync(preface);
        await Task.WhenAll(far.CopyToAsync(near), near.CopyToAsync(Stream.Null));
    }

    // Makes one attempt and gives it much time. The back-off is too long for a second one.
    private static async Task<string> MessageAsync(string address, int connectTimeoutMs = 120_000)
    {
        await using StreamHouseClient client = new(new StreamHouseClientOptions
        {
            Addresses = [address],
            CallTimeout = Eventually.Limit,
            ConnectTimeout = TimeSpan.FromMilliseconds(connectTimeoutMs),
            Retry = PatientClient.NoRetry,
        });
        return (await Should.ThrowAsync<StreamHouseException>(client.Admin.GetTopicAsync("t"))).Message;
    }
}
