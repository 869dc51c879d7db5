using StreamHouse.Broker;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Metadata;

namespace StreamHouse.Tests.Engine;

/// <summary>Partitions with the state of many idempotent producers.</summary>
public class ManyProducersTests
{
    private const int Producers = 400;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Small_slices_store_only_changes_and_a_new_process_knows_every_producer(bool expired)
    {
        const int Slices = 40;
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        long[] offsets = await AppendFromAllAsync(rig, topic);
        await rig.TierAsync(topic);
        for (int i = 0; i < Slices; i++)
        {
            offsets[i] = await AppendAsync(rig, topic, i, 1);
            await rig.TierAsync(topic);
            (await rig.Store.ListStateSlicesAsync(partition, Ct))!.Count.ShouldBeInRange(1, SealedProducers.LinksMax - 1);
        }
        IReadOnlyList<SegmentRow> rows = await rig.Store.ListSegmentsAsync(partition, 0, 100, Ct);
        rows.Count.ShouldBe(Slices + 1);
        rows.Skip(1).Average(r => r.ObjectBytes).ShouldBeLessThan(2000, "the whole state takes more than 14,000 bytes");
        if (expired)
        {
            await rig.Broker.Partitions.DeleteRecordsAsync(partition, -1, Ct);
            await rig.Store.PruneAsync(1000, Ct);
            (await rig.Store.ListSegmentsAsync(partition, 0, 100, Ct)).Count.ShouldBeInRange(2, SealedProducers.LinksMax);
        }

        await rig.CrashAsync();

        for (int i = 0; i < Producers; i++)
        {
            (await AppendAsync(rig, topic, i, i < Slices ? 1 : 0)).ShouldBe(offsets[i], $"producer {i} repeats its last batch");
        }
        rig.Status(topic).HighWatermark.ShouldBe(Producers + Slices);

        // The first slice of a process stores the whole state, and the older slices may go.
        await rig.AppendAsync(topic, "plain");
        await rig.TierAsync(topic);
        (await rig.Store.ListStateSlicesAsync(partition, Ct)).ShouldBe([]);
    }

    [Fact]
    public async Task One_record_takes_little_space_in_a_partition_with_10_000_producers()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await Task.WhenAll(Enumerable.Range(0, 10_000).Select(i => AppendAsync(rig, topic, i, 0)));
        await rig.TierAsync(topic);

        long offset = await AppendAsync(rig, topic, 10_000, 0);
        await rig.TierAsync(topic);

        SegmentRow small = (await rig.Broker.Partitions.ListSegmentsAsync(new(topic.Id, 0), offset, 1, Ct)).ShouldHaveSingleItem();
        small.ObjectBytes.ShouldBeLessThan(1000, "the state of all producers takes 350,000 bytes");
    }

    [Fact]
    public async Task All_partitions_together_remember_a_limited_number_of_producers_and_the_recent_ones_are_among_them()
    {
        const int Limit = 1000;
        const int Partitions = 5;
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new TailOptions { ProducersMax = Limit } });
        TopicDescription topic = await rig.CreateTopicAsync(partitions: Partitions);
        long last = 0;
        for (int partition = 0; partition < Partitions; partition++)
        {
            // The first has 50 producers, the others have 400.
            List<Task<AppendResult>> appends = [];
            for (int producer = partition == 0 ? Producers - 50 : 0; producer < Producers; producer++)
            {
                appends.Add(rig.Append(topic, EngineRig.Batch(["a"], producer, sequence: 0), partition));
            }
            AppendResult[] results = await Task.WhenAll(appends).WaitAsync(Eventually.Limit);
            results.Where(r => r.Error != BrokerErrorCode.None).ShouldBeEmpty();
            last = results[^1].BaseOffset;
        }

        rig.Broker.FreeIdleMemory();

        List<int> counts = [];
        for (int partition = 0; partition < Partitions; partition++)
        {
            counts.Add((await rig.Broker.Partitions.ListProducersAsync(new(topic.Id, partition), Ct)).Count);
        }
        counts.ShouldBe([50, 237, 237, 237, 237]);
        byte[] retry = EngineRig.Batch(["a"], Producers - 1, sequence: 0);
        (await rig.Append(topic, retry, Partitions - 1).WaitAsync(Eventually.Limit)).BaseOffset.ShouldBe(last);
    }

    [Fact]
    public async Task When_retention_reaches_the_first_slice_of_the_state_the_next_one_stores_all_of_it()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        long[] offsets = await AppendFromAllAsync(rig, topic);
        await rig.TierAsync(topic);
        await rig.AppendAsync(topic, "a");
        await rig.TierAsync(topic);
        (await rig.Store.ListStateSlicesAsync(partition, Ct)).ShouldBe([0]);
        await rig.Broker.Partitions.DeleteRecordsAsync(partition, Producers, Ct);
        (await rig.Store.PruneAsync(1000, Ct)).ShouldBe(0, "the newest state needs the first slice");

        await rig.AppendAsync(topic, "b");
        await rig.TierAsync(topic);

        (await rig.Store.ListStateSlicesAsync(partition, Ct)).ShouldBe([]);
        (await rig.Store.PruneAsync(1000, Ct)).ShouldBe(1);
        await rig.CrashAsync();
        (await AppendAsync(rig, topic, 7, 0)).ShouldBe(offsets[7]);
    }

    [Fact]
    public async Task A_damaged_part_of_the_state_refuses_appends_until_it_is_restored_or_its_records_are_deleted()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        TopicPartition partition = new(topic.Id, 0);
        long[] offsets = await AppendFromAllAsync(rig, topic);
        await rig.TierAsync(topic);
        await AppendAsync(rig, topic, 0, 1);
        await rig.TierAsync(topic);
        string key = (await rig.Store.ListSegmentsAsync(partition, 0, 1, Ct))[0].Key;
        byte[] lost = rig.Stored[key];
        await rig.Stored.DeleteAsync(key, Ct);

        await rig.CrashAsync();
        AppendResult refused = await rig.Append(topic, EngineRig.Batch(["a"], producer: 5, sequence: 0)).WaitAsync(Eventually.Limit);
        refused.Error.ShouldBe(BrokerErrorCode.DataDamaged);
        refused.Message!.ShouldContain(key);
        refused.Message!.ShouldContain($"below offset {Producers}");

        rig.Stored[key] = lost;
        await rig.CrashAsync();
        (await AppendAsync(rig, topic, 5, 0)).ShouldBe(offsets[5]);

        await rig.Stored.DeleteAsync(key, Ct);
        await rig.CrashAsync();
        await rig.Broker.Partitions.DeleteRecordsAsync(partition, Producers, Ct);
        await rig.CrashAsync();
        (await AppendAsync(rig, topic, 0, 1)).ShouldBe(Producers, "the newest slice has this producer");
        (await AppendAsync(rig, topic, 5, 1)).ShouldBe(Producers + 1);
    }

    [Fact]
    public async Task A_slice_with_producer_state_that_the_manifest_has_lost_refuses_appends()
    {
        await using EngineRig rig = await EngineRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        await AppendFromAllAsync(rig, topic);
        await rig.TierAsync(topic);
        await rig.AppendAsync(topic, "a");
        await rig.TierAsync(topic);
        await Sql(rig, "DELETE FROM segments WHERE base_offset = 0");

        await rig.CrashAsync();

        AppendResult refused = await rig.Append(topic, EngineRig.Batch(["a"], producer: 5, sequence: 0)).WaitAsync(Eventually.Limit);
        refused.Error.ShouldBe(BrokerErrorCode.DataDamaged);
        refused.Message!.ShouldContain($"below offset {Producers + 1}");
    }

    [Fact]
    public async Task State_that_an_older_version_stored_with_every_slice_is_known()
    {
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new TailOptions { ProducersAlwaysStored = int.MaxValue } });
        TopicDescription topic = await rig.CreateTopicAsync();
        long[] offsets = await AppendFromAllAsync(rig, topic);
        await rig.TierAsync(topic);
        await rig.AppendAsync(topic, "a");
        await rig.TierAsync(topic);
        await Sql(rig, "UPDATE partition_leases SET state_slices = NULL");
        rig.NextOptions = EngineRig.Options;

        await rig.CrashAsync();

        (await AppendAsync(rig, topic, 9, 0)).ShouldBe(offsets[9]);
    }

    /// <summary>Random appends, uploads, deletions and ends of the process. Each new process must know what a simple model knows.</summary>
    [Theory]
    [InlineData(1, Durability.Local)]
    [InlineData(2, Durability.Local)]
    [InlineData(3, Durability.Object)]
    public async Task A_restart_changes_nothing_about_the_producers(int seed, Durability durability)
    {
        Random random = new(seed);
        await using EngineRig rig = await EngineRig.StartAsync(EngineRig.Options with { Tail = new TailOptions { ProducersAlwaysStored = 8 } });
        TopicDescription topic = await rig.CreateTopicAsync(durability: durability);
        TopicPartition partition = new(topic.Id, 0);
        Dictionary<int, ProducerEntry> model = [];
        int longest = 0;
        for (int step = 0; step < 1500; step++)
        {
            int choice = random.Next(1000);
            if (choice < 800)
            {
                // Some producers send often, most of them rarely.
                int id = random.Next(2) == 0 ? random.Next(3) : random.Next(200);
                ProducerEntry known = model.GetValueOrDefault(id) ?? new ProducerEntry(id, 0, []);
                if (random.Next(20) == 0)
                {
                    known = new ProducerEntry(id, (short)(known.Epoch + 1), []);
                }
                string[] values = ["a", "b"];
                int first = known.Batches.Count == 0 ? 0 : known.Batches[^1].LastSequence + 1;
                AppendResult result = await rig.Append(topic, EngineRig.Batch(values, id, first, known.Epoch)).WaitAsync(Eventually.Limit);
                result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
                ProducedBatch batch = new(first, first + 1, result.BaseOffset, 0);
                model[id] = known with { Batches = [.. known.Batches.TakeLast(ProducerSnapshot.BatchesMax - 1), batch] };
            }
            else if (choice < 960)
            {
                await rig.TierAsync(topic);
                longest = Math.Max(longest, (await rig.Store.ListStateSlicesAsync(partition, Ct))?.Count ?? 0);
            }
            else if (choice < 970)
            {
                await rig.Broker.Partitions.DeleteRecordsAsync(partition, random.NextInt64(rig.Status(topic).LogStartOffset, rig.Status(topic).HighWatermark + 1), Ct);
            }
            else if (choice < 980)
            {
                await rig.Store.PruneAsync(1000, Ct);
            }
            else
            {
                await (choice < 990 ? rig.CrashAsync() : rig.RestartAsync());
                Describe(await rig.Broker.Partitions.ListProducersAsync(partition, Ct)).ShouldBe(Describe(model.Values), $"step {step}");
            }
        }
        longest.ShouldBeInRange(2, SealedProducers.LinksMax - 1);
    }

    /// <summary>After a start, all partitions need their state. They share a few objects, and the cache has room for fewer.</summary>
    [Fact]
    public async Task The_state_of_many_partitions_is_read_object_by_object()
    {
        const int Partitions = 300;
        const int Objects = 20;
        BrokerOptions options = EngineRig.Options with
        {
            SegmentCache = new SegmentCacheOptions { BlockBytes = 64 << 10, BytesMax = 256 << 10, ReadAheadBlocks = 0 },
        };
        await using EngineRig rig = await EngineRig.StartAsync(options);
        TopicDescription topic = await rig.CreateTopicAsync(partitions: Partitions);
        for (int first = 0; first < Objects; first++)
        {
            int[] some = [.. Enumerable.Range(0, Partitions).Where(p => p % Objects == first)];
            await Task.WhenAll(some.Select(p => rig.Append(topic, EngineRig.Batch(["a"], producer: 1, sequence: 0), p)));
            rig.Broker.Uploads.Flush();
            await Eventually.TrueAsync(() => some.All(p => rig.Status(topic, p).TieredEndOffset == 1));
        }
        await rig.CrashAsync();
        int before = rig.Stored.Reads;

        AppendResult[] again = await Task.WhenAll(
            Enumerable.Range(0, Partitions).Select(p => rig.Append(topic, EngineRig.Batch(["a"], producer: 1, sequence: 0), p)))
                .WaitAsync(Eventually.Limit);

        again.ShouldAllBe(r => r.Error == BrokerErrorCode.None && r.BaseOffset == 0);
        (rig.Stored.Reads - before).ShouldBeLessThan(4 * Objects);
    }

    private static List<string> Describe(IEnumerable<ProducerEntry> producers) =>
        [.. producers.OrderBy(p => p.ProducerId).Select(
            p => $"{p.ProducerId} epoch {p.Epoch}: {string.Join(' ', p.Batches.Select(b => $"{b.FirstSequence}-{b.LastSequence}@{b.BaseOffset}"))}")];

    private static Task<int> Sql(EngineRig rig, string statement) =>
        ((SqlMetadataStore)rig.Store).Executor.WriteAsync(sql => sql.Execute(statement), Ct);

    private static async Task<long[]> AppendFromAllAsync(EngineRig rig, TopicDescription topic) =>
        await Task.WhenAll(Enumerable.Range(0, Producers).Select(i => AppendAsync(rig, topic, i, 0)));

    private static async Task<long> AppendAsync(EngineRig rig, TopicDescription topic, int producer, int sequence)
    {
        AppendResult result = await rig.Append(topic, EngineRig.Batch(["a"], producer: producer, sequence: sequence)).WaitAsync(Eventually.Limit);
        result.Error.ShouldBe(BrokerErrorCode.None, result.Message);
        return result.BaseOffset;
    }
}
