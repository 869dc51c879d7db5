using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Connections;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;
using StreamHouse.Threads;

namespace StreamHouse.Tests.KafkaListening;

public sealed class KafkaConnectionTests
{
    [Fact]
    public async Task Closed_connection_times_out_only_once_even_if_its_last_transfer_ends_late()
    {
        ManualTimeProvider time = new();
        KafkaOptions options = new();
        using BrokerMetrics broker = new();
        KafkaMetrics metrics = new(new FrontEndMetrics(broker.Meter), time);
        KafkaServices services = new(
            options, new KafkaHandlers(metrics, NullLogger.Instance), new BufferPool(1 << 20), new RequestMemory(1 << 20), metrics, time,
            NullLogger.Instance);
        using SlowTransport transport = new();
        IPEndPoint address = new(IPAddress.Loopback, 9092);
        using KafkaClient client = new(ListenerRig.Loopback("internal"), address, address, TestAccess.Open());
        KafkaConnection connection = new(transport, client, services);
        Task served = connection.RunAsync();
        await transport.Stalled.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

        time.Advance(options.TransferTimeout * 2);
        connection.CheckTimeouts(time.GetTimestamp()).ShouldNotBeNull();
        connection.Abort();

        connection.CheckTimeouts(time.GetTimestamp()).ShouldBeNull();
        transport.Break();
        await served;
    }

    [Fact]
    public async Task Client_that_takes_its_response_in_crumbs_is_closed_while_fetches_wait_for_memory()
    {
        ManualTimeProvider time = new();
        KafkaOptions options = new();
        using BrokerMetrics broker = new();
        KafkaMetrics metrics = new(new FrontEndMetrics(broker.Meter), time);
        KafkaHandlers handlers = new(metrics, NullLogger.Instance);
        handlers.Add(new ApiVersionsHandler(handlers));
        KafkaServices services = new(options, handlers, new BufferPool(1 << 20), new RequestMemory(1 << 20), metrics, time, NullLogger.Instance)
        {
            AreFetchesWaiting = () => true,
        };
        using CrumbTransport transport = new(RawClient.Frame(new ApiVersionsRequest(), 0, 1));
        IPEndPoint address = new(IPAddress.Loopback, 9092);
        using KafkaClient client = new(ListenerRig.Loopback("internal"), address, address, TestAccess.Open());
        KafkaConnection connection = new(transport, client, services);
        Task served = connection.RunAsync();
        await transport.Sending.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);

        time.Advance(options.TransferTimeout / 5);

        connection.CheckTimeouts(time.GetTimestamp()).ShouldNotBeNull();
        transport.Break();
        await served;
    }

    [Fact]
    public async Task Short_requests_that_arrive_together_leave_the_loop_after_a_millisecond()
    {
        ManualTimeProvider time = new();
        using BrokerMetrics broker = new();
        KafkaMetrics metrics = new(new FrontEndMetrics(broker.Meter), time);
        KafkaHandlers handlers = new(metrics, NullLogger.Instance);
        CostlyApi api = new(time, metrics);
        handlers.Add(ApiKey.ApiVersions, api);
        KafkaServices services = new(new(), handlers, new BufferPool(1 << 20), new RequestMemory(1 << 20), metrics, time, NullLogger.Instance);
        using CrumbTransport transport = new([.. Enumerable.Range(1, 5).SelectMany(id => RawClient.Frame(new ApiVersionsRequest(), 0, id))]);
        IPEndPoint address = new(IPAddress.Loopback, 9092);
        using KafkaClient client = new(ListenerRig.Loopback("internal"), address, address, TestAccess.Open());

        Task served = await Task.Run<Task>(() =>
        {
            SharedThread.Role = ThreadRole.Loop;
            Task running = new KafkaConnection(transport, client, services).RunAsync();
            SharedThread.Role = ThreadRole.None;
            return running;
        });
        await transport.Sending.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        transport.Break();
        await served;

        api.OnLoop.ShouldBe([true, true, true, false, false]);
    }

    /// <summary>Each request takes 0.4 ms, like a small batch that expands to megabytes.</summary>
    private sealed class CostlyApi(ManualTimeProvider time, KafkaMetrics metrics) : KafkaApi
    {
        public List<bool> OnLoop { get; } = [];

        public override PendingReply Begin(in RequestFrame frame)
        {
            OnLoop.Add(CurrentWork.MustBeShort);
            time.Advance(TimeSpan.FromMicroseconds(400));
            return TypedReply.Of(new ApiVersionsResponse(), frame, metrics);
        }

        public override PendingReply TryBeginShort(in RequestFrame frame) => Begin(frame);

        public override PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message) => throw new NotSupportedException();
    }

    /// <summary>Receives two bytes of a request. The next call stays pending even after the connection is closed, as on a busy machine.</summary>
    private sealed class SlowTransport : Transport
    {
        private readonly TaskCompletionSource<int> _rest = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _hasSent;

        public TaskCompletionSource Stalled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Break() => _rest.SetException(new IOException("closed, says the test"));

        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest)
        {
            if (buffer.IsEmpty)
            {
                return new(0);
            }
            if (!_hasSent)
            {
                _hasSent = true;
                return new(2);
            }
            Stalled.SetResult();
            return new(_rest.Task);
        }

        public override ValueTask SendAsync(ReplyBuffer pieces) => default;

        public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => new(0);

        public override void StopReceiving()
        {
        }

        public override ValueTask FinishAsync() => default;

        public override void Dispose()
        {
        }
    }

    /// <summary>Sends one request and then takes a single byte of the response.</summary>
    private sealed class CrumbTransport(byte[] request) : Transport
    {
        private readonly TaskCompletionSource<int> _end = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private bool _hasSent;

        public TaskCompletionSource Sending { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Break() => _end.SetException(new IOException("closed, says the test"));

        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest)
        {
            if (_hasSent)
            {
                return new(_end.Task);
            }
            if (buffer.IsEmpty)
            {
                return new(0);
            }
            _hasSent = true;
            request.CopyTo(buffer);
            return new(request.Length);
        }

        public override ValueTask SendAsync(ReplyBuffer pieces)
        {
            pieces.NoteProgress(1);
            Sending.SetResult();
            return new(_end.Task);
        }

        public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => new(0);

        public override void StopReceiving()
        {
        }

        public override ValueTask FinishAsync() => default;

        public override void Dispose()
        {
        }
    }
}
