using Google.Protobuf;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Transport;

/// <summary>A batch of a <see cref="ProduceStream"/> that has no response yet.</summary>
internal sealed class PendingBatch(ulong correlation, in ProduceCall call, long sentAt)
{
    public ulong Correlation => correlation;

    public ProduceCall Call { get; } = call;

    public long SentAt => sentAt;

    /// <summary>Whether the batch may have been sent, even partly.</summary>
    public bool IsWritten { get; set; }

    /// <summary>Continuations run on the reading loop: the partition's producer is quick and needs the responses in order.</summary>
    public TaskCompletionSource<ProduceOutcome> Answer { get; } = new();

    /// <summary>Creates the message. It refers to the batch's memory.</summary>
    public ProduceStreamRequest ToRequest() => new()
    {
        Correlation = correlation,
        Request = new ProduceRequest
        {
            Topic = Call.Topic, Partition = Call.Partition, Acks = Call.Acks, Batch = UnsafeByteOperations.UnsafeWrap(Call.Batch),
            TransactionalId = Call.TransactionalId ?? "",
        },
    };
}
