using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Rpc;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Client;

/// <summary>Tests the client over real connections, with a server that misbehaves on request.</summary>
public sealed class GrpcTransportTests : IAsyncLifetime
{
    private const string Topic = "orders";

    private readonly Lock _gate = new();
    private EngineRig _engine = null!;
    private int _requests;

    // Called before the server handles a produce request. False breaks the stream before or after the append.
    private Func<int, bool> _survivesBefore = _ => true;
    private Func<int, bool> _survivesAfter = _ => true;
    private Func<int, bool> _answers = _ => true;

    public async ValueTask InitializeAsync()
    {
        _engine = await EngineRig.StartAsync();
        await _engine.CreateTopicAsync(Topic);
    }

    public ValueTask DisposeAsync() => _engine.DisposeAsync();

    [Fact]
    public async Task Records_reach_the_log_in_order_and_come_back()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_engine.Broker);
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 2000, new ProducerOptions { BatchRecordsMax = 50 });

        await ShouldHaveStoredAsync(2000);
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
        await using GrpcTestServer server = await StartFaultyAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 2000, new ProducerOptions { BatchRecordsMax = 10 });

        await ShouldHaveStoredAsync(2000);
    }

    [Fact]
    public async Task Server_that_does_not_answer_in_time_is_asked_again()
    {
        _answers = request => request != 3;
        await using GrpcTestServer server = await StartFaultyAsync();
        await using StreamHouseClient client = new(PatientClient.Options(server.Address.ToString()));
        await ProduceAsync(client, 10, new ProducerOptions { BatchRecordsMax = 1, RequestTimeout = TimeSpan.FromMilliseconds(500) });

        await ShouldHaveStoredAsync(10);
    }

    [Fact]
    public async Task Address_that_does_not_answer_is_passed_over()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_engine.Broker);
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [ClosedPort.Address, server.Address.ToString()] });
        await ProduceAsync(client, 10, new ProducerOptions());

        await ShouldHaveStoredAsync(10);
    }

    [Fact]
    public async Task Typed_errors_arrive_with_what_they_say()
    {
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_engine.Broker);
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
        await using GrpcTestServer server = await GrpcTestServer.StartAsync(_engine.Broker);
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

    private async Task ShouldHaveStoredAsync(int count) =>
        (await _engine.ReadAllAsync(_engine.Broker.Topics.Find(Topic)!)).ShouldBe(Expected(count).Select(value => $"{value}:{value}"));

    private Task<GrpcTestServer> StartFaultyAsync() => GrpcTestServer.StartAsync(
        services => services.AddSingleton(this).AddSingleton(new EngineTransport(_engine.Broker, PacedClock.Instance)).AddGrpc(),
        app =>
        {
            app.MapGrpcService<AdminCalls>();
            app.MapGrpcService<ProducerCalls>();
        });

    private bool Survives(Func<int, bool> rule, int request)
    {
        lock (_gate)
        {
            return rule(request);
        }
    }

    private sealed class AdminCalls(EngineTransport engine) : AdminService.AdminServiceBase
    {
        public override Task<GetTopicResponse> GetTopic(GetTopicRequest request, ServerCallContext context) =>
            engine.CallAsync(AdminService.GetTopic, request, Eventually.Limit, context.CancellationToken);
    }

    private sealed class ProducerCalls(GrpcTransportTests test, EngineTransport engine) : ProducerService.ProducerServiceBase
    {
        public override Task<InitProducerResponse> InitProducer(InitProducerRequest request, ServerCallContext context) =>
            engine.CallAsync(ProducerService.InitProducer, request, Eventually.Limit, context.CancellationToken);

        public override async Task ProduceStream(
            IAsyncStreamReader<ProduceStreamRequest> requestStream, IServerStreamWriter<ProduceStreamResponse> responseStream,
            ServerCallContext context)
        {
            await foreach (ProduceStreamRequest message in requestStream.ReadAllAsync())
            {
                int number = Interlocked.Increment(ref test._requests);
                if (!test.Survives(test._survivesBefore, number))
                {
                    break;
                }
                ProduceResponse stored = await engine.CallAsync(ProducerService.Produce, message.Request, Eventually.Limit, CancellationToken.None);
                if (!test.Survives(test._survivesAfter, number))
                {
                    break;
                }
                if (!test._answers(number))
                {
                    await RealTime.HangAsync(context.CancellationToken);
                }
                await responseStream.WriteAsync(new ProduceStreamResponse { Correlation = message.Correlation, Response = stored });
            }
            context.GetHttpContext().Abort();
        }
    }
}
