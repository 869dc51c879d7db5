using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>One server for all tests of a class. Each test creates its own topics.</summary>
public sealed class SharedServer : IAsyncLifetime
{
    internal EmbeddedServer Server { get; private set; } = null!;

    internal GrpcChannel Channel { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        // Tests write records with old times, which retention would delete soon after a checkpoint has uploaded them.
        Server = await EmbeddedServer.StartAsync(null, "Lifecycle:RetentionInterval=1d");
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
