using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;
using Record = StreamHouse.Rpc.V1.Record;

namespace StreamHouse.IntegrationTests.Server;

[Quick]
public sealed class ProducerServiceTests(SharedServer server) : IClassFixture<SharedServer>
{
    private readonly GrpcChannel _channel = server.Channel;

    [Fact]
    public async Task Loose_records_come_back_with_keys_headers_and_nulls()
    {
        string topic = await _channel.CreateTopicAsync();
        ProduceRequest request = new() { Topic = topic, Records = new RecordList() };
        request.Records.Records.Add(new Record
        {
            Key = ByteString.CopyFromUtf8("k"),
            TimestampMs = 1_700_000_000_123,
            Headers = { new Header { Key = "full", Value = ByteString.CopyFromUtf8("v") }, new Header { Key = "null" } },
        });
        request.Records.Records.Add(new Record { Value = ByteString.Empty });

        ProduceResponse response = await _channel.UnaryAsync(ProducerService.Produce, request);

        response.BaseOffset.ShouldBe(0);
        response.RecordCount.ShouldBe(2);
        response.TimestampMs.ShouldBe(-1);
        response.Durability.ShouldBe(DurabilityReached.LocalFsync);
        FetchResponse fetched = await _channel.UnaryAsync(ConsumerService.Fetch, new FetchRequest { Topic = topic });
        Check(fetched.Batches.Span);

        static void Check(ReadOnlySpan<byte> batch)
        {
            using StreamHouse.Records.RecordBatchReader reader = new();
            StreamHouse.Records.RecordReader records = reader.Open(batch);
            records.Read().ShouldBeTrue();
            records.Current.Key.Span.SequenceEqual("k"u8).ShouldBeTrue();
            records.Current.Value.IsNull.ShouldBeTrue();
            records.Current.Timestamp.ShouldBe(1_700_000_000_123);
            records.Current.HeaderCount.ShouldBe(2);
            records.Read().ShouldBeTrue();
            records.Current.Key.IsNull.ShouldBeTrue();
            records.Current.Value.IsNull.ShouldBeFalse();
            records.Current.Value.Span.Length.ShouldBe(0);
            records.Read().ShouldBeFalse();
        }
    }

    [Theory]
    [InlineData(TopicDurability.Local, DurabilityReached.LocalFsync)]
    [InlineData(TopicDurability.Object, DurabilityReached.Object)]
    public async Task Answer_says_how_durable_the_records_are(TopicDurability topicDurability, DurabilityReached reached)
    {
        string topic = await _channel.CreateTopicAsync(durability: topicDurability);

        ProduceResponse all = await _channel.ProduceAsync(topic, 0, "a");
        ProduceRequest leader = GrpcCalls.RequestOf(topic, 0, "b");
        leader.Acks = Acks.Leader;
        ProduceRequest none = GrpcCalls.RequestOf(topic, 0, "c");
        none.Acks = Acks.None;

        all.Durability.ShouldBe(reached);
        (await _channel.UnaryAsync(ProducerService.Produce, leader)).Durability.ShouldBe(DurabilityReached.Eventual);
        (await _channel.UnaryAsync(ProducerService.Produce, none)).BaseOffset.ShouldBe(-1);
        (await _channel.ProduceAsync(topic, 0, "d")).BaseOffset.ShouldBe(3);
    }

    [Fact]
    public async Task Stream_answers_in_request_order_across_slow_and_fast_topics()
    {
        string slow = await _channel.CreateTopicAsync(durability: TopicDurability.Object);
        string fast = await _channel.CreateTopicAsync();
        using var stream = ProduceStream();
        const int Count = 200;

        for (int i = 0; i < Count; i++)
        {
            await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf((ulong)i + 1, i % 10 == 0 ? slow : fast, 0, GrpcCalls.BatchOf($"v{i}")));
        }
        await stream.RequestStream.CompleteAsync();

        long nextSlow = 0;
        long nextFast = 0;
        for (int i = 0; i < Count; i++)
        {
            (await stream.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
            stream.ResponseStream.Current.Correlation.ShouldBe((ulong)i + 1);
            stream.ResponseStream.Current.Error.ShouldBeNull();
            stream.ResponseStream.Current.Response.BaseOffset.ShouldBe(i % 10 == 0 ? nextSlow++ : nextFast++);
        }
        (await stream.ResponseStream.MoveNext(Ct)).ShouldBeFalse();
        (await _channel.FetchAsync(fast, 0, 0)).Select(r => r.Value).ShouldBe(Enumerable.Range(0, Count).Where(i => i % 10 != 0).Select(i => $"v{i}"));
    }

    [Fact]
    public async Task Refused_request_is_answered_in_its_place_and_the_stream_goes_on()
    {
        string topic = await _channel.CreateTopicAsync();
        byte[] damaged = GrpcCalls.BatchOf("damaged");
        damaged[^1] ^= 0x40;
        using var stream = ProduceStream();

        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(1, topic, 0, GrpcCalls.BatchOf("a")));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(2, topic, 0, damaged));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(3, "no-such-topic", 0, GrpcCalls.BatchOf("x")));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(4, topic, 7, GrpcCalls.BatchOf("x")));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(5, topic, 0, GrpcCalls.BatchOf("x"), (Acks)9));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(6, topic, 0, GrpcCalls.BatchOf("b")));
        await stream.RequestStream.CompleteAsync();

        List<ProduceStreamResponse> replies = [];
        while (await stream.ResponseStream.MoveNext(Ct))
        {
            replies.Add(stream.ResponseStream.Current);
        }
        replies.Select(r => r.Correlation).ShouldBe([1UL, 2, 3, 4, 5, 6]);
        replies.Select(r => r.Error?.Code ?? ErrorCode.None).ShouldBe(
            [ErrorCode.None, ErrorCode.CorruptBatch, ErrorCode.UnknownTopic, ErrorCode.UnknownPartition, ErrorCode.InvalidRequest, ErrorCode.None]);
        replies[2].Error!.Topic.ShouldBe("no-such-topic");
        replies[5].Response.BaseOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Bytes_that_are_no_message_end_the_stream_after_the_answers_before_them()
    {
        string topic = await _channel.CreateTopicAsync();
        Method<byte[], ProduceStreamResponse> method = ProducerService.ProduceStream.WithRequests(Marshallers.Create(static b => b, static b => b));
        using var stream = _channel.CreateCallInvoker().AsyncDuplexStreamingCall(method, null, new CallOptions(cancellationToken: Ct));
        await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(1, topic, 0, GrpcCalls.BatchOf("a")).ToByteArray());
        await stream.RequestStream.WriteAsync([0xFF, 0xFF, 0xFF, 0xFF]);

        (await stream.ResponseStream.MoveNext(Ct)).ShouldBeTrue();
        stream.ResponseStream.Current.Correlation.ShouldBe(1UL);
        RpcException end = await Should.ThrowAsync<RpcException>(async () => await stream.ResponseStream.MoveNext(Ct));

        end.StatusCode.ShouldBe(StatusCode.InvalidArgument);
    }

    [Fact]
    public async Task Unknown_topic_and_partition_are_not_found_with_a_detail_that_tells_them_apart()
    {
        string topic = await _channel.CreateTopicAsync();

        RpcException noTopic = await Should.ThrowAsync<RpcException>(() => _channel.ProduceAsync("absent", 0, "a"));
        RpcException noPartition = await Should.ThrowAsync<RpcException>(() => _channel.ProduceAsync(topic, 1, "a"));

        noTopic.StatusCode.ShouldBe(StatusCode.NotFound);
        noTopic.Detail()!.Code.ShouldBe(ErrorCode.UnknownTopic);
        noPartition.StatusCode.ShouldBe(StatusCode.NotFound);
        noPartition.Detail()!.Code.ShouldBe(ErrorCode.UnknownPartition);
        noPartition.Detail()!.Partition.ShouldBe(1);
    }

    [Fact]
    public async Task Retry_of_an_idempotent_producer_gets_the_original_offset()
    {
        string topic = await _channel.CreateTopicAsync();
        InitProducerResponse producer = await _channel.UnaryAsync(ProducerService.InitProducer, new InitProducerRequest());
        ProduceRequest first = Of(0, "a", "b");
        ProduceRequest second = Of(2, "c");

        long[] offsets =
        [
            (await _channel.UnaryAsync(ProducerService.Produce, first)).BaseOffset,
            (await _channel.UnaryAsync(ProducerService.Produce, second)).BaseOffset,
            (await _channel.UnaryAsync(ProducerService.Produce, first)).BaseOffset,
        ];
        RpcException gap = await Should.ThrowAsync<RpcException>(() => _channel.UnaryAsync(ProducerService.Produce, Of(9, "x")));

        offsets.ShouldBe([0L, 2, 0]);
        gap.StatusCode.ShouldBe(StatusCode.FailedPrecondition);
        gap.Detail()!.Code.ShouldBe(ErrorCode.OutOfOrderSequence);
        (await _channel.FetchAsync(topic, 0, 0)).Select(r => r.Value).ShouldBe(["a", "b", "c"]);

        ProduceRequest Of(int sequence, params string[] values)
        {
            ProduceRequest request = GrpcCalls.RequestOf(topic, 0, values);
            request.ProducerId = producer.ProducerId;
            request.ProducerEpoch = producer.ProducerEpoch;
            request.BaseSequence = sequence;
            return request;
        }
    }

    [Fact]
    public async Task Producer_ids_are_never_given_twice()
    {
        List<long> ids = [];
        for (int i = 0; i < 20; i++)
        {
            ids.Add((await _channel.UnaryAsync(ProducerService.InitProducer, new InitProducerRequest())).ProducerId);
        }
        ids.ShouldBeUnique();
    }

    [Fact]
    public async Task Request_without_records_or_with_a_negative_sequence_is_refused()
    {
        string topic = await _channel.CreateTopicAsync();
        ProduceRequest negative = GrpcCalls.RequestOf(topic, 0, "a");
        negative.ProducerId = 5;
        negative.BaseSequence = -1;

        RpcException empty = await Should.ThrowAsync<RpcException>(() => _channel.ProduceAsync(topic, 0));
        RpcException sequence = await Should.ThrowAsync<RpcException>(() => _channel.UnaryAsync(ProducerService.Produce, negative));

        empty.Detail()!.Code.ShouldBe(ErrorCode.InvalidRequest);
        sequence.Detail()!.Code.ShouldBe(ErrorCode.InvalidRequest);
        sequence.StatusCode.ShouldBe(StatusCode.InvalidArgument);
    }

    [Fact]
    public async Task Batch_above_the_topics_limit_is_refused()
    {
        string topic = await _channel.CreateTopicAsync();

        RpcException refused = await Should.ThrowAsync<RpcException>(() => _channel.ProduceAsync(topic, 0, new string('x', 1_100_000)));

        refused.Detail()!.Code.ShouldBe(ErrorCode.BatchTooLarge);
        refused.StatusCode.ShouldBe(StatusCode.InvalidArgument);
    }

    private AsyncDuplexStreamingCall<ProduceStreamRequest, ProduceStreamResponse> ProduceStream() =>
        new ProducerService.ProducerServiceClient(_channel).ProduceStream(cancellationToken: Ct);
}
