using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Queues;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Queues;

namespace StreamHouse.FrontEnds.Grpc.Queues;

/// <summary>Converts between a queue's records and their messages.</summary>
internal static class QueueMessages
{
    private static readonly SettlementResult Success = new();

    /// <summary>A time that would overflow stays out of the engine's range, so the engine refuses it.</summary>
    public static TimeSpan TimeOf(long ms) => TimeSpan.FromMilliseconds(Math.Clamp(ms, -1, 1L << 48));

    public static ReceiptRequest[] Read(IList<ReceiptSettlement> settlements)
    {
        var requests = new ReceiptRequest[settlements.Count];
        for (int i = 0; i < requests.Length; i++)
        {
            requests[i] = settlements[i] is { Action: >= ReceiptAction.Acknowledge and <= ReceiptAction.Renew } given
                ? new(given.Receipt, (AcknowledgeType)given.Action, given.HasTimeMs ? TimeOf(given.TimeMs) : null, given.Uncounted ? true : null)
                : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"settlements[{i}] needs an action.");
        }
        return requests;
    }

    public static SettlementResult[] Of(ReceiptFailure?[] results) =>
        Array.ConvertAll(results, static failure => failure is null ? Success : new() { Error = BrokerErrors.Detail(failure.Code, failure.Message) });

    public static ReceiveResponse.Types.Entry Of(in Records.Record record, TakenRecords from, string receipt, int deliveries)
    {
        Record copy = new() { TimestampMs = record.Timestamp };
        if (!record.IsKeyNull)
        {
            copy.Key = ByteString.CopyFrom(record.Key.Span);
        }
        if (!record.IsValueNull)
        {
            copy.Value = ByteString.CopyFrom(record.Value.Span);
        }
        foreach (Records.RecordHeaderView header in record.Headers)
        {
            copy.Headers.Add(header.Value.IsNull
                ? new Header { Key = header.KeyText } : new Header { Key = header.KeyText, Value = ByteString.CopyFrom(header.Value.Span) });
        }
        return new()
        {
            Receipt = receipt,
            Deliveries = deliveries,
            Partition = from.Partition.Partition,
            Offset = record.Offset,
            Record = copy,
            LockMs = (long)from.Lock.TotalMilliseconds,
        };
    }
}
