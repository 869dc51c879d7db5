using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// Killing the server while its object store fails loses, duplicates or moves no record acknowledged to an old or a new librdkafka, and no commit of
/// their group. Runs one round for each fault of the store, or 200 with <c>STREAMHOUSE_TEST_LONG=1</c>. <c>STREAMHOUSE_AUDIT_ROUNDS</c> sets another
/// number, and <c>STREAMHOUSE_AUDIT_SEED</c> repeats a run's random choices.
/// </summary>
public sealed class KafkaCrashAuditTests(S3Server s3, ITestOutputHelper output) : IClassFixture<S3Server>
{
    private const string Group = "audit";
    private const int LastingProducers = 6;
    private const string NewLibrary = "librdkafka-2.16";

    // With short timeouts, even a short outage makes the server refuse batches and leave others unanswered.
    private static readonly string[] Settings =
    [
        "Tail:WaitTimeout=500ms", "S3:AttemptTimeout=5s", "S3:AttemptsMax=2", "LocalUploads:FlushInterval=1s", "ObjectUploads:RetryDelayMax=500ms",
        "NodeLog:BypassBytes=4096",
    ];

    private readonly int _seed = AuditSeed.Next();
    private readonly GroupLedger _group = new();

    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Killed_server_keeps_all_that_Kafka_clients_were_told()
    {
        await KafkaTools.RequireAsync();
        StoreFault[] faults = Enum.GetValues<StoreFault>();
        int rounds = AuditSeed.GivenRounds ?? (Tier.IsLong ? 200 : faults.Length);
        using FaultyProxy store = new(s3.Endpoint);
        Dictionary<string, string> environment = new(s3.Environment) { ["AWS_ENDPOINT_URL"] = store.Endpoint };
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false, environment, [.. Settings, $"GrpcPort={FreePorts.Next()}"]);
        await using KillAudit audit = new(_seed, new() { Addresses = [server.Process.Grpc.ToString()], CallTimeout = Eventually.Limit });
        await audit.CreateTopicsAsync(ofDotnet: [], KillAudit.LoggedAndStored);
        for (int i = 0; i < LastingProducers; i++)
        {
            await audit.StartFloodAsync(ClientOf(i), TopicOf(i));
        }
        await using GroupMember oldMember = await JoinAsync("old", library: null);
        await using GroupMember newMember = await JoinAsync("new", NewLibrary);
        audit.CheckFurther = logs => CheckGroupAsync(server, audit.Ledger, logs, oldMember, newMember);

        string summary = await audit.RunAsync(
            rounds, RoundAsync, () => server.RestartAsync(kill: true), () => $"the last server's log:\n{server.Process.Log}");

        server.Process.HasEnded.ShouldBeFalse(server.Process.Log);
        output.WriteLine($"{summary}, {_group.Delivered.Count} delivered to the group, broken requests: {string.Join(", ", store.Broken)}");

        ClientProcess ClientOf(int producer) => ClientProcess.StartConfluent(server.Bootstrap, producer % 2 == 0 ? NewLibrary : null);

        Task<GroupMember> JoinAsync(string name, string? library) => GroupMember.JoinAsync(
            name, ClientProcess.StartConfluent(server.Bootstrap, library), _group, Group, "logged,stored", "cooperative-sticky");

        async Task RoundAsync(int round)
        {
            await using Flood brief = await audit.StartBriefFloodAsync(ClientOf(LastingProducers + round), TopicOf(LastingProducers + round));
            await DisturbAsync(server, store, faults[round % faults.Length], audit.Random);
            await brief.StopAsync();
        }
    }

    // Every third producer writes to the topic in the object store.
    private static NewTopic TopicOf(int producer) => KillAudit.LoggedAndStored[producer % 3 == 2 ? 1 : 0];

    /// <summary>Breaks a few requests to the object store, or all for a while. Kills the server meanwhile or afterwards.</summary>
    private static async Task DisturbAsync(KafkaServer server, FaultyProxy store, StoreFault fault, Random random)
    {
        await RealTime.PassAsync(random.Next(100, 500));
        store.Break(fault, random.Next(3) == 0 ? random.Next(1, 10) : int.MaxValue);
        await RealTime.PassAsync(random.Next(50, 1500));
        if (random.Next(2) == 0)
        {
            store.Heal();
            await RealTime.PassAsync(random.Next(500));
        }
        Task restart = server.RestartAsync(kill: true);
        store.Heal();
        await restart;
    }

    /// <summary>Waits until every record was delivered to the group. Compares the deliveries and the commits with the log.</summary>
    private async Task CheckGroupAsync(
        KafkaServer server, AuditLedger ledger, Dictionary<AuditPartition, List<string>> logs, params GroupMember[] members)
    {
        int all = logs.Values.Sum(l => l.Count);
        await Eventually.ValueAsync(
            () => Task.FromResult(_group.Delivered.DistinctBy(d => (d.Topic, d.Partition, d.Offset)).Count()),
            seen => seen >= all,
            explain: seen => $"Seed {_seed}: {seen} of {all} records. {string.Join("; ", members.Select(m => $"{m.Name}: {m.Trouble}"))}");
        foreach (Delivered delivered in _group.Delivered)
        {
            List<string> log = logs[new AuditPartition(delivered.Topic, delivered.Partition)];
            if (delivered.Offset >= log.Count || log[(int)delivered.Offset] != delivered.Value)
            {
                ledger.Fault($"{delivered.Topic}/{delivered.Partition}@{delivered.Offset}: a member of the group saw other bytes than are there.");
            }
        }
        using HttpApiClient http = new(server.Process.Http);
        Dictionary<(string, int), long> acknowledged = _group.Committed.ToDictionary(); // Copied first, because the members still commit.
        var stored = (await http.CommittedAsync(Group)).ToDictionary(c => (c.Topic, c.Partition), c => c.Offset);
        foreach (((string Topic, int Partition) partition, long committed) in acknowledged)
        {
            long offset = stored.GetValueOrDefault(partition, -1);
            int end = logs[new AuditPartition(partition.Topic, partition.Partition)].Count;
            if (offset < committed || offset > end)
            {
                ledger.Fault($"{partition}: the commit of {committed} was acknowledged, {offset} is stored, the log ends at {end}.");
            }
        }
    }
}
