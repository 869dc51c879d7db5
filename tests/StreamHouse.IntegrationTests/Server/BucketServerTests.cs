using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>The real process with its objects in a bucket of a real S3 server.</summary>
public sealed class BucketServerTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Records_go_to_the_bucket_and_are_read_from_there_after_a_kill()
    {
        using TempFolder folder = new();
        string topic;
        await using (ServerProcess server = await TestSite.Busy.In(folder.Path).StartProcessAsync(s3.Environment))
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            topic = await channel.CreateTopicAsync(durability: TopicDurability.Object);
            (await channel.ProduceAsync(topic, 0, "a", "b")).Durability.ShouldBe(DurabilityReached.Object);
            GetStatusResponse status = await channel.UnaryAsync(AdminService.GetStatus, new GetStatusRequest());
            status.ObjectStore.ShouldContain(s3.Bucket);
            await server.KillAsync();
            server.Log.ShouldNotContain("TESTSECRET");
        }
        Directory.Exists(Path.Combine(folder.Path, "objects")).ShouldBeFalse();

        await using EmbeddedServer next = await TestSite.Busy.In(folder.Path).With(s3.Settings).StartEmbeddedAsync();
        using GrpcChannel again = GrpcChannel.ForAddress(next.Grpc);
        (await again.FetchAsync(topic, 0, 0)).ShouldBe([(0L, "a"), (1L, "b")]);
        using HttpClient http = new() { BaseAddress = next.Http };
        (await http.GetStringAsync("/health/ready", Ct)).ShouldContain("ready");
        next.Log.ShouldNotContain("TESTSECRET");
    }

    [Theory]
    [InlineData("AWS_SECRET_ACCESS_KEY", "wrong")]
    [InlineData("STREAMHOUSE_BUCKET", "no-such-bucket")]
    public async Task Wrong_key_or_bucket_is_refused_at_the_start(string variable, string value)
    {
        Dictionary<string, string> environment = s3.Environment;
        environment[variable] = value;

        await using ServerProcess server = TestSite.Busy.LaunchProcess(environment);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.ObjectStoreUnusable, server.Log);
        server.Log.ShouldContain(environment["STREAMHOUSE_BUCKET"]);
        server.Log.ShouldNotContain("Cannot start yet");
    }

    [Fact]
    public async Task Start_waits_while_the_store_answers_503_says_so_and_then_creates_the_missing_bucket()
    {
        using FaultyProxy proxy = new(s3.Endpoint);
        proxy.Break(StoreFault.SlowDown);
        Dictionary<string, string> environment = s3.Environment;
        environment["AWS_ENDPOINT_URL"] = proxy.Endpoint;
        environment["STREAMHOUSE_BUCKET"] = $"waited-{Guid.NewGuid():N}";
        await using ServerProcess server = TestSite.Busy.LaunchProcess(environment, args: ["--create-bucket"]);
        await server.WaitForLogAsync("Cannot start yet: The object store cannot be used");
        server.Log.ShouldContain("503");

        proxy.Heal();

        await server.WaitUntilReadyAsync();
        server.Log.ShouldContain($"Created bucket {environment["STREAMHOUSE_BUCKET"]}");
    }

    [Fact]
    public async Task Start_fails_if_the_store_does_not_recover_in_time()
    {
        using FaultyProxy proxy = new(s3.Endpoint);
        proxy.Break(StoreFault.SlowDown);
        Dictionary<string, string> environment = s3.Environment;
        environment["AWS_ENDPOINT_URL"] = proxy.Endpoint;

        await using ServerProcess server = TestSite.Busy.With("StartTimeout=2s").LaunchProcess(environment);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.ObjectStoreUnusable, server.Log);
        server.Log.ShouldContain("503");
    }
}
