using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Compaction;
using StreamHouse.Tests.Kafka.Handlers;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Tests.Transactions;

/// <summary>Every client gets exactly the committed records of random logs, from every offset and with fetches of any size.</summary>
public sealed class AbortedListTests
{
    private const int Steps = 70;
    private const sbyte ReadCommitted = 1;

    // The responses that kafkajs would misread if their list were ordered by first offset.
    private int _delicate;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, Tier.IsLong ? 30 : 3)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Clients_get_the_committed_records_from_memory_from_objects_and_after_compaction(int seed)
    {
        await using KafkaRig rig = await KafkaRig.StartAsync(engine: CompactionRig.ByHand);
        TopicDescription topic = await rig.Engine.CreateTopicAsync(
            config: [("cleanup.policy", "compact"), ("min.cleanable.dirty.ratio", "0"), ("delete.retention.ms", "0")]);
        SortedDictionary<long, string> committed = await WriteAsync(rig, topic, new Random(seed));
        await ShouldReadAsync(rig, [.. committed.Keys]);

        await rig.Engine.TierAsync(topic);
        await rig.RestartAsync();
        await ShouldReadAsync(rig, [.. committed.Keys]);

        // The first pass removes the aborted records, and the second one the commit markers.
        long[] newest = [.. committed.GroupBy(r => r.Value).Select(key => key.Last().Key).Order()];
        for (int pass = 0; pass < 2; pass++)
        {
            await rig.Engine.CompactAsync();
            await ShouldReadAsync(rig, newest);
        }
        _delicate.ShouldBePositive("the log must be one in which the order of the list matters");
    }

    // Returns the key of each committed record.
    private static async Task<SortedDictionary<long, string>> WriteAsync(KafkaRig rig, TopicDescription topic, Random random)
    {
        TopicPartition partition = new(topic.Id, 0);
        SortedDictionary<long, string> committed = [];
        List<(TestTransactor Producer, List<(long, string)> Sent)> producers = [];
        for (int i = random.Next(3, 7); i > 0; i--)
        {
            producers.Add((await new TestTransactor(() => rig.Broker, $"p{i}").InitAsync(), []));
        }
        for (int step = 0; step < Steps + producers.Count; step++)
        {
            (TestTransactor producer, List<(long, string)> sent) = producers[step < Steps ? random.Next(producers.Count) : step - Steps];
            string[] keys = [.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => $"k{random.Next(40)}")];
            string batch = string.Join(' ', keys.Select(key => $"{key}=v"));
            switch (step < Steps ? random.Next(10) : 9)
            {
                case 0:
                    Commit(Numbered(await rig.Engine.WriteAsync(topic, CompactionRig.Batch(batch)), keys));
                    break;
                case < 6:
                    sent.AddRange(Numbered(await producer.SendAsync(partition, batch), keys));
                    break;
                default:
                    bool commits = random.Next(5) < 2;
                    await producer.AddAsync(partition);
                    await producer.EndAsync(commits);
                    Commit(commits ? sent : []);
                    sent.Clear();
                    break;
            }
        }
        await Eventually.TrueAsync(() => rig.Engine.Status(topic) is var status && status.LastStableOffset == status.LogEndOffset);
        return committed;

        static List<(long, string)> Numbered(long offset, string[] keys) => [.. keys.Select((key, i) => (offset + i, key))];

        void Commit(List<(long Offset, string Key)> records) => records.ForEach(r => committed.Add(r.Offset, r.Key));
    }

    // Clients forget their lists between responses. So it is enough to check each response that a client can get.
    private async Task ShouldReadAsync(KafkaRig rig, long[] committed)
    {
        long end = rig.Engine.Status(rig.Broker.Topics.Find("t")!).HighWatermark;
        foreach (int bytesMax in (int[])[1, 400, 1 << 20])
        {
            for (long offset = 0; offset < end; offset++)
            {
                FetchRequest request = RawClient.FetchOf("t", offset, partitionMaxBytes: bytesMax);
                request.IsolationLevel = ReadCommitted;
                FetchResponse.Partition fetched = (await rig.Client.CallAsync<FetchRequest, FetchResponse>(request, 11)).Responses[0].Partitions[0];
                fetched.ErrorCode.ShouldBe(KafkaErrorCode.None);
                (FetchedRecord[] records, long next) = ClientFilters.Read(fetched.Records!, offset);
                next.ShouldBeGreaterThan(offset);
                long[] expected = [.. committed.Where(o => o >= offset && o < next)];
                foreach (var (client, filter) in ClientFilters.All)
                {
                    filter(records, fetched.AbortedTransactions!).ToArray().ShouldBe(expected, $"{client} from {offset}, {bytesMax} bytes");
                }
                FetchResponse.AbortedTransaction[] sorted = [.. fetched.AbortedTransactions!.OrderBy(a => a.FirstOffset)];
                _delicate += ClientFilters.All["kafkajs"](records, sorted).SequenceEqual(expected) ? 0 : 1;
            }
        }
    }
}
