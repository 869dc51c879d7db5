using System.Diagnostics.Metrics;
using System.Text;
using StreamHouse.Broker.Partitions;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Groups;
using StreamHouse.Tests.Rpc;
using TopicPartition = StreamHouse.Contracts.Topics.TopicPartition;

namespace StreamHouse.Tests.Cluster;

/// <summary>Three agents and the .NET producer with its default settings. One agent dies, and the others get more than they can store.</summary>
public sealed class OverloadTests
{
    private const int Partitions = 6;
    private const int Records = 600;

    private static readonly TailOptions Tail = new() { UntieredBytesMax = 256 << 10, WaitingBytesMax = 1 << 20 };

    private readonly List<GrpcTestServer> _servers = [];

    [Fact]
    public async Task The_others_refuse_what_they_cannot_take_and_recover_without_a_failed_call()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        rig.Options = EngineRig.Options with { Tail = Tail };
        TaskCompletionSource store = new(TaskCreationOptions.RunContinuationsAsynchronously);
        try
        {
            ClusterProcess[] agents = [await AddAsync(rig, "a"), await AddAsync(rig, "b"), await AddAsync(rig, "c")];
            await rig.SettleAsync();
            TopicDescription topic = await agents[0].Broker.TopicAdmin.CreateAsync("t", Partitions, null, TopicConfig.Default, Ct);
            await using StreamHouseClient client = new(PatientClient.Options(_servers[0].Address.GetLeftPart(UriPartial.Authority)));
            await using Producer producer = client.CreateProducer();
            await Task.WhenAll(Send(producer, 0, Partitions));

            await rig.KillAsync(agents[2]);
            await _servers[2].StopAsync(seconds: 0);
            Array.ForEach(agents, agent => agent.Metadata.BeforeCommit = _ => store.Task);
            Task refused = UntilRefusedAsync(rig);
            Task<RecordMetadata>[] sent = Send(producer, Partitions, Records);

            await refused.WaitAsync(Eventually.Limit, Ct);
            sent.ShouldAllBe(send => !send.IsCompleted);
            agents.ShouldAllBe(agent => agent.Broker.Server.Status.TailBytes <= Tail.UntieredBytesMax + (2 << 20));
            store.SetResult();
            await Task.WhenAll(sent);

            for (int partition = 0; partition < Partitions; partition++)
            {
                (await ReadAsync(agents[0], new TopicPartition(topic.Id, partition)))
                    .ShouldBe(Enumerable.Range(0, Records / Partitions).Select(offset => $"{offset}:{(offset * Partitions) + partition}"));
            }
        }
        finally
        {
            store.TrySetResult();
            await Task.WhenAll(_servers.Select(server => server.DisposeAsync().AsTask()));
        }
    }

    private static Task<RecordMetadata>[] Send(Producer producer, int from, int to) =>
    [
        .. Enumerable.Range(from, to - from)
            .Select(i => producer.SendAsync("t", default, Encoding.UTF8.GetBytes($"{i,-20_000}"), partition: i % Partitions, ct: Ct).AsTask()),
    ];

    private static async Task UntilRefusedAsync(ClusterRig rig)
    {
        TaskCompletionSource refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter == rig.Metrics.Meter && instrument.Name == "streamhouse.append.batches")
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => _ = tags is [{ Value: "overloaded" }] && refused.TrySetResult());
        listener.Start();
        await refused.Task;
    }

    private static async Task<IEnumerable<string>> ReadAsync(ClusterProcess agent, TopicPartition partition)
    {
        List<string> records = [];
        await Eventually.TrueAsync(async () =>
        {
            FetchRequest request = new([new FetchPartition(partition, records.Count, 8 << 20)], 1, 8 << 20, TimeSpan.Zero) { ReadsAsFollower = true };
            using FetchResult result = await agent.Broker.Partitions.FetchAsync(request, Ct);
            PartitionFetch fetch = result.Partitions[0];
            fetch.Error.ShouldBe(BrokerErrorCode.None, fetch.Message);
            return EngineRig.Decode(fetch, records.Count, records) == fetch.HighWatermark;
        });
        return records.Select(record => record.TrimEnd());
    }

    private Task<ClusterProcess> AddAsync(ClusterRig rig, string agent) => rig.AddAsync(agent, listen: async broker =>
    {
        _servers.Add(await GrpcTestServer.StartAsync(broker));
        return _servers[^1].Address;
    });
}
