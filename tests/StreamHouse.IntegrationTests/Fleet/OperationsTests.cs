using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>
/// Makes each fault of the table in docs/operate/troubleshooting.md, and runs the command of its row. Each test mends what it has broken.
/// </summary>
public sealed class OperationsTests(OperatedFleet shared, S3Server emptyBucket)
    : IClassFixture<OperatedFleet>, IClassFixture<S3Server>, IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-operations-").FullName;
    private readonly StreamHouseClient _client =
        new(new StreamHouseClientOptions { Addresses = [shared.Fleet.Nodes[2].Grpc], CallTimeout = Eventually.Limit });

    private TestFleet Fleet => shared.Fleet;

    private FleetNode Api => Fleet.Nodes[2];

    public async ValueTask InitializeAsync() => await Fleet.UntilSettledAsync();

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task The_store_answers_403()
    {
        FleetNode refused = Fleet.Nodes[0];
        int partition = (await _client.Admin.ListAssignmentsAsync("orders", refused.Name, ct: Ct).FirstAsync(Ct)).Partition.Partition;
        refused.Bucket.Break(StoreFault.ExpiredCredentials);
        Task<CliRun> producing = CliRun.RunAsync(new Uri(Api.Grpc), "produce", "orders", "--partition", $"{partition}", "x", "--timeout", "2m");

        string output = await FindCauseAsync("The store answers 403");

        refused.Bucket.Heal();
        output.ShouldMatch(@"\nnode-1: .*403");
        output.ShouldNotMatch(@"\nnode-2: .*403");
        output.ShouldMatch("node-3 +api ");
        (await producing).ExitCode.ShouldBe(0);
        await Fleet.UntilAsync(refused, "has no fault", a => a is { Fault: null });
    }

    [Fact]
    public async Task Objects_lie_in_the_folder_and_can_be_moved_to_the_bucket()
    {
        Dictionary<string, string> misspelt = emptyBucket.Environment;
        (misspelt["STREAMHOUSE_BUCKET"], misspelt["STREAMHOUSE_BUKET"]) = ("", emptyBucket.Bucket);
        await using (ServerProcess server = await TestSite.Busy.In(_folder).StartProcessAsync(misspelt))
        {
            using HttpCalls http = new(server.Http);
            await http.CreateTopicAsync("t", durability: "object");
            await http.ProduceAsync("t", """{"records":[{"value":"kept"}]}""");

            (await FindCauseAsync("Objects lie in the folder", server.Grpc)).ShouldMatch("warning .*STREAMHOUSE_BUKET");
            await server.StopAsync();
        }

        string objects = Path.Combine(_folder, "objects");
        using AmazonS3Client s3 = Connect();
        foreach (string file in Directory.EnumerateFiles(objects, "*", SearchOption.AllDirectories))
        {
            await s3.PutObjectAsync(new() { BucketName = emptyBucket.Bucket, Key = Path.GetRelativePath(objects, file), FilePath = file }, Ct);
        }
        await using ServerProcess mended = await TestSite.Busy.In(_folder).StartProcessAsync(emptyBucket.Environment);
        (await CliRun.RunAsync(mended.Grpc, "status")).Output.ShouldNotContain("a folder");
        using HttpCalls reader = new(mended.Http);
        (await reader.ReadAsync("/v1/topics/t/partitions/0/records?offset=0")).Select(r => (string?)r["value"]).ShouldBe(["kept"]);
    }

    [Fact]
    public async Task An_agent_leads_nothing_and_partitions_have_no_leader_when_the_other_dies()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        limit.CancelAfter(Eventually.Limit * 2);
        await using IAsyncEnumerator<ClusterEvent> events = _client.Admin.WatchClusterAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        await UntilEventAsync(ClusterEventKind.Present);
        await _client.Admin.DrainAgentAsync("node-2", ct: Ct);
        await Fleet.UntilAsync(Fleet.Nodes[1], "leads nothing", a => a is { Partitions: 0 });

        (await FindCauseAsync("An agent leads nothing")).ShouldMatch("leads +none");

        await Fleet.Nodes[0].KillAsync();

        // The column LOAD appears with the agents' first report, which depends on the fleet's age.
        (await FindCauseAsync("A partition has no leader"))
            .ShouldMatch(@"orders +3 +offline +none +\d{4}-\S+Z +([\d.]+ \w*B/s +)?Its last leader was 'node-1'");

        await UntilEventAsync(ClusterEventKind.Lost);
        await _client.Admin.DrainAgentAsync("node-2", undo: true, Ct);
        await Fleet.Nodes[0].StartAsync();
        await UntilEventAsync(ClusterEventKind.Joined);

        async Task UntilEventAsync(ClusterEventKind kind)
        {
            do
            {
                (await events.MoveNextAsync()).ShouldBeTrue();
            }
            while (events.Current.Kind != kind || events.Current.Agent.Id != "node-1");
        }
    }

    [Fact]
    public async Task One_group_stands_still_and_the_lag_of_another_grows()
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        Task load = Task.WhenAll(
            ProduceAsync(stop.Token), ConsumeAsync("billing", Timeout.InfiniteTimeSpan, stop.Token),
            ConsumeAsync("shipping", TimeSpan.FromMilliseconds(100), stop.Token));
        try
        {
            (await FindCauseAsync("A group stands still", null, "--for", "1s")).ShouldContain("(client billing-app on ");
            (await FindCauseAsync("Lag grows", null, "--for", "1s")).ShouldContain("arrived while they committed");
        }
        finally
        {
            await stop.CancelAsync();
            await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }
    }

    [Fact]
    public async Task A_server_is_not_ready()
    {
        (await CliRun.RunAsync(new Uri(Api.Grpc), "agent", "drain", Api.Name)).Output.ShouldContain("reports that it is not ready");

        await FindCauseAsync("A server is not ready");

        await _client.Admin.DrainAgentAsync(Api.Name, undo: true, Ct);
        using HttpCalls http = new(Api.Http);
        await http.UntilFailingAsync([]);
    }

    [Fact]
    public async Task The_commands_of_the_cluster_API_work()
    {
        string output = await FleetGuide.RunAsync(FleetGuide.ClusterApi, Api, [], _folder);

        TestContext.Current.TestOutputHelper!.WriteLine(output);
        output.ShouldContain("node-1 leads orders/3 now.");
        output.ShouldMatch("Z  present  node-");
    }

    [Fact]
    public async Task The_commands_for_routine_work_make_a_backup_and_the_rule_of_the_bucket()
    {
        foreach (string page in FleetGuide.Routines)
        {
            await FleetGuide.RunAsync(page, Api, new(shared.S3.Environment) { ["DATABASE_URL"] = Fleet.DatabaseUrl }, _folder);
        }

        (await Tool.RunAsync("pg_restore", ["--file=-", "--table=topics", "streamhouse.dump"], "", _folder)).Output.ShouldContain("orders");
        using AmazonS3Client s3 = Connect();
        LifecycleRule rule = (await s3.GetLifecycleConfigurationAsync(shared.S3.Bucket, Ct)).Configuration.Rules.ShouldHaveSingleItem();
        rule.AbortIncompleteMultipartUpload.DaysAfterInitiation.ShouldBe(1);
    }

    /// <summary>Repeats the command of a symptom until it shows the cause that the table names. Returns its output.</summary>
    private async Task<string> FindCauseAsync(string symptom, Uri? server = null, params string[] options)
    {
        string[] row = (await File.ReadAllLinesAsync(Path.Combine(GuidePages.Root, FleetGuide.Troubleshooting), Ct))
            .Single(line => line.StartsWith($"| [{symptom}]", StringComparison.Ordinal)).Split('`');
        (string command, string cause) = (row[1], row[3]);
        CliRun run = await Eventually.ValueAsync(
            () => CliRun.RunAsync(server ?? new Uri(Api.Grpc), [.. command.Split(' ').Skip(1), .. options]),
            last => last.Output.Contains(cause, StringComparison.Ordinal),
            $"'{command}' shows '{cause}'",
            last => last.Output + last.Error);
        TestContext.Current.TestOutputHelper!.WriteLine($"$ {command}\n{run.Output}");
        return run.Output;
    }

    private async Task ProduceAsync(CancellationToken ct)
    {
        await using Producer producer = _client.CreateProducer();
        using PeriodicTimer pace = new(TimeSpan.FromMilliseconds(200));
        while (await pace.WaitForNextTickAsync(ct))
        {
            await Task.WhenAll(Enumerable.Range(0, 40).Select(i => producer.SendAsync("orders", new[] { (byte)i }, "v"u8, ct: ct).AsTask()));
        }
    }

    private async Task ConsumeAsync(string group, TimeSpan workPerRecord, CancellationToken ct)
    {
        GroupMemberOptions member = new() { ClientId = $"{group}-app", AutoCommitInterval = TimeSpan.FromMilliseconds(200) };
        await using Consumer consumer = _client.CreateConsumer(new ConsumerOptions { Group = group, Membership = member });
        consumer.Subscribe(["orders"]);
        await foreach (ConsumedRecord _ in consumer.WithCancellation(ct))
        {
            await RealTime.PassAsync(workPerRecord, ct);
        }
    }

    private AmazonS3Client Connect() => new(
        new BasicAWSCredentials(emptyBucket.Options.AccessKeyId, emptyBucket.Options.SecretAccessKey),
        new AmazonS3Config
        {
            ServiceURL = emptyBucket.Endpoint, ForcePathStyle = true, AuthenticationRegion = "us-east-1",
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
        });
}
