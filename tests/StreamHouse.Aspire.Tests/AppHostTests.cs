using System.Net;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Confluent.Kafka;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using StreamHouse.Aspire.Hosting;
using StreamHouse.Client;

namespace StreamHouse.Aspire.Tests;

/// <summary>Starts the sample's AppHost with Aspire's real orchestrator.</summary>
public sealed class AppHostTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-aspire-").FullName;
    private readonly CancellationTokenSource _patience = new(2 * Eventually.Limit);

    public AppHostTests()
    {
        // Aspire looks for a container engine, and must not find the one of this machine.
        Environment.SetEnvironmentVariable("DOCKER_HOST", $"unix://{_folder}/no-engine");
        Environment.SetEnvironmentVariable("CONTAINER_HOST", $"unix://{_folder}/no-engine");
        Environment.SetEnvironmentVariable("OTEL_SDK_DISABLED", "true");
        Environment.SetEnvironmentVariable("DOTNET_CLI_TELEMETRY_OPTOUT", "1");
        // A developer's shell may have this for another program. The server would refuse to start with this value.
        Environment.SetEnvironmentVariable("DATABASE_URL", "mysql://another-program");
    }

    private CancellationToken Ct => _patience.Token;

    [Fact]
    public async Task Sample_runs_without_a_container_and_leaves_no_data()
    {
        string killedRun = Directory.CreateDirectory(Path.Combine(_folder, ".aspire", "streamhouse", $"{int.MaxValue}-killed")).FullName;
        await using (IDistributedApplicationTestingBuilder builder = await CreateBuilderAsync())
        {
            IResourceBuilder<StreamHouseTopicResource> prices = builder.CreateResourceBuilder<StreamHouseResource>("events")
                .AddTopic("prices", partitions: 2, new Dictionary<string, string> { ["cleanup.policy"] = "compact" }, topicName: "shop.prices");
            builder.CreateResourceBuilder<ProjectResource>("worker").WithReference(prices).WaitFor(prices);
            string file = Path.Combine(_folder, "streams.yaml");
            await File.WriteAllTextAsync(file, "topics: [{name: declared, partitions: 2}]", Ct);
            builder.CreateResourceBuilder<StreamHouseResource>("events").WithApplyFile(file);
            builder.AddStreamHouse("mistyped").WithProgram("no/such/streamhouse");
            await using DistributedApplication app = await StartAsync(builder);

            await app.ResourceNotifications.WaitForResourceHealthyAsync("prices", Ct);
            ResourceEvent events = await app.ResourceNotifications.WaitForResourceHealthyAsync("events", Ct);

            (await TopicsAsync(app, "events")).ShouldBe(["declared 2 ", "orders 3 ", "receipts 1 ", "shop.prices 2 compact"]);
            using HttpClient http = new();
            http.DefaultRequestHeaders.Accept.ParseAdd("text/html");
            string link = events.Snapshot.Urls.Single(static url => url.DisplayProperties.DisplayName == "Console").Url;
            using HttpResponseMessage console = await http.GetAsync(link, Ct);
            (console.StatusCode, console.Content.Headers.ContentType?.MediaType).ShouldBe((HttpStatusCode.OK, "text/html"));
            (await OrderAsync((await app.GetConnectionStringAsync("events", Ct))!, "two lamps")).ShouldBe("two lamps");
            app.ResourceNotifications.TryGetCurrentState("worker", out ResourceEvent? worker).ShouldBeTrue();
            worker.Snapshot.EnvironmentVariables.Single(static variable => variable.Name == "PRICES_TOPICNAME").Value.ShouldBe("shop.prices");
            await app.ResourceNotifications.WaitForResourceAsync("mistyped", KnownResourceStates.FailedToStart, Ct);
            (await LogLineAsync(app, "mistyped", "does not exist")).ShouldContain(Path.Combine("no", "such", "streamhouse"));
            Directory.Exists(killedRun).ShouldBeFalse();
            Directory.GetFiles(_folder, "endpoints.json", SearchOption.AllDirectories).ShouldHaveSingleItem();

            // An AppHost's Run stops the application, but does not dispose of it.
            await app.StopAsync(Ct);
            Directory.GetFileSystemEntries(Path.GetDirectoryName(killedRun)!).ShouldBeEmpty();
        }
    }

    [Fact, Long("It starts two AppHosts.")]
    public async Task Data_folder_outlives_a_run_and_its_topics_follow_the_next()
    {
        await RunAsync(
            static kept => kept.WithTopic("grown", 1).WithTopic("shrunk", 3).WithTopic("forgotten", 1).WithTopic("used", 1),
            async app =>
            {
                await app.ResourceNotifications.WaitForResourceHealthyAsync("kept", Ct);
                await using StreamHouseClient client = new(app.GetEndpoint("kept", "grpc").ToString());
                await using Producer producer = client.CreateProducer();
                await producer.SendAsync("used", "key", "value", ct: Ct);
            });

        await RunAsync(
            static kept => kept.WithTopic("no spaces").WithTopic("shrunk", 2).WithTopic("used", 2)
                .WithTopic("grown", 4, new Dictionary<string, string> { ["cleanup.policy"] = "compact" }),
            async app =>
            {
                Exception refusal = await Should.ThrowAsync<Exception>(() => app.ResourceNotifications.WaitForResourceHealthyAsync("kept", Ct));
                refusal.Message.ShouldContain("The topic 'no spaces' of 'kept' cannot be created");
                (await TopicsAsync(app, "kept")).ShouldBe(["forgotten 1 ", "grown 4 compact", "shrunk 3 ", "used 1 "]);
            });

        async Task RunAsync(Action<IResourceBuilder<StreamHouseResource>> declare, Func<DistributedApplication, Task> check)
        {
            await using IDistributedApplicationTestingBuilder builder = await CreateBuilderAsync();
            builder.Resources.Clear();
            declare(builder.AddStreamHouse("kept").WithDataFolder(Path.Combine(_folder, "kept data")));
            await using DistributedApplication app = await StartAsync(builder);
            await check(app);
        }
    }

    [Fact]
    public void Wrong_declarations_fail_at_once()
    {
        IDistributedApplicationBuilder builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { DisableDashboard = true });
        IResourceBuilder<StreamHouseResource> events = builder.AddStreamHouse("events").WithTopic("orders");

        Should.Throw<ArgumentException>(() => events.AddTopic("orders")).Message.ShouldContain("already has the topic 'orders'");
        Should.Throw<ArgumentOutOfRangeException>(() => events.WithTopic("empty", partitions: 0)).ParamName.ShouldBe("partitions");
        Should.Throw<ArgumentOutOfRangeException>(() => builder.AddStreamHouse("other", httpPort: 0)).ParamName.ShouldBe("httpPort");
        Should.Throw<ArgumentException>(() => events.WithDataFolder(" "));
    }

    public void Dispose()
    {
        _patience.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<IDistributedApplicationTestingBuilder> CreateBuilderAsync()
    {
        IDistributedApplicationTestingBuilder builder =
            await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(["--ASPIRE_VERSION_CHECK_DISABLED=true"], Ct);
        builder.Configuration["Aspire:Store:Path"] = _folder;
        builder.Services.AddLogging(static logs => logs.ClearProviders().AddProvider(new TestLog(TestContext.Current.TestOutputHelper!)));
        return builder;
    }

    private async Task<DistributedApplication> StartAsync(IDistributedApplicationTestingBuilder builder)
    {
        DistributedApplication app = await builder.BuildAsync(Ct);
        await app.StartAsync(Ct);
        return app;
    }

    private async Task<string[]> TopicsAsync(DistributedApplication app, string server)
    {
        await using StreamHouseClient client = new(app.GetEndpoint(server, "grpc").ToString());
        return await client.Admin.ListTopicsAsync(ct: Ct).Where(static topic => !topic.Name.StartsWith('_'))
            .Select(static topic => $"{topic.Name} {topic.Partitions} {topic.Config.GetValueOrDefault("cleanup.policy")}").ToArrayAsync(Ct);
    }

    /// <summary>Sends an order with a Kafka client, and returns the worker's receipt. The worker uses StreamHouse's own client.</summary>
    private async Task<string> OrderAsync(string connectionString, string order)
    {
        connectionString.ShouldMatch(@"^127\.0\.0\.1:\d+$");
        using IProducer<Null, string> producer =
            new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = connectionString }).Build();
        await producer.ProduceAsync("orders", new Message<Null, string> { Value = order }, Ct);
        using IConsumer<Ignore, string> consumer =
            new ConsumerBuilder<Ignore, string>(new ConsumerConfig { BootstrapServers = connectionString, GroupId = "test" }).Build();
        consumer.Assign(new TopicPartitionOffset("receipts", 0, Offset.Beginning));
        return consumer.Consume(Ct).Message.Value;
    }

    private async Task<string> LogLineAsync(DistributedApplication app, string name, string text)
    {
        IResource resource = app.Services.GetRequiredService<DistributedApplicationModel>().Resources.Single(r => r.Name == name);
        return await app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(resource).SelectMany(static lines => lines)
            .Select(static line => line.Content).FirstAsync(line => line.Contains(text, StringComparison.Ordinal), Ct);
    }
}
