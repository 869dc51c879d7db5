using Grpc.Net.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>One server for all tests of a class. Each test creates its own topics.</summary>
public sealed class SharedServer : IAsyncLifetime
{
    internal EmbeddedServer Server { get; private set; } = null!;

    internal GrpcChannel Channel { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await TestSite.Quiet.StartEmbeddedAsync();
        Channel = GrpcChannel.ForAddress(Server.Grpc);
    }

    public async ValueTask DisposeAsync()
    {
        Channel?.Dispose();
        if (Server is not null)
        {
            await Server.DisposeAsync();
        }
    }
}
