using System.Net;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Kafka;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

public sealed class ActiveActiveTests
{
    [Fact]
    public async Task Three_regions_converge_with_each_kind_of_merge()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.AllButRetention).StartRegionsAsync(3);
        (Region east, Region west, Region south) = (rig.East, rig.West, rig.All[2]);
        await CreateTopicsAsync(rig);

        await east.RunAsync("produce counter --key k 5");
        await west.RunAsync("produce counter --key k -- -2");
        await south.RunAsync("produce counter --key k 10");
        await east.RunAsync("""produce set --key k {"add":["a","b"]}""");
        await west.RunAsync("""produce set --key k {"add":["c"]}""");
        await east.RunAsync("produce lww --key k first");
        await UntilAllHaveAsync(rig, "counter", "13");
        await UntilAllHaveAsync(rig, "set", """["a","b","c"]""");
        await UntilAllHaveAsync(rig, "lww", "first");

        await south.RunAsync("""produce set --key k {"remove":["a"]}""");
        await west.RunAsync("produce lww --key k second");
        await UntilAllHaveAsync(rig, "set", """["b","c"]""");
        await UntilAllHaveAsync(rig, "lww", "second");

        await Eventually.TrueAsync(async () => (await east.Client.Mirrors.ListAsync()).Regions is { Count: 6 } links
            && links.All(link => link is { State: MirroringState.Copying, LagOffsets: 0, PartitionCount: 2 }));
        await east.RunAsync("mirror status", 0, "ACTIVE-ACTIVE", "counter", "south");
        await east.RunAsync("mirror status lww", 0, "south", "west", "PARTITION");
        JsonElement regions = (await east.SendAsync("GET /v1/mirrors/set")).GetProperty("regions");
        regions.EnumerateArray().Select(region => $"{region.GetProperty("link")} {region.GetProperty("merge")}").ShouldBe(["south set", "west set"]);
        (await east.Client.Admin.GetTopicAsync("lww")).Topic.Config["cleanup.policy"].ShouldBe("compact");
    }

    [Fact]
    public async Task The_queue_of_each_region_delivers_every_record()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.AllButRetention).StartRegionsAsync();
        await CreateTopicsAsync(rig);
        await rig.East.RunAsync("produce lww --key a east");
        await rig.West.RunAsync("produce lww --key b west");

        foreach (QueueClient queues in rig.All.Select(region => region.Client.Queues))
        {
            await queues.CreateAsync("lww", "jobs", ct: Ct);
            List<char> keys = [];
            while (keys.Count < 2)
            {
                ReceivedRecord job = (await queues.ReceiveAsync("lww", "jobs", 1, Eventually.Limit, ct: Ct)).ShouldHaveSingleItem();
                await queues.AcknowledgeAsync("lww", "jobs", [job.Receipt], Ct);
                keys.Add((char)job.Record.Key!.Value.Span[0]);
            }
            keys.ShouldBe(['a', 'b'], ignoreOrder: true);
        }
    }

    [Fact]
    public async Task Bad_records_and_settings_are_refused()
    {
        await using RegionRig rig = await TestSite.Quiet.With(BackgroundWork.AllButRetention).StartRegionsAsync();
        Region east = rig.East;
        await CreateTopicsAsync(rig);
        await using Producer producer = east.Client.CreateProducer();
        int home = (await producer.SendAsync("lww", "k"u8.ToArray(), "v"u8.ToArray())).Partition;

        (string Topic, string? Key, string? Value, int Partition, string? Header)[] records =
        [
            ("lww", "k", "v", 1 - home, null), ("lww", null, "v", home, null), ("lww", "k", "v", home, "streamhouse.merge"),
            ("set", "k", """["a"]""", home, null), ("set", "k", """{"put":["a"]}""", home, null), ("set", "k", null, home, null),
        ];
        foreach ((string topic, string? key, string? value, int partition, string? header) in records)
        {
            (await east.ProduceOverKafkaAsync(topic, key, value, partition, header)).ShouldBe(KafkaErrorCode.InvalidRecord, $"{topic} {key} {value}");
        }
        (await east.ProduceOverKafkaAsync("lww", "k", null, home)).ShouldBe(KafkaErrorCode.None);
        await east.SendAsync("""POST /v1/topics/counter/records {"records":[{"key":"k","value":"five"}]}""", HttpStatusCode.BadRequest);
        await east.RunAsync("produce counter --key k five", 1);
        await east.RunAsync("produce counter --key k 1.5", 1);
        await using Producer transactional = east.CreateTransactionalProducer();
        await using ProducerTransaction transaction = await transactional.BeginTransactionAsync();
        (await Should.ThrowAsync<StreamHouseException>(transactional.SendAsync("lww", "k"u8.ToArray(), "v"u8.ToArray()).AsTask()))
            .Code.ShouldBe(StreamHouseErrorCode.InvalidRecord);

        await east.RunAsync("topic create bad --regions east,west --merge newest", 2);
        await east.RunAsync("topic create bad --regions east,west", 2);
        await east.RunAsync("topic create bad --regions east,north --merge lww --partitioner murmur2", 2, "north");
        await east.RunAsync("topic create bad --regions east,west --merge lww --config streamhouse.merge=set", 2, "contradict");
        await east.RunAsync("topic alter lww --partitions 3", 2);
        await east.RunAsync("mirror promote lww", 3);
    }

    [Fact]
    public async Task A_counter_takes_only_idempotent_producers_of_Kafka()
    {
        await using RegionRig rig = await TestSite.Quiet.StartRegionsAsync();
        await rig.East.RunAsync("topic create counter --partitions 1 --regions east,west --merge counter");
        await rig.West.RunAsync("topic create counter --partitions 1 --regions east,west --merge counter");

        (await rig.East.ProduceOverKafkaAsync("counter", "k", "5")).ShouldBe(KafkaErrorCode.InvalidRecord);

        Confluent.Kafka.ProducerConfig config = new() { BootstrapServers = rig.East.Kafka, EnableIdempotence = true };
        using Confluent.Kafka.IProducer<string, string> producer = new Confluent.Kafka.ProducerBuilder<string, string>(config).Build();
        await producer.ProduceAsync("counter", new() { Key = "k", Value = "2" }, Ct);
        await rig.West.UntilItHasAsync("counter", "2");
    }

    private static async Task CreateTopicsAsync(RegionRig rig)
    {
        string regions = string.Join(',', rig.All.Select(region => region.Name));
        foreach ((Region region, string merge) in rig.All.SelectMany(_ => new[] { "lww", "counter", "set" }, (region, merge) => (region, merge)))
        {
            await region.RunAsync($"topic create {merge} --partitions 2 --regions {regions} --merge {merge} --partitioner murmur2");
        }
    }

    // The topics have one key, so its newest record is the last one.
    private static Task UntilAllHaveAsync(RegionRig rig, string topic, string value) => Task.WhenAll(rig.All.Select(region => Eventually.TrueAsync(
        async () => (await region.ReadAsync(topic)).Concat(await region.ReadAsync(topic, partition: 1)).LastOrDefault() == value,
        $"{topic} at {region.Name} is {value}")));
}
