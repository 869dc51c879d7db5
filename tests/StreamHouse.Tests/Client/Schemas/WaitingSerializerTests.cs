using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.Schemas;
using StreamHouse.Records;
using StreamHouse.Testing;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>Producers, consumers and handlers whose serializer waits for a registry.</summary>
public sealed class WaitingSerializerTests : RegistryRig
{
    [Fact]
    public async Task Later_records_and_a_flush_wait_for_the_first_record()
    {
        Gated serializer = new();
        await using Producer producer = Client.CreateProducer(new() { Serializer = serializer });
        Task[] sends = [.. Enumerable.Range(0, 50).Select(n => producer.EnqueueAsync("orders", new Numbered((byte)n)).AsTask())];
        Task flush = producer.FlushAsync(Ct);

        flush.IsCompleted.ShouldBeFalse();
        serializer.Gate.SetResult();
        await flush;

        (await StoredAsync()).Select(record => (int)record.Value!.Value.Span[0]).ShouldBe(Enumerable.Range(0, 50));
        await Task.WhenAll(sends);
    }

    [Fact]
    public async Task The_headers_of_a_waiting_record_are_copied_at_once()
    {
        Gated serializer = new();
        await using Producer producer = Client.CreateProducer(new() { Serializer = serializer });
        byte[] reused = [1];
        RecordHeader[] headers = [new("trace", reused), new("empty", null)];
        Task enqueued = producer.EnqueueAsync("orders", "key", new Numbered(0), headers).AsTask();
        Task sent = producer.SendAsync("orders", "key", new Numbered(1), headers).AsTask();

        reused[0] = 9;
        serializer.Gate.SetResult();
        await Task.WhenAll(enqueued, sent);

        (await StoredAsync()).Select(record => ((int)record.Headers[0].Value!.Value.Span[0], record.Headers[1].Value.HasValue))
            .ShouldBe([(1, false), (1, false)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_commit_includes_a_waiting_record_or_fails_with_it(bool isSerialized)
    {
        Gated serializer = new();
        await using Producer producer = Client.CreateProducer(new() { Serializer = serializer, TransactionalId = "shop" });
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await producer.SendAsync("orders", new Numbered(1), Ct);
        Task<RecordMetadata> send = producer.SendAsync("orders", new Numbered(0), Ct).AsTask();
        Task commit = transaction.CommitAsync(Ct);

        if (isSerialized)
        {
            serializer.Gate.SetResult();
            await commit;
            (await send).Offset.ShouldBe(1);
            return;
        }
        serializer.Gate.SetException(new InvalidDataException("No schema."));
        (await Should.ThrowAsync<StreamHouseException>(commit)).Code.ShouldBe(StreamHouseErrorCode.TransactionAborted);
        await Should.ThrowAsync<InvalidDataException>(send);
    }

    [Fact]
    public async Task An_outage_of_the_registry_loses_no_record_and_only_a_bad_one_becomes_a_dead_letter()
    {
        await using TestServer registry = await TestServer.StartAsync(new TestServerOptions(), PacedClock.Instance, Ct);
        await using StreamHouseClient patient = new(PatientClient.Options(registry.GrpcAddress));
        int id = (await patient.Schemas.RegisterAsync("orders-value", Avro(AvroOrder.FullName, Id))).Schema.Id;
        await using StreamHouseClient hasty = new(PatientClient.Options(registry.GrpcAddress) with { Retry = PatientClient.NoRetry });
        await using Producer producer = Client.CreateProducer();
        foreach (byte[] value in new[] { Framed(id, 2), Framed(200, 4), Framed(id, 6) })
        {
            await producer.SendAsync("orders", "key", value);
        }
        await registry.StopAsync(Ct);
        Watched serializer = new(new AvroRecordSerializer(new() { Registry = hasty.Schemas }));
        await using Consumer consumer = Client.CreateConsumer(new() { Serializer = serializer });
        consumer.Assign("orders", ConsumerStart.Earliest);
        await Should.ThrowAsync<StreamHouseException>(async () => await consumer.ReadAsync<AvroOrder>(Ct).FirstAsync(Ct));
        var handled = Channel.CreateUnbounded<ConsumedRecord<AvroOrder>>();
        using IHost host = BuildHost(serializer, handled.Writer);
        await host.StartAsync(Ct);

        // The first failure was the consumer's. The handler has only one attempt, so its second failure shows that the first did not count.
        (await serializer.Failures.Reader.ReadAllAsync(Ct).Take(3).ToListAsync(Ct)).ShouldAllBe(failure => failure is StreamHouseException);
        await registry.RestartAsync(Ct);

        (await handled.Reader.ReadAllAsync(Ct).Take(2).ToListAsync(Ct)).Select(r => (r.Value.Id, r.Attempt)).ShouldBe([(1, 1), (3, 1)]);
        await host.StopAsync(Ct);
        (await StoredAsync("orders.billing.dead-letters")).ShouldHaveSingleItem().Value!.Value.ToArray().ShouldBe(Framed(200, 4));
        (await consumer.ReadAsync<AvroOrder>(Ct).FirstAsync(Ct)).Offset.ShouldBe(0);
    }

    [Fact]
    public async Task A_type_that_the_serializer_cannot_create_is_no_fault_of_a_record()
    {
        await using Consumer consumer = Client.CreateConsumer(new() { Serializer = new ProtobufRecordSerializer() });
        consumer.Assign("orders", ConsumerStart.Earliest);

        (await Should.ThrowAsync<InvalidOperationException>(async () => await consumer.ReadAsync<Numbered>(Ct).FirstAsync(Ct)))
            .Message.ShouldContain(nameof(Numbered));
    }

    private IHost BuildHost(IRecordSerializer serializer, ChannelWriter<ConsumedRecord<AvroOrder>> handled)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(new Handler(handled))
            .AddStreamHouse(options => (options.Addresses, options.Serializer) = ([Server.GrpcAddress], serializer))
            .AddConsumer<AvroOrder, Handler>("orders", "billing", options =>
                (options.AttemptsMax, options.Retry) = (1, new() { BackoffInitial = TimeSpan.FromMilliseconds(5) }));
        return builder.Build();
    }

    private sealed record Numbered(byte Number);

    private sealed class Handler(ChannelWriter<ConsumedRecord<AvroOrder>> handled) : IRecordHandler<AvroOrder>
    {
        public async Task HandleAsync(ConsumedRecord<AvroOrder> record, CancellationToken ct) => await handled.WriteAsync(record, ct);
    }

    /// <summary>Makes only the number 0 wait.</summary>
    private sealed class Gated : IAsyncRecordSerializer
    {
        public TaskCompletionSource Gate { get; } = new();

        public async ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default)
        {
            byte number = (value as Numbered)!.Number;
            await (number == 0 ? Gate.Task : Task.CompletedTask);
            return [number];
        }

        public ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default) =>
            new((T)(object)new Numbered(bytes.Span[0]));
    }

    private sealed class Watched(IAsyncRecordSerializer inner) : IAsyncRecordSerializer
    {
        public Channel<Exception> Failures { get; } = Channel.CreateUnbounded<Exception>();

        public ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default) => inner.SerializeAsync(value, part, ct);

        public async ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default)
        {
            try
            {
                return await inner.DeserializeAsync<T>(bytes, part, ct);
            }
            catch (Exception e)
            {
                Failures.Writer.TryWrite(e);
                throw;
            }
        }
    }
}
