using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>A real unified server with its metadata in a real PostgreSQL.</summary>
public sealed class UnifiedPostgresTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-test-").FullName;
    private readonly Dictionary<string, string> _environment = [];

    public async ValueTask InitializeAsync() => _environment["DATABASE_URL"] = await PostgresServer.CreateDatabaseAsync();

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_folder, recursive: true);
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task It_continues_at_once_after_a_kill_and_keeps_others_out()
    {
        string local, remote;
        await using (ServerProcess server = await TestSite.Quiet.In(_folder).StartProcessAsync(_environment))
        {
            await using ServerProcess other = TestSite.Busy.With("StartTimeout=0s").LaunchProcess(_environment);
            (await other.WaitForExitAsync()).ShouldBe(ExitCode.ClusterInUse, other.Log);
            other.Log.ShouldContain("a unified server");

            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            local = await channel.CreateTopicAsync(durability: TopicDurability.Local);
            remote = await channel.CreateTopicAsync(durability: TopicDurability.Object);
            await channel.ProduceAsync(local, 0, "a", "b");
            await channel.ProduceAsync(remote, 0, "c");
            await server.KillAsync();
        }
        File.Exists(Path.Combine(_folder, "metadata.db")).ShouldBeFalse();

        await using EmbeddedServer next = await TestSite.Busy.In(_folder).With($"Postgres:Url={_environment["DATABASE_URL"]}").StartEmbeddedAsync();
        next.Log.ShouldNotContain("may still run");
        using GrpcChannel again = GrpcChannel.ForAddress(next.Grpc);
        (await again.FetchAsync(local, 0, 0)).ShouldBe([(0L, "a"), (1L, "b")]);
        (await again.FetchAsync(remote, 0, 0)).ShouldBe([(0L, "c")]);
        await next.StopAsync();
    }

    [Fact]
    public async Task A_folder_with_metadata_of_its_own_is_refused()
    {
        await using (EmbeddedServer server = await TestSite.Busy.In(_folder).StartEmbeddedAsync())
        {
            await server.StopAsync();
        }

        await using ServerProcess next = TestSite.Busy.In(_folder).LaunchProcess(_environment);

        (await next.WaitForExitAsync()).ShouldBe(ExitCode.DataRefused, next.Log);
    }

    [Fact]
    public async Task An_unusable_database_is_an_error_at_the_start()
    {
        _environment["DATABASE_URL"] += ";Database=nowhere";

        await using ServerProcess server = TestSite.Busy.LaunchProcess(_environment);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.DataRefused, server.Log);
        server.Log.ShouldContain("CREATE DATABASE");
    }
}
