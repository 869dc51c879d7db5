using StreamHouse.Client.Async;

namespace StreamHouse.Client.Groups;

/// <summary>
/// Synchronizes a consumer's enumeration with its group membership. Partitions are revoked only while the user processes no record, and the user gets
/// no record while the rebalance listener runs.
/// </summary>
internal sealed class DeliveryGate
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _asked;
    private long _handed;
    private bool _isAsking;

    /// <summary>The number of records and batches returned so far.</summary>
    public long Handed => Interlocked.Read(ref _handed);

    /// <summary>Whether the user waits for records.</summary>
    public bool IsAsking => Volatile.Read(ref _isAsking);

    /// <summary>Held while the user processes a record, and while the membership must keep records from the user.</summary>
    public AsyncLock Lock { get; } = new();

    /// <summary>Counts a record or batch that is about to be returned.</summary>
    public void OnHanded() => Interlocked.Increment(ref _handed);

    /// <summary>Sets whether the user waits for records.</summary>
    public void SetAsking(bool isAsking)
    {
        lock (_gate)
        {
            Volatile.Write(ref _isAsking, isAsking);
            if (isAsking)
            {
                _asked?.TrySetResult();
                _asked = null;
            }
        }
    }

    /// <summary>Completes when the user waits for records.</summary>
    public async Task AskedAsync(CancellationToken ct)
    {
        TaskCompletionSource asked;
        lock (_gate)
        {
            if (_isAsking)
            {
                return;
            }
            asked = _asked ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
        await Waits.UntilAsync(asked.Task, ct).OffContext();
    }
}
