using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>Tests the client over real connections, with a server that misbehaves on request.</summary>
public sealed class GrpcTransportTests : IAsyncDisposable
{
    private const string Topic = "orders";

    private readonly FakeCluster _cluster = new();
    private readonly Lock _gate = new();
    private int _requests;

    // Called before the server handles a produce request. False breaks the stream before or after the append.
    private Func<int, bool> _survivesBefore = _ => true;
    private Func<int, bool> _survivesAfter = _ => true;
    private Func<int, bool> _answers = _ => true;

    public GrpcTransportTests() => _cluster.Topics[Topic] = 1;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Records_reach_the_log_in_order_and_come_back()
    {
        await using GrpcTestServer server = await StartAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 2000, new ProducerOptions { BatchRecordsMax = 50 });

        _cluster.Partition(Topic, 0).Values.ShouldBe(Expected(2000));
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        List<string> read = [];
        await foreach (ConsumedRecord record in consumer)
        {
            record.Offset.ShouldBe(read.Count);
            read.Add(Encoding.UTF8.GetString(record.Value!.Value.Span));
            if (read.Count == 2000)
            {
                break;
            }
        }
        read.ShouldBe(Expected(2000));
    }

    [Fact]
    public async Task Streams_that_are_cut_lose_and_repeat_nothing()
    {
        Random random = new(7);
        _survivesBefore = _ => random.Next(20) != 0;
        _survivesAfter = _ => random.Next(20) != 0;
        await using GrpcTestServer server = await StartAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 2000, new ProducerOptions { BatchRecordsMax = 10 });

        _cluster.Partition(Topic, 0).Values.ShouldBe(Expected(2000));
    }

    [Fact]
    public async Task Server_that_does_not_answer_in_time_is_asked_again()
    {
        _answers = request => request != 3;
        await using GrpcTestServer server = await StartAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 10, new ProducerOptions { BatchRecordsMax = 1, RequestTimeout = TimeSpan.FromMilliseconds(500) });

        _cluster.Partition(Topic, 0).Values.ShouldBe(Expected(10));
    }

    [Fact]
    public async Task Address_that_does_not_answer_is_passed_over()
    {
        await using GrpcTestServer server = await StartAsync();
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [ClosedPort.Address, server.Address.ToString()] });
        await ProduceAsync(client, 10, new ProducerOptions());

        _cluster.Partition(Topic, 0).Values.ShouldBe(Expected(10));
    }

    [Fact]
    public async Task Typed_errors_arrive_with_what_they_say()
    {
        await using GrpcTestServer server = await StartAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(client.Admin.GetTopicAsync("nowhere"));

        error.Code.ShouldBe(StreamHouseErrorCode.UnknownTopic);
        error.Topic.ShouldBe("nowhere");
        error.IsRetriable.ShouldBeFalse();
    }

    [Fact]
    public async Task Nobody_there_is_told_within_the_call_timeout()
    {
        await using StreamHouseClient client = new(PatientClient.Options(ClosedPort.Address) with { Retry = PatientClient.NoRetry });

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(client.Admin.GetTopicAsync(Topic));

        error.Code.ShouldBe(StreamHouseErrorCode.Unavailable);
        error.IsRetriable.ShouldBeTrue();
        error.Topic.ShouldBe(Topic);
        error.Message.ShouldStartWith($"The connection failed: Connection refused ({ClosedPort.Endpoint})");
    }

    [Fact]
    public async Task Closed_client_refuses_calls_at_once()
    {
        await using GrpcTestServer server = await StartAsync();
        StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await using Producer producer = client.CreateProducer();
        await producer.SendAsync(Topic, default, "v"u8);
        await client.DisposeAsync();

        (await Should.ThrowAsync<StreamHouseException>(client.Admin.GetTopicAsync(Topic))).Message.ShouldBe("The client was closed.");
        await Should.ThrowAsync<Exception>(producer.SendAsync(Topic, default, "v"u8).AsTask())
            .WaitAsync(new ProducerOptions().DeliveryTimeout / 2, PacedClock.Instance);
    }

    [Fact]
    public void Every_code_of_the_protocol_has_the_same_name_and_number_here()
    {
        foreach (ErrorCode code in Enum.GetValues<ErrorCode>())
        {
            StreamHouseErrorCode mapped = ErrorMapping.CodeOf(code);
            ((int)mapped).ShouldBe((int)code);
            mapped.ToString().ShouldBe(code.ToString());
        }
        ErrorMapping.CodeOf((ErrorCode)999).ShouldBe(StreamHouseErrorCode.Internal);
    }

    private static async Task ProduceAsync(StreamHouseClient client, int count, ProducerOptions options)
    {
        await using Producer producer = client.CreateProducer(options);
        Task<RecordMetadata>[] sends = new Task<RecordMetadata>[count];
        for (int i = 0; i < count; i++)
        {
            sends[i] = producer.SendAsync(Topic, default, Encoding.UTF8.GetBytes($"{i}")).AsTask();
        }
        for (int i = 0; i < count; i++)
        {
            (await sends[i].WaitAsync(Eventually.Limit)).Offset.ShouldBe(i);
        }
    }

    private static IEnumerable<string> Expected(int count) => Enumerable.Range(0, count).Select(i => $"{i}");

    private Task<GrpcTestServer> StartAsync() => GrpcTestServer.StartAsync(
        services =>
        {
            services.AddGrpc();
            services.AddSingleton(new AdminCalls(this));
            services.AddSingleton(new ProducerCalls(this));
            services.AddSingleton(new ConsumerCalls(_cluster));
        },
        app =>
        {
            app.MapGrpcService<AdminCalls>();
            app.MapGrpcService<ProducerCalls>();
            app.MapGrpcService<ConsumerCalls>();
        });

    private async Task<TResponse> AnswerAsync<TRequest, TResponse>(Method<TRequest, TResponse> method, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        try
        {
            Task<TResponse> answer;
            lock (_gate)
            {
                answer = _cluster.CallAsync(method, request, TimeSpan.Zero, CancellationToken.None);
            }
            return await answer;
        }
        catch (StreamHouseException e)
        {
            throw new ErrorDetail
            {
                Code = (ErrorCode)(int)e.Code, Message = e.Message, Retriable = e.IsRetriable, Topic = "nowhere", GrpcStatus = (int)StatusCode.NotFound,
            }.ToException();
        }
    }

    private sealed class AdminCalls(GrpcTransportTests test) : AdminService.AdminServiceBase
    {
        public override Task<GetTopicResponse> GetTopic(GetTopicRequest request, ServerCallContext context) =>
            test.AnswerAsync(AdminService.GetTopic, request);

        public override Task<ListOffsetsResponse> ListOffsets(ListOffsetsRequest request, ServerCallContext context) =>
            test.AnswerAsync(AdminService.ListOffsets, request);
    }

    private sealed class ProducerCalls(GrpcTransportTests test) : ProducerService.ProducerServiceBase
    {
        public override Task<InitProducerResponse> InitProducer(InitProducerRequest request, ServerCallContext context) =>
            test.AnswerAsync(ProducerService.InitProducer, request);

        public override async Task ProduceStream(
            IAsyncStreamReader<ProduceStreamRequest> requestStream, IServerStreamWriter<ProduceStreamResponse> responseStream, ServerCallContext context)
        {
            await foreach (ProduceStreamRequest message in requestStream.ReadAllAsync())
            {
                ProduceRequest request = message.Request;
                int number = Interlocked.Increment(ref test._requests);
                ProduceOutcome outcome;
                lock (test._gate)
                {
                    if (!test._survivesBefore(number))
                    {
                        break;
                    }
                    outcome = test._cluster.Partition(request.Topic, request.Partition).Append(request.Batch.ToByteArray());
                    if (!test._survivesAfter(number))
                    {
                        break;
                    }
                }
                if (!test._answers(number))
                {
                    await RealTime.HangAsync(context.CancellationToken);
                }
                ProduceStreamResponse response = new() { Correlation = message.Correlation };
                if (outcome.Error is { } error)
                {
                    response.Error = new ErrorDetail { Code = (ErrorCode)(int)error.Code, Message = error.Message };
                }
                else
                {
                    response.Response = new ProduceResponse { BaseOffset = outcome.BaseOffset, RecordCount = 1, TimestampMs = -1 };
                }
                await responseStream.WriteAsync(response);
            }
            context.GetHttpContext().Abort();
        }
    }

    private sealed class ConsumerCalls(FakeCluster cluster) : ConsumerService.ConsumerServiceBase
    {
        public override async Task Subscribe(
            SubscribeRequest request, IServerStreamWriter<SubscribeResponse> responseStream, ServerCallContext context)
        {
            foreach ((long baseOffset, byte[] bytes) in cluster.Partition(request.Topic, 0).Batches)
            {
                long next = new StreamHouse.Records.RecordBatchView(bytes).NextOffset;
                await responseStream.WriteAsync(
                    new SubscribeResponse { HighWatermark = next, NextOffset = next, LeaderEpoch = 1, Batches = ByteString.CopyFrom(bytes) });
            }
            await RealTime.HangAsync(context.CancellationToken);
        }
    }
}
