using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Connections;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Listeners;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

public sealed class TimeoutTests
{
    [Fact]
    public async Task Connection_whose_timeouts_cannot_be_checked_does_not_end_those_of_others()
    {
        using BrokerMetrics metrics = new();
        KafkaOptions options = new() { TransferTimeout = TimeSpan.FromMilliseconds(300) };
        KafkaMetrics kafkaMetrics = new(new FrontEndMetrics(metrics.Meter), PacedClock.Instance);
        KafkaHandlers handlers = new(kafkaMetrics, NullLogger.Instance);
        FaultyApi faulty = new();
        handlers.Add(ApiKey.Heartbeat, faulty);
        KafkaServices services = new(
            options, handlers, new BufferPool(1 << 20), new RequestMemory(1 << 20), kafkaMetrics, PacedClock.Instance, NullLogger.Instance);
        await using KafkaListener listener = new(
            [ListenerRig.Loopback("internal")], services, TestAccess.Open(), TestAccess.Loops());
        IPEndPoint endpoint = listener.Start()[0].Endpoint;
        using RawClient first = await RawClient.ConnectAsync(endpoint);
        await first.SendAsync(new HeartbeatRequest(), 4, 1);
        await Eventually.TrueAsync(() => faulty.Checks >= 2);

        using RawClient slow = await RawClient.ConnectAsync(endpoint);
        await slow.SendAsync(new byte[] { 0, 0 });
        await slow.ShouldBeClosedAsync();

        faulty.Checks.ShouldBeGreaterThan(1, "and it is checked again itself");
    }

    /// <summary>A reply that never completes and throws when asked about its timeout.</summary>
    private sealed class FaultyApi : KafkaApi
    {
        private int _checks;

        public int Checks => Volatile.Read(ref _checks);

        public override PendingReply Begin(in RequestFrame frame) => new FaultyReply(this) { RequestBytes = frame.Bytes.Length };

        public override PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message) => throw new NotSupportedException();

        private sealed class FaultyReply(FaultyApi api) : PendingReply
        {
            public override ApiKey Api => ApiKey.Produce;

            public override bool IsCompleted => false;

            public override void OnCompleted(Action continuation)
            {
                // The reply never completes.
            }

            public override bool IsOverdue(long now)
            {
                Interlocked.Increment(ref api._checks);
                throw new InvalidOperationException("The reply does not know.");
            }

            public override ReplyKind Write(ReplyBuffer output) => ReplyKind.Silence;

            public override void Release()
            {
                // There is nothing to release.
            }
        }
    }
}
