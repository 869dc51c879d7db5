using System.Net.Security;
using System.Net.Sockets;
using StreamHouse.Services.Tls;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Server;

/// <summary>The log blames TLS only for a handshake that the other end has refused or spoiled.</summary>
public sealed class HandshakeLogTests : FolderTest
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_leaves_is_not_blamed_but_one_without_TLS_is(bool speaksTls)
    {
        using TestAuthority authority = new(Folder, "ca");
        (string certificate, string key) = authority.Issue("server");
        await using EmbeddedServer server = await TestSite.Quiet.With($"TlsCertificatePath={certificate}", $"TlsKeyPath={key}").StartEmbeddedAsync();
        using TcpClient client = new();
        await client.ConnectAsync(server.Http.Host, server.Http.Port);
        NetworkStream stream = client.GetStream();

        await stream.WriteAsync(speaksTls ? await MakeClientHelloAsync() : "GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        client.Client.Shutdown(SocketShutdown.Send);
        await stream.CopyToAsync(Stream.Null);
        await server.StopAsync();

        server.Log.Contains(ListenerTls.NoHandshake, StringComparison.Ordinal).ShouldBe(!speaksTls, server.Log);
    }

    private static async Task<byte[]> MakeClientHelloAsync()
    {
        using MemoryStream silent = new();
        await using SslStream tls = new(silent, leaveInnerStreamOpen: true);
        await Should.ThrowAsync<IOException>(() => tls.AuthenticateAsClientAsync("localhost"));
        return silent.ToArray();
    }
}
