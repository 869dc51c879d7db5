using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Servers of a fleet keep nothing on their disks, so they can run in a container with a read-only file system.</summary>
public sealed class ReadOnlyRootTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task A_server_of_a_fleet_needs_no_disk()
    {
        using TempFolder folder = new();
        // Only the test's folder stays writable, for the file that tells the test the server's ports.
        string readOnly = $"exec unshare --mount sh -c 'mount --bind {folder.Path} {folder.Path} "
            + "&& mount -o remount,bind,ro / && exec \"$0\" \"$@\"' \"$0\" \"$@\"";
        Dictionary<string, string> environment = new(s3.Environment)
        {
            ["AGENT_ID"] = "a", ["DATABASE_URL"] = await PostgresServer.CreateDatabaseAsync(),
        };
        await using (ServerProcess server = await TestSite.Busy.In(folder.Path)
            .With("Mode=Distributed", $"EndpointsFile={folder.Path}/endpoints.json")
            .StartProcessAsync(environment, shell: readOnly))
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            string topic = await channel.CreateTopicAsync();
            await channel.ProduceAsync(topic, 0, "a", "b");
            (await channel.FetchAsync(topic, 0, 0)).ShouldBe([(0L, "a"), (1L, "b")]);

            Directory.GetFileSystemEntries(folder.Path).ShouldBe([Path.Combine(folder.Path, "endpoints.json")]);
            (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);
        }
    }
}
