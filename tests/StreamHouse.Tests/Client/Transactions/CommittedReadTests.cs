using System.Net;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Security;
using CommittedBatches = StreamHouse.FrontEnds.Grpc.Consuming.CommittedBatches;
using Producer = StreamHouse.Client.Producer;

namespace StreamHouse.Tests.Client.Transactions;

/// <summary>What readers by gRPC and HTTP get of transactions, without the help of a client.</summary>
public sealed class CommittedReadTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(37)]
    [InlineData(10_000)]
    public void Markers_and_aborted_batches_are_left_out_wherever_the_slices_end(int sliceBytes)
    {
        // Producer 1 aborts 1 to 3, commits 4 to 5, and aborts from 7 on. Producer 2 commits.
        byte[][] batches = [Batch(0, -1), Batch(1, 1), Batch(2, 2), Marker(3, 1), Batch(4, 1), Marker(5, 1), Marker(6, 2), Batch(7, 1), Batch(8, 1)];
        byte[] all = [.. batches.SelectMany(b => b)];
        SharedBuffer buffer = new BufferPool(1 << 20).Rent(all.Length);
        all.CopyTo(buffer.Span);
        PartitionFetch fetch = new() { Partition = default, Aborted = [new(1, 1, 3), new(1, 7, 20)] };
        for (int at = 0; at < all.Length; at += sliceBytes)
        {
            fetch.Add(new BufferSlice(buffer, at, Math.Min(sliceBytes, all.Length - at)));
        }

        CommittedBatches kept = CommittedBatches.Of(fetch, 0);

        kept.Slices.SelectMany(s => s.Span.ToArray()).ShouldBe([.. batches[0], .. batches[2], .. batches[4]]);
        kept.NextOffset.ShouldBe(9);
        Describe(kept.Filler).ShouldBe(["8-9:0"]);
        buffer.Release();
    }

    [Fact]
    public async Task Grpc_client_writes_a_transaction_and_fetches_only_what_is_committed()
    {
        TransactionRig rig = await TransactionRig.StartAsync();
        try
        {
            TransactionService.TransactionServiceClient transactions = new(rig.Grpc.Channel);
            ProducerService.ProducerServiceClient producers = new(rig.Grpc.Channel);
            TransactionProducer me =
                (await transactions.InitAsync(new() { TransactionalId = "id", TimeoutMs = 60_000 }, cancellationToken: Ct)).Producer;
            ProduceRequest Request() => new()
            {
                Topic = "out", TransactionalId = "id", ProducerId = me.Id, ProducerEpoch = me.Epoch,
                Records = new() { Records = { new StreamHouse.Rpc.V1.Record() } },
            };
            Task<FetchResponse> FetchAsync(long offset) => new ConsumerService.ConsumerServiceClient(rig.Grpc.Channel)
                .FetchAsync(new() { Topic = "out", Offset = offset }, cancellationToken: Ct).ResponseAsync;
            foreach (bool commits in new[] { true, false })
            {
                await producers.ProduceAsync(Request(), cancellationToken: Ct);
                me = (await transactions.EndAsync(new() { TransactionalId = "id", Producer = me, Commit = commits }, cancellationToken: Ct)).Producer;
                await Eventually.TrueAsync(async () => await FetchAsync(0) is var ends && ends.LastStableOffset == ends.HighWatermark);
            }
            await producers.ProduceAsync(Request(), cancellationToken: Ct);

            FetchResponse all = await FetchAsync(0);
            Describe(all.Batches.Span).ShouldBe(["0-1:1", "3-4:0"]);
            (all.LastStableOffset, all.HighWatermark).ShouldBe((4, 5));
            Describe((await FetchAsync(1)).Batches.Span).ShouldBe(["3-4:0"]);
            (await FetchAsync(4)).Batches.ShouldBeEmpty();

            // A batch without the flag would escape the transaction.
            ProduceRequest plain = new(Request()) { Batch = ByteString.CopyFrom(Batch(0, -1)) };
            (await Should.ThrowAsync<RpcException>(producers.ProduceAsync(plain, cancellationToken: Ct).ResponseAsync))
                .StatusCode.ShouldBe(StatusCode.InvalidArgument);
            (await Should.ThrowAsync<RpcException>(transactions.EndAsync(new() { TransactionalId = "id" }, cancellationToken: Ct).ResponseAsync))
                .StatusCode.ShouldBe(StatusCode.InvalidArgument);
        }
        finally
        {
            await rig.CloseAsync();
        }
    }

    [Fact]
    public async Task Http_readers_skip_aborted_records_and_wait_for_open_ones()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("out");
        await using Producer producer = rig.ClientOf("admin").CreateProducer(new() { TransactionalId = "id" });
        await TransactionRig.WriteAsync(producer, "aborted", commits: false);
        await TransactionRig.WriteAsync(producer, "committed");
        await TransactionRig.WriteAsync(producer, "aborted", commits: false);
        await using StreamHouse.Client.ProducerTransaction open = await producer.BeginTransactionAsync(Ct);
        await TransactionRig.SendAsync(producer, "open");
        HttpClient http = rig.HttpOf("admin");
        static Uri At(string path) => new($"/v1/topics/out/{path}", UriKind.Relative);
        async Task<string> ReadAsync(string query)
        {
            JsonElement read = JsonElement.Parse(await http.GetStringAsync(At($"partitions/0/records?{query}"), Ct));
            return $"{string.Join(',', read.GetProperty("records").EnumerateArray().Select(r => r.GetProperty("value")))} next "
                + $"{read.GetProperty("nextOffset")} stable {read.GetProperty("lastStableOffset")} of {read.GetProperty("highWatermark")}";
        }

        (await ReadAsync("offset=0")).ShouldBe("committed next 6 stable 6 of 7");
        (await ReadAsync("offset=0&maxBytes=1")).ShouldBe("committed next 3 stable 6 of 7");
        (await ReadAsync("offset=3")).ShouldBe(" next 6 stable 6 of 7");
        (await ReadAsync("from=latest")).ShouldBe(" next 6 stable 6 of 7");
        (await http.GetStringAsync(At("offsets?at=stable"), Ct)).ShouldContain("\"offset\":6");
        using HttpRequestMessage raw = new(HttpMethod.Get, At("partitions/0/records?offset=3"));
        raw.Headers.Add("Accept", "application/octet-stream");
        using HttpResponseMessage none = await http.SendAsync(raw, Ct);
        (none.StatusCode, none.Headers.GetValues("Streamhouse-Next-Offset").Single()).ShouldBe((HttpStatusCode.NoContent, "6"));

        Task<string> waiting = ReadAsync("offset=3&wait=60s&limit=1");
        using StreamReader fromStart = new(await http.GetStreamAsync(At("events?from=earliest"), Ct));
        using StreamReader fromEnd = new(await http.GetStreamAsync(At("events"), Ct));
        await open.CommitAsync(Ct);
        (await waiting).ShouldStartWith("open next 7");
        (await NextEventAsync(fromStart), await NextEventAsync(fromStart), await NextEventAsync(fromEnd)).ShouldBe(("committed", "open", "open"));
    }

    [Fact]
    public void States_have_the_same_numbers_in_the_engine_the_protocol_and_the_client()
    {
        static IEnumerable<(string, int)> Of<T>()
            where T : struct, Enum => Enum.GetValues<T>().Select(state => (state.ToString(), (int)(object)state));

        Of<TransactionState>().ShouldBe(Of<StreamHouse.Contracts.Transactions.TransactionState>());
        Of<TransactionState>().ShouldBe(Of<StreamHouse.Client.TransactionState>());
    }

    private static async Task<string?> NextEventAsync(StreamReader events)
    {
        while (await events.ReadLineAsync(Ct) is { } line)
        {
            if (line.StartsWith("data:", StringComparison.Ordinal))
            {
                return JsonElement.Parse(line[5..]).GetProperty("value").GetString();
            }
        }
        return null;
    }

    private static byte[] Marker(long offset, long producer) => Batch(offset, producer, isControl: true);

    private static byte[] Batch(long offset, long producer, bool isControl = false)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(1000, "key!"u8, "value!"u8);
        return builder.Build(new() { BaseOffset = offset, ProducerId = producer, IsTransactional = producer >= 0, IsControl = isControl }).ToArray();
    }

    // The offsets and the number of records of each batch.
    private static List<string> Describe(ReadOnlySpan<byte> encoded)
    {
        List<string> found = [];
        RecordBatchWalker batches = new(encoded);
        while (batches.Read())
        {
            (batches.Current.ComputeCrc(), batches.Current.IsControl).ShouldBe((batches.Current.Crc, false));
            found.Add($"{batches.Current.BaseOffset}-{batches.Current.NextOffset}:{batches.Current.RecordCount}");
        }
        batches.Error.ShouldBe(RecordBatchError.None);
        return found;
    }
}
