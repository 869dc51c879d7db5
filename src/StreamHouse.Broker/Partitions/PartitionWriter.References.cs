using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Partitions;

/// <content>
/// Appends batches that an API server has stored. They get offsets and a commit, but never enter the tail. See docs/internals/decisions/0013.
/// </content>
internal sealed partial class PartitionWriter
{
    /// <summary>
    /// Most referenced slices that wait for the upload of earlier batches. Each of them splits the tail, and each part needs an object of its own.
    /// </summary>
    private const int UnsealedReferencesMax = 32;

    private Queue<ReferencedSlice>? _unsealedReferences;

    /// <summary>The answer to a reference that changed nothing. It ends the sender's attempt, which then sends the batches themselves.</summary>
    public static AppendResult Declined { get; } =
        AppendResult.Refused(BrokerErrorCode.NotLeader, "The leader cannot append these batches by reference now. Retry.");

    /// <summary>Called with a referenced slice that needs its commit. Must be short.</summary>
    public required Action<SealedSlice> ReadyForCommit { get; init; }

    // An upload ends before the next referenced slice.
    private long SealableEnd => _unsealedReferences is { Count: > 0 } waiting ? waiting.Peek().BaseOffset : ReadyEnd;

    /// <summary>Appends all batches of a slice, or declines it. Duplicates, gaps and waits are left to <see cref="Append"/>.</summary>
    /// <returns>The answer for the first batch. The others follow it without gaps, and share its outcome.</returns>
    public Task<AppendResult> AppendReference(SliceReference reference, ReadOnlySpan<byte> headers)
    {
        if (Durability.WaitsForUpload && !IsHidden && reference.IsFresh(_services.Clock.GetUtcNow())
            && ReferencedSlice.TryRead(reference, headers, Config) is { } slice)
        {
            lock (_lock)
            {
                bool isReady = (_closed ?? Refusal) is null && !_held && _queue.IsEmpty && _producers.Loaded && IsPlain
                    && !Splits.IsSplit && !Config.DemandsSchemas && _unsealedReferences is not { Count: UnsealedReferencesMax };
                if (isReady && _sequencer.TryAppend(slice) is { } answer)
                {
                    (_unsealedReferences ??= new()).Enqueue(slice);
                    SealReferences();
                    return answer;
                }
            }
        }
        return Task.FromResult(Declined);
    }

    // The leader seals all slices in offset order. So each has the producer state of its end, and commits after the one before it.
    private void SealReferences()
    {
        while (_unsealedReferences is { Count: > 0 } waiting && waiting.Peek().BaseOffset == _log.SealedEnd)
        {
            ReferencedSlice slice = waiting.Dequeue();
            _log.SealReferenced(slice.BaseOffset + slice.Records);
            long expiredBeforeMs = _services.ProducerExpiry.BeforeMs;
            SealedState state = _sealedProducers.Advance(slice, _log.Start, NowMs, expiredBeforeMs);
            _producers.ForgetIdle(expiredBeforeMs);
            Task earlier = _lastUpload;
            _lastUpload = slice.Ended;
            ReadyForCommit(new SealedSlice(this, Epoch, slice.BaseOffset, _log.SealedEnd, _log.Start, [], slice.Bytes, state)
            {
                Earlier = earlier,
                Referenced = slice,
            });
        }
    }
}
