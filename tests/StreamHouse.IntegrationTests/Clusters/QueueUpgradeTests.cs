using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Releases;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Clusters;

/// <summary>The settings and the locks of queues while a cluster runs two versions, and afterwards.</summary>
[Collection(AuditSuite.Name)]
public sealed class QueueUpgradeTests : UpgradeTest
{
    private const string Backoff = "streamhouse.retry.backoff.ms";
    private const string Letters = "errors.deadletterqueue.topic.name";

    private static readonly Dictionary<string, string> Chosen = new()
    {
        ["streamhouse.order"] = "key",
        ["share.isolation.level"] = "read_uncommitted",
        [Backoff] = "0",
        [Letters] = "",
    };

    [Fact]
    [Long("It builds the latest release, and restarts real nodes.")]
    public async Task Queues_keep_the_chosen_settings_and_new_ones_have_the_defaults_on_both_versions()
    {
        string old = await Versions.BuildLatestAsync();
        Site.Shared.AddRange(["ShutdownTimeout", "StartTimeout=2m"]);
        await Task.WhenAll(Site.Seeds.Select(name => StartAsync(name, old)));
        await RunAsync("a", "topic create jobs --partitions 6");
        await AskAsync("a", queues => queues.CreateAsync("jobs", "chosen", Chosen, Ct));
        await RunAsync("a", "queue create jobs plain");

        await UpgradeAsync("a");

        await RunAsync("a", "queue create jobs mixed");
        await ScheduleInEachPartitionAsync();
        foreach (string name in Site.Seeds)
        {
            await ExpectAsync(name, "chosen", Chosen);
            await ExpectAsync(name, "mixed", DefaultsOf("mixed"));
        }
        await ExpectWaitingAsync("mixed");

        await UpgradeAsync("b");
        await UpgradeAsync("c");

        await ExpectAsync("c", "chosen", Chosen);
        await ExpectAsync("c", "plain", DefaultsOf("plain"));
        await ExpectWaitingAsync("plain");
        await ExpectWaitingAsync("mixed");
    }

    [Fact]
    [Long("It builds the latest release, and restarts real nodes.")]
    public async Task Locks_move_between_leaders_of_both_versions()
    {
        string old = await Versions.BuildLatestAsync();
        Site.Shared.AddRange(["ShutdownTimeout", "StartTimeout=2m"]);
        await Task.WhenAll(Site.Seeds.Select(name => StartAsync(name, name == "a" ? ServerProcess.Executable : old)));
        await RunAsync("a", "topic create jobs --partitions 1");
        await RunAsync("a", "queue create jobs locks");
        await RunAsync("a", "produce jobs one two");

        await LeadAtAsync("a");
        string ofNew = await HoldAsync();
        await LeadAtAsync("b");
        await AcknowledgeAsync(ofNew);
        string ofOld = await HoldAsync();
        await LeadAtAsync("a");
        await AcknowledgeAsync(ofOld);

        async Task<string> HoldAsync() =>
            (await AskAsync("a", queues => queues.ReceiveAsync("jobs", "locks", 1, TimeSpan.FromMinutes(1), TimeSpan.FromHours(1), Ct)))[0].Receipt;

        async Task AcknowledgeAsync(string receipt) =>
            (await AskAsync("a", queues => queues.AcknowledgeAsync("jobs", "locks", [receipt], Ct)))[0].Error.ShouldBeNull();
    }

    private static Dictionary<string, string> DefaultsOf(string group) =>
        new() { ["share.isolation.level"] = "read_committed", [Backoff] = "1000", [Letters] = $"{group}.dead-letters" };

    private async Task ScheduleInEachPartitionAsync()
    {
        await using StreamHouseClient client = new(Servers["a"].Grpc.ToString());
        await using Producer producer = client.CreateProducer();
        byte[] due = System.Text.Encoding.ASCII.GetBytes($"{DateTimeOffset.UtcNow.AddDays(1).ToUnixTimeMilliseconds()}");
        for (int partition = 0; partition < 6; partition++)
        {
            await producer.SendAsync("jobs", due, due, [new(QueueClient.DeliverAtHeader, due)], partition: partition, ct: Ct);
        }
    }

    private Task ExpectWaitingAsync(string group) => Eventually.TrueAsync(async () =>
    {
        (await AskAsync("a", queues => queues.ReceiveAsync("jobs", group, max: 10, wait: TimeSpan.FromSeconds(1), ct: Ct))).ShouldBeEmpty();
        return (await AskAsync("a", queues => queues.DescribeAsync("jobs", group, Ct))).Counts.Waiting == 6;
    });

    // A node may learn of a change a second late.
    private Task ExpectAsync(string name, string group, Dictionary<string, string> wanted) => Eventually.TrueAsync(
        async () => !wanted.Except((await AskAsync(name, queues => queues.DescribeAsync("jobs", group, Ct))).Settings).Any());

    private async Task<T> AskAsync<T>(string name, Func<QueueClient, Task<T>> ask)
    {
        await using StreamHouseClient client = new(Servers[name].Grpc.ToString());
        return await ask(client.Queues);
    }

    private async Task LeadAtAsync(string leader)
    {
        await RunAsync("a", $"agent drain {leader} --undo");
        foreach (string other in Site.Seeds.Where(name => name != leader))
        {
            await RunAsync("a", $"agent drain {other}");
        }
    }

    private async Task UpgradeAsync(string name)
    {
        await RunAsync(name, $"node check {name} --wait --restart");
        (await Servers[name].StopAsync()).ShouldBe(0);
        await Servers[name].DisposeAsync();
        await StartAsync(name, ServerProcess.Executable);
    }

    private async Task StartAsync(string name, string program) => await UntilHealthyAsync(await LaunchAsync(name, program));
}
