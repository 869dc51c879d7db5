using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Reading;

/// <summary>
/// Serves reads with <see cref="ReadConsistency.Linearizable"/>. After the request arrives, it reads the lease row to confirm that this process leads
/// the partition in its writer's epoch. Then it answers from memory, like any other read.
/// </summary>
/// <remarks>
/// <para>
/// Why this is linearizable for object topics. Only appends with <see cref="Acks.All"/> count, because the others are acknowledged before they take
/// effect. A batch becomes visible and is acknowledged only after its slice was committed, by a transaction that requires this holder and epoch in
/// the lease row. Taking a lease changes both, and the new leader starts at the committed end in the row. So commits and take-overs have one order:
/// that of their transactions on the row. Let an append take effect when its leader raises the high watermark; or, if that leader is deposed first,
/// at the take-over, in offset order. Both moments lie between the request and its acknowledgement, whichever leader sends it.
/// </para>
/// <para>
/// Suppose the row was read at moment <c>t</c> and showed epoch <c>E</c> and this holder. No later epoch had begun at <c>t</c>. So every record
/// acknowledged before <c>t</c> is either from <c>E</c>, acknowledged by this process and below its high watermark, or from an earlier epoch, and
/// below the offset where <c>E</c> began. The read takes the high watermark after <c>t</c>, so it sees all of them. The high watermark is not ahead
/// of what took effect, either. If the process still leads at that moment, the mark is the end of the log. If the process was deposed before, at
/// <c>u</c>, the mark lies between the end of the log at <c>t</c> and the start of the next epoch, and the read takes its place among the appends
/// that took effect at <c>u</c>. Both moments lie between the request and its answer, even if the answer waited for data. So one confirmation per
/// request is enough.
/// </para>
/// <para>
/// If the answer to a commit was lost, the end in the row may be above the high watermark. These batches were neither shown nor acknowledged yet. The
/// leader shows them when it retries the commit and finds that it happened. So a read needs only the epoch and the holder of the row, not its end.
/// </para>
/// <para>
/// Local topics are led by the process that owns the cluster's data folder. No other process can take them over while it runs, and the next start
/// recovers everything it acknowledged. The row is still read, so that a process notices if its leases were taken anyway.
/// </para>
/// <para>
/// The leader of a quorum partition acknowledges nothing before it has taken the lease, so the row confirms it in the same way. Another process
/// that serves the read lets the leader do that.
/// </para>
/// </remarks>
internal sealed class LinearizableReads(
    Func<TopicPartition, IReadablePartition?> find, ReadBarrier barrier, FetchCoordinator fetches, TimeProvider clock)
{
    /// <summary>See <see cref="IPartitions.FetchAsync"/>. The time of the confirmation counts towards the wait for data.</summary>
    public async ValueTask<FetchResult> FetchAsync(FetchRequest request, CancellationToken ct)
    {
        long started = clock.GetTimestamp();
        PartitionFetch?[]? refused = await ConfirmAsync(request.Partitions, ct);
        TimeSpan left = request.WaitMax;
        if (left > TimeSpan.Zero)
        {
            left -= clock.GetElapsedTime(started);
            left = left < TimeSpan.Zero ? TimeSpan.Zero : left;
        }
        return await fetches.FetchAsync(request with { WaitMax = left, Refused = refused }, ct);
    }

    /// <summary>Confirms that a partition's writer leads it.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.NotLeader"/>: another process leads it. <see cref="BrokerErrorCode.UnknownTopic"/>: the topic was deleted.
    /// <see cref="BrokerErrorCode.TimedOut"/>, <see cref="BrokerErrorCode.Overloaded"/>: the metadata did not confirm it.
    /// </exception>
    public async Task ConfirmAsync(IReadablePartition writer, CancellationToken ct)
    {
        IReadOnlyDictionary<TopicPartition, Lease> rows = await barrier.ReadAsync([writer.Partition], ct);
        if (ReadBarrier.FindRefusal(writer, rows) is { } refusal)
        {
            throw new BrokerException(refusal.Error, refusal.Message);
        }
    }

    // Returns the refusals by index in the request, or null if there are none. Refuse every partition that is not led now: it may be led a moment
    // later, because of a lease row that was read before this request arrived.
    private async Task<PartitionFetch?[]?> ConfirmAsync(IReadOnlyList<FetchPartition> wanted, CancellationToken ct)
    {
        IReadablePartition?[] writers = new IReadablePartition?[wanted.Count];
        PartitionFetch?[]? refused = null;
        List<TopicPartition> led = new(wanted.Count);
        for (int i = 0; i < writers.Length; i++)
        {
            TopicPartition partition = wanted[i].Partition;
            if (find(partition) is not { } writer)
            {
                Refuse(i, fetches.RefuseNotLed(partition));
            }
            else if (writer.ReadRefusal is { } refusal)
            {
                Refuse(i, new PartitionFetch { Partition = partition, Error = refusal.Error, Message = refusal.Message });
            }
            else if (!writer.HasRemoteTail)
            {
                writers[i] = writer;
                led.Add(partition);
            }
        }
        if (led.Count == 0)
        {
            return refused;
        }
        IReadOnlyDictionary<TopicPartition, Lease>? rows = null;
        BrokerException? failure = null;
        try
        {
            rows = await barrier.ReadAsync(led, ct);
        }
        catch (BrokerException e)
        {
            failure = e;
        }
        for (int i = 0; i < writers.Length; i++)
        {
            if (writers[i] is { } writer && (rows is null ? (failure!.Code, failure.Message) : ReadBarrier.FindRefusal(writer, rows)) is { } refusal)
            {
                Refuse(i, new PartitionFetch { Partition = writer.Partition, Error = refusal.Error, Message = refusal.Message });
            }
        }
        return refused;

        void Refuse(int place, PartitionFetch answer) => (refused ??= new PartitionFetch?[wanted.Count])[place] = answer;
    }
}
