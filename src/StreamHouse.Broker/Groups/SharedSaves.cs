using StreamHouse.Contracts;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Combines all changes that happen during a write into the next write. Each write stores the whole group, so a write for each heartbeat of a large
/// group would flood the store. Guarded by the group's lock.
/// </summary>
/// <param name="groupLock">Guards the group.</param>
/// <param name="save">Starts to store the group as it is now. Called under the lock.</param>
internal sealed class SharedSaves(Lock groupLock, Func<Task<BrokerException?>> save)
{
    private Task<BrokerException?> _latest = Task.FromResult<BrokerException?>(null);
    private bool _isWaiting;

    /// <summary>Completes when the current state or a later one is stored, with the error if that failed.</summary>
    public Task<BrokerException?> SaveAsync() => _isWaiting ? _latest : _latest = _latest.IsCompleted ? save() : SaveAfterAsync(_latest);

    private async Task<BrokerException?> SaveAfterAsync(Task before)
    {
        _isWaiting = true;
        try
        {
            await before;
        }
        catch (Exception) when (before.IsFaulted || before.IsCanceled)
        {
            // The callers of the earlier write get its exception. This write must start anyway, or the group would never be stored again.
        }
        Task<BrokerException?> saved;
        lock (groupLock)
        {
            _isWaiting = false;
            saved = save();
        }
        return await saved;
    }
}
