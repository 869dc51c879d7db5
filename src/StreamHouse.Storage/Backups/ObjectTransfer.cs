using StreamHouse.Broker.Async;
using StreamHouse.Broker.Checkpoints;
using StreamHouse.Broker.Segments;

namespace StreamHouse.Storage.Backups;

/// <summary>Verifies and copies the objects of a checkpoint, several at a time. It reuses its buffers, which take at most 256 MiB.</summary>
internal sealed class ObjectTransfer(NeededObjects needed, Guid clusterId, IObjectStore source, RecoveryContext context)
{
    private const long BufferBytesMax = 256 << 20;
    private const int AtOnceMax = 8;
    private const int ComparedBytes = 4 << 20;

    /// <summary>Reads each object, and checks its checksums.</summary>
    public Task VerifyAsync(CancellationToken ct) => RunAsync(source, static _ => true, (next, buffer) => TryLoadAsync(next, buffer, ct), ct);

    /// <summary>Copies the objects that the target lacks, and compares each copy with its original. Returns what it has copied.</summary>
    public Task<ObjectCount> CopyAsync(IObjectStore target, CancellationToken ct) => RunAsync(
        target, static next => next.Problem is not null,
        (next, buffer) => context.IsDryRun ? Task.FromResult(true) : TryCopyAsync(next, buffer, target, ct), ct);

    private async Task<ObjectCount> RunAsync(
        IObjectStore compared, Func<NeededObject, bool> isDue, Func<NeededObject, byte[], Task<bool>> work, CancellationToken ct)
    {
        (ObjectCount total, ObjectCount done, ObjectCount worked) = (needed.Total, default, default);
        int bufferBytes = checked((int)(needed.LargestBytes + 1 + Math.Min(needed.LargestBytes, ComparedBytes)));
        long atOnce = Math.Clamp(BufferBytesMax / bufferBytes, 1, AtOnceMax);
        Queue<(Task<bool> Work, byte[] Buffer, long Bytes)> running = [];
        try
        {
            await foreach (NeededObject next in needed.CompareAsync(compared, clusterId, ct))
            {
                if (isDue(next))
                {
                    byte[] buffer = running.Count < atOnce ? GC.AllocateUninitializedArray<byte>(bufferBytes) : await FinishOldestAsync();
                    running.Enqueue((work(next, buffer), buffer, next.Bytes));
                }
                else
                {
                    context.Progress(done = done.With(next.Bytes), total);
                }
            }
            while (running.Count > 0)
            {
                await FinishOldestAsync();
            }
            return worked;
        }
        finally
        {
            // No copy may outlive the caller's lock.
            while (running.TryDequeue(out (Task<bool> Work, byte[], long) left))
            {
                await left.Work.EndsAsync(CancellationToken.None);
            }
        }

        async Task<byte[]> FinishOldestAsync()
        {
            (Task<bool> oldest, byte[] buffer, long bytes) = running.Dequeue();
            worked = await oldest ? worked.With(bytes) : worked;
            context.Progress(done = done.With(bytes), total);
            return buffer;
        }
    }

    // It asks for one byte more, to notice a longer object. It returns false for a damaged object without records.
    private async Task<bool> TryLoadAsync(NeededObject wanted, byte[] buffer, CancellationToken ct)
    {
        int length = SegmentKeys.IsSegment(clusterId, wanted.Key) ? await source.LoadAsync(wanted.Key, buffer.AsMemory(0, (int)wanted.Bytes + 1), ct) : 0;
        string? problem = (wanted with { FoundBytes = length == 0 ? null : length }).Problem
            ?? SegmentChecksums.FindDamage(wanted.Key, buffer.AsSpan(0, length));
        return problem is not null && wanted.HasRecords ? throw CheckpointFiles.Damaged(source, wanted.Key, problem) : problem is null;
    }

    private async Task<bool> TryCopyAsync(NeededObject wanted, byte[] buffer, IObjectStore target, CancellationToken ct)
    {
        if (!await TryLoadAsync(wanted, buffer, ct))
        {
            return false;
        }
        Memory<byte> original = buffer.AsMemory(0, (int)wanted.Bytes), spare = buffer.AsMemory(original.Length);
        if (wanted.FoundBytes is not null)
        {
            await target.DeleteAsync(wanted.Key, ct);
        }
        await target.EnsureAsync(wanted.Key, original, context.Clock, ct);
        for (int at = 0, length; at < original.Length; at += length)
        {
            length = Math.Min(Math.Min(spare.Length, ComparedBytes), original.Length - at);
            if (await target.ReadAsync(wanted.Key, at, spare[..length], ct) != length || !spare.Span[..length].SequenceEqual(original.Span.Slice(at, length)))
            {
                // The next run would take it for a good copy.
                await target.DeleteAsync(wanted.Key, ct);
                throw CheckpointFiles.Damaged(target, wanted.Key, "The copy differed from the original, and is removed.");
            }
        }
        return true;
    }
}
