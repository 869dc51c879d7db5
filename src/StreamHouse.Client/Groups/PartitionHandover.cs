using Microsoft.Extensions.Logging;
using StreamHouse.Client.Async;

namespace StreamHouse.Client.Groups;

/// <summary>
/// Adds and releases partitions in a safe order. To release them, it stops returning their records, waits until the user has finished the current
/// one, calls the listener, and commits. Only then may another member take them.
/// </summary>
internal sealed class PartitionHandover(
    string group, IPartitionOwner owner, DeliveryGate gate, OffsetCommitter committer, bool commits, ILogger log)
{
    private volatile IRebalanceListener? _listener;

    /// <summary>The user's listener, or null.</summary>
    public IRebalanceListener? Listener
    {
        get => _listener;
        set => _listener = value;
    }

    /// <summary>Starts reading partitions.</summary>
    public async Task TakeAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        using AsyncLock.Scope turn = await gate.Lock.EnterScopeAsync(ct).OffContext();
        owner.Add(partitions);
        await TellAsync(static (listener, given, token) => listener.AssignedAsync(given, token), partitions, ct).OffContext();
    }

    /// <summary>Releases partitions.</summary>
    /// <param name="partitions">The partitions.</param>
    /// <param name="isLost">
    /// Whether they may already belong to another member. Called after the user has finished the current record, which may take long.
    /// </param>
    public async Task GiveUpAsync(IReadOnlyList<TopicPartition> partitions, Func<bool> isLost, CancellationToken ct)
    {
        owner.Cut(partitions);
        using AsyncLock.Scope turn = await gate.Lock.EnterScopeAsync(ct).OffContext();
        await LetGoAsync(partitions, isLost(), ct).OffContext();
    }

    /// <summary>
    /// Releases all partitions, even while the user processes a record, because the user's loop may be what disposes of the consumer.
    /// </summary>
    public async Task CloseAsync(IReadOnlyList<TopicPartition> partitions, bool isLost)
    {
        owner.Cut(partitions);
        bool isEmpty = gate.Lock.TryEnter();
        try
        {
            await LetGoAsync(partitions, isLost, CancellationToken.None).OffContext();
        }
        finally
        {
            if (isEmpty)
            {
                gate.Lock.Exit();
            }
        }
    }

    private async Task LetGoAsync(IReadOnlyList<TopicPartition> partitions, bool isLost, CancellationToken ct)
    {
        if (isLost)
        {
            await TellAsync(static (listener, gone, token) => listener.LostAsync(gone, token), partitions, ct).OffContext();
        }
        else if (await TellAsync(static (listener, gone, token) => listener.RevokedAsync(gone, token), partitions, ct).OffContext() && commits)
        {
            await committer.TryCommitDoneAsync(partitions, ct).OffContext();
        }
        owner.Remove(partitions);
    }

    /// <returns>False if the listener threw.</returns>
    private async Task<bool> TellAsync(
        Func<IRebalanceListener, IReadOnlyList<TopicPartition>, CancellationToken, ValueTask> tell, IReadOnlyList<TopicPartition> partitions,
        CancellationToken ct)
    {
        if (_listener is not { } listener)
        {
            return true;
        }
        try
        {
            await tell(listener, partitions, ct).OffContext();
            return true;
        }
#pragma warning disable CA1031 // The listener is the user's: whatever it throws, the group must not wait for this member.
        catch (Exception e)
#pragma warning restore CA1031
        {
            Log.ListenerFailed(log, group, e);
            return false;
        }
    }
}
