using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Rpc;

/// <summary>A batch has the same outcome on a lane as on its call.</summary>
public sealed class LaneOutcomeTests : IAsyncLifetime
{
    private static readonly byte[] Small = EngineRig.Batch(["a"]);

    // Longer than the server's wait at a lane's end, which no test can move. The right outcome is the same for each duration.
    private static readonly TimeSpan SlowCallback = TimeSpan.FromSeconds(3);

    private EngineRig _engine = null!;
    private GrpcTestServer _server = null!;
    private GrpcTransport _transport = null!;
    private StreamHouse.Contracts.Topics.TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        _engine = await EngineRig.StartAsync();
        _topic = await _engine.CreateTopicAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _transport.DisposeAsync();
        await _server.DisposeAsync();
        await _engine.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_request_within_the_limits_gets_its_response(bool onLane)
    {
        await ConnectAsync(new GrpcOptions { BuffersBytesMax = 48 << 20 }, onLane);

        StreamHouseException refusal = (await Send(new byte[32 << 20])).Error.ShouldNotBeNull();

        refusal.IsResponse.ShouldBeTrue($"{refusal.Code}: {refusal.Message}");
    }

    // A stop has no case without a lane. .NET's HTTP/2 drops unread responses when the connection closes, and their outcome is then unknown.
    [Theory]
    [Full]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_stored_batch_is_acknowledged_if_its_stream_ends_during_a_slow_callback(bool onLane, bool byStop)
    {
        await ConnectAsync(new GrpcOptions { RequestMessageBytesMax = 64 << 10 }, onLane);
        TaskCompletionSource released = new();
        Task<ProduceOutcome> stored;
        Task ending;
        try
        {
            await Eventually.TrueAsync(() => TryHoldReaderAsync(released.Task));
            long before = _engine.Status(_topic).HighWatermark;
            stored = Send(Small);
            await Eventually.TrueAsync(() => _engine.Status(_topic).HighWatermark > before);

            ending = byStop ? _server.StopAsync(seconds: 60) : Send(new byte[65 << 10]);
            await Task.Delay(SlowCallback, TimeProvider.System, Ct);
        }
        finally
        {
            released.SetResult();
        }

        await ending;
        StreamHouseException? error = (await stored).Error;
        error.ShouldBeNull($"{error?.Code}, retriable: {error?.IsRetriable}, outcome unknown: {error?.IsOutcomeUnknown}");
    }

    private async Task ConnectAsync(GrpcOptions options, bool onLane)
    {
        _server = await GrpcTestServer.StartAsync(_engine.Broker, options);
        _transport = new(
            $"http://127.0.0.1:{_server.Address.Port}", new StreamHouseClientOptions { ConnectionsPerAddress = 1 }, new ManualTimeProvider(),
            NullLogger.Instance);
        if (!onLane)
        {
            _transport.LaneAddress = null;
            return;
        }
        await Eventually.TrueAsync(async () =>
        {
            bool hasMoved = false;
            await Task.WhenAll(Enumerable.Range(0, ProduceStream.BusyResponses)
                .Select(_ => SendThen(() => hasMoved |= Thread.CurrentThread.Name == "streamhouse-lane")));
            return hasMoved;
        });
        await Task.Yield();
    }

    // Blocks the thread that runs ProducerOptions.OnDelivery. False if the response came before the callback was in place.
    private Task<bool> TryHoldReaderAsync(Task released)
    {
        TaskCompletionSource<bool> held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Thread? sender = Thread.CurrentThread;
        _ = SendThen(() =>
        {
            bool isReader = Thread.CurrentThread != sender;
            held.SetResult(isReader);
            Eventually.True(() => !isReader || released.IsCompleted);
        });
        sender = null;
        return held.Task;
    }

    private Task SendThen(Action callback) =>
        Send(Small).ContinueWith(_ => callback(), Ct, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private Task<ProduceOutcome> Send(byte[] batch) => _transport.ProduceAsync(new ProduceCall(_topic.Name, 0, Acks.All, batch, Eventually.Limit));
}
