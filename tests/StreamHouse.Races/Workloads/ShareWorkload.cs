using System.Collections.Concurrent;
using StreamHouse.Client;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.KafkaListening;

namespace StreamHouse.Races.Workloads;

/// <summary>Share sessions on the event loop and on the pool take from one queue, while others break. Each record is accepted once.</summary>
internal sealed class ShareWorkload(HostedServer server)
{
    private const string Topic = "shared";
    private const int Burst = 60;
    private const sbyte Accept = 1, Strict = 1;

    private readonly ConcurrentDictionary<(int Partition, long Offset), TaskCompletionSource> _accepted = [];
    private Guid _id;

    public async Task RunAsync(Load load)
    {
        _id = (await server.Client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = 2 })).Id;
        await server.Client.Queues.CreateAsync(Topic, "g");
        await using Producer producer = server.Client.CreateProducer();
        load.Add("send", () => SendAsync(producer));
        using CancellationTokenSource stop = new();
        int[] takes = [1, 1, 1, 3, 20];
        await await Task.WhenAny([load.RunAsync(), .. takes.Select(records => WorkAsync(records, stop.Token))]);
        await stop.CancelAsync();
    }

    private TaskCompletionSource AcceptOf(int partition, long offset) =>
        _accepted.GetOrAdd((partition, offset), _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    // A lost record, or a lost wake-up, makes this step hang.
    private async Task SendAsync(Producer producer)
    {
        RecordMetadata[] sent = await Task.WhenAll(Enumerable.Range(0, Burst).Select(i => producer.SendAsync(Topic, $"{i}", "job").AsTask()));
        using (RawClient leaver = await RawClient.ConnectAsync(server.Kafka))
        {
            await leaver.FetchAsync(Open(records: 2, waitMs: 0));
            leaver.Reset();
        }
        await Task.WhenAll(sent.Select(record => AcceptOf(record.Partition, record.Offset).Task));
    }

    private ShareFetchRequest Open(int records, int waitMs)
    {
        ShareFetchRequest fetch = RawClient.ShareFetchOf(_id, member: Guid.NewGuid().ToString());
        (fetch.MaxRecords, fetch.ShareAcquireMode, fetch.MinBytes, fetch.MaxWaitMs) = (records, Strict, 1, waitMs);
        fetch.Topics[0].Partitions = [new(), new() { PartitionIndex = 1 }];
        return fetch;
    }

    private async Task WorkAsync(int records, CancellationToken ct)
    {
        using RawClient client = await RawClient.ConnectAsync(server.Kafka);
        for (ShareFetchRequest fetch = Open(records, RawClient.EndlessMs); ; fetch.ShareSessionEpoch++)
        {
            ShareFetchResponse response = await client.FetchAsync(fetch).WaitAsync(ct);
            response.ErrorCode.ShouldBe(KafkaErrorCode.None);
            fetch.Topics[0].Partitions = [.. response.Responses.SelectMany(topic => topic.Partitions).Select(Handle)];
        }
    }

    // SetResult throws for a record that comes twice.
    private ShareFetchRequest.Partition Handle(ShareFetchResponse.Partition taken)
    {
        (taken.ErrorCode, taken.AcknowledgeErrorCode).ShouldBe((KafkaErrorCode.None, KafkaErrorCode.None));
        foreach (long offset in taken.AcquiredRecords.SelectMany(range => Enumerable.Sequence(range.FirstOffset, range.LastOffset, 1)))
        {
            AcceptOf(taken.PartitionIndex, offset).SetResult();
        }
        return new()
        {
            PartitionIndex = taken.PartitionIndex,
            AcknowledgementBatches = [.. taken.AcquiredRecords.Select(
                r => new ShareFetchRequest.Batch { FirstOffset = r.FirstOffset, LastOffset = r.LastOffset, AcknowledgeTypes = [Accept] })],
        };
    }
}
