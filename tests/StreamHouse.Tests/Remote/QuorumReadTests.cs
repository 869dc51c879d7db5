using System.Text;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Peers;
using StreamHouse.Records;

namespace StreamHouse.Tests.Remote;

/// <summary>Servers that do not lead a quorum partition serve its tail, which the metadata does not know.</summary>
[Full]
public sealed class QuorumReadTests(QuorumServers servers) : IClassFixture<QuorumServers>
{
    [Theory]
    [InlineData(true, ReadConsistency.Eventual)]
    [InlineData(true, ReadConsistency.Strong)]
    [InlineData(true, ReadConsistency.Linearizable)]
    [InlineData(false, ReadConsistency.Eventual)]
    [InlineData(false, ReadConsistency.Strong)]
    public async Task Old_records_come_from_objects_and_new_ones_from_the_leader(bool isApi, ReadConsistency level)
    {
        TopicPartition partition = await CreateHalfTieredAsync();
        IPartitions server = servers.OtherThanLeader(partition, isApi);

        using FetchResult old = await server.FetchAsync(At(0, partition) with { Consistency = level }, Ct);
        using FetchResult tail = await server.FetchAsync(At(3, partition) with { Consistency = level }, Ct);
        using FetchResult beyond = await server.FetchAsync(At(5, partition) with { Consistency = level }, Ct);

        (ValuesOf(old), old.Partitions[0].Source, old.Partitions[0].HighWatermark).ShouldBe(("a b", ReadSource.Segment, 4));
        (ValuesOf(tail), tail.Partitions[0].Source, tail.Partitions[0].Records).ShouldBe(("c d", ReadSource.Tail, 1));
        beyond.Partitions[0].Error.ShouldBe(BrokerErrorCode.OffsetOutOfRange);
    }

    [Theory]
    [InlineData(ReadConsistency.Strong)]
    [InlineData(ReadConsistency.Linearizable)]
    public async Task A_read_sees_each_record_as_soon_as_it_is_acknowledged(ReadConsistency level)
    {
        TopicPartition partition = (await servers.CreateAsync(1))[0];
        for (int i = 0; i < 5; i++)
        {
            await servers.AppendAsync(partition, $"{i}");
            using FetchResult read = await servers.Api.Partitions.FetchAsync(At(i, partition) with { Consistency = level }, Ct);
            ValuesOf(read).ShouldBe($"{i}");
        }
    }

    [Fact]
    public async Task A_waiting_fetch_of_many_partitions_gets_a_new_record()
    {
        TopicPartition[] partitions = await servers.CreateAsync(6);
        Task<FetchResult> waiting = servers.Api.Partitions.FetchAsync(At(0, partitions) with { WaitMax = 2 * Eventually.Limit }, Ct).AsTask();

        await servers.AppendAsync(partitions[4], "new");

        using FetchResult read = await waiting.WaitAsync(Eventually.Limit, Ct);
        ValuesOf(read).ShouldBe("new");
    }

    [Fact]
    public async Task Only_the_first_batch_of_all_leaders_may_exceed_the_limit()
    {
        TopicPartition[] partitions = await servers.CreateAsync(6);
        await Task.WhenAll(partitions.Select(p => servers.AppendAsync(p, $"{p.Partition}")));

        using FetchResult all = await servers.Api.Partitions.FetchAsync(At(0, partitions), Ct);
        using FetchResult first = await servers.Api.Partitions.FetchAsync(At(0, partitions) with { BytesMax = 1 }, Ct);

        (ValuesOf(all), ValuesOf(first)).ShouldBe(("0 1 2 3 4 5", "0"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Offsets_and_descriptions_include_the_tail(bool isApi)
    {
        TopicPartition partition = await CreateHalfTieredAsync();
        (IPartitions server, IPartitions leader) = (servers.OtherThanLeader(partition, isApi), servers.LeaderOf(partition).Partitions);

        foreach (OffsetQuery query in Enum.GetValues<OffsetQuery>())
        {
            OffsetResult expected = await leader.FindOffsetAsync(partition, query, 0, ReadConsistency.Strong, Ct);
            (await server.FindOffsetAsFollowerAsync(partition, query, 0, new OffsetPatience(), Ct)).ShouldBe(expected, $"{query}");
            (await server.FindOffsetAsync(partition, query, 0, ReadConsistency.Eventual, Ct)).ShouldBe(expected, $"{query}");
        }
        PartitionStatus status = (await server.ReadAsync(partition.Topic, Ct)).Single();
        status.ShouldBe(leader.Describe(partition));
        (status.TieredEndOffset, status.HighWatermark).ShouldBe((2, 4));
        (await servers.Api.Partitions.FindEpochEndAsync(partition, status.LeaderEpoch, Ct)).ShouldBe(new EpochEnd(status.LeaderEpoch, 4));

        (await servers.Api.Partitions.DeleteRecordsAsync(partition, -1, Ct)).ShouldBe(4);
        await servers.AppendAsync(partition, "e");
        (await server.FindTimeAsync(status, 0, Ct)).ShouldBe(4);
    }

    [Fact]
    public async Task An_abort_marker_in_the_tail_hides_records_in_objects()
    {
        TopicPartition partition = (await servers.CreateAsync(1))[0];
        FetchRequest committed = At(0, partition) with { Isolation = IsolationLevel.ReadCommitted, Consistency = ReadConsistency.Eventual };
        await using StreamHouse.Client.StreamHouseClient client = new(servers.ApiServer.Endpoints.Grpc);
        await using var producer = client.CreateProducer(new() { TransactionalId = "aborter", Linger = TimeSpan.Zero });
        await producer.InitTransactionsAsync();
        await using var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(servers.Api.Topics.Find(partition.Topic)!.Name, default, "aborted"u8.ToArray());
        await servers.LeaderOf(partition).FlushAsync(partition, Ct);
        ProducerEntry open = (await servers.Api.Partitions.ListProducersAsync(partition, Ct)).Single();
        using FetchResult before = await servers.Api.Partitions.FetchAsync(committed, Ct);
        (ValuesOf(before), open.OpenOffset).ShouldBe(("", 0));

        await transaction.AbortAsync();

        using FetchResult after = await servers.Api.Partitions.FetchAsync(committed with { WaitMax = Eventually.Limit }, Ct);
        (ValuesOf(after), after.Partitions[0].Source).ShouldBe(("aborted", ReadSource.Segment));
        after.Partitions[0].Aborted.ShouldBe([new AbortedTransaction(open.ProducerId, 0, 1)]);
    }

    [Fact]
    public async Task A_server_without_the_metadata_learns_the_replicas_from_a_witness()
    {
        TopicPartition partition = (await servers.CreateAsync(1))[0];
        var view = (ClusterView)servers.Api.Cluster.View!;
        Lease row = view.FindLease(partition)!;
        ClusterChanges changes = new(view.Version, HasExpiredSessions: false) { Nodes = view.Nodes, Holders = view.Holders, Leases = [row] };

        ClusterView learned = ClusterView.Unknown.Apply(PeerJson.Decode<ClusterChanges>(PeerJson.Encode(changes)));

        learned.FindLease(partition)!.Term.ShouldBe(row.Term);
        learned.FindLease(partition)!.Replicas!.Founders.ShouldBe(row.Replicas!.Founders);
        learned.ReplicasOf(partition)!.Replicas.Select(r => (r.Holder.Address, r.Role))
            .ShouldBe(view.ReplicasOf(partition)!.Replicas.Select(r => (r.Holder.Address, r.Role)));
    }

    private static FetchRequest At(long offset, params TopicPartition[] partitions) =>
        new([.. partitions.Select(p => new FetchPartition(p, offset, 1 << 20))], 1, 1 << 20, TimeSpan.Zero) { ReadsAsFollower = true };

    private static string ValuesOf(FetchResult result)
    {
        result.Partitions.ShouldAllBe(p => p.Error == BrokerErrorCode.None);
        List<string> values = [];
        using RecordBatchReader reader = new();
        byte[] batches = [.. result.Partitions.SelectMany(p => p.Slices).SelectMany(s => s.Span.ToArray())];
        for (int at = 0, size; at < batches.Length; at += size)
        {
            size = (int)new RecordBatchView(batches.AsSpan(at)).SizeBytes;
            for (RecordReader records = reader.Open(batches.AsSpan(at, size)); records.Read();)
            {
                values.Add(Encoding.UTF8.GetString(records.Current.Value.Span));
            }
        }
        return string.Join(' ', values);
    }

    private async Task<TopicPartition> CreateHalfTieredAsync()
    {
        TopicPartition partition = (await servers.CreateAsync(1))[0];
        await servers.AppendAsync(partition, "a", "b");
        await servers.LeaderOf(partition).FlushAsync(partition, Ct);
        await servers.AppendAsync(partition, "c", "d");
        return partition;
    }
}
