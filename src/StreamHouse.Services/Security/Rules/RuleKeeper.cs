using StreamHouse.Contracts;
using StreamHouse.Contracts.Security;

namespace StreamHouse.Services.Security.Rules;

/// <summary>Keeps this server's copy of the rules, and changes them. While the metadata is away, the last rules stay in force.</summary>
internal sealed class RuleKeeper(IAccessStore store) : IDisposable
{
    /// <summary>How often the server looks for changes of other servers.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(750);

    private readonly SemaphoreSlim _changing = new(1);
    private AccessRules _current = AccessRules.None;

    public AccessRules Current => Volatile.Read(ref _current);

    /// <summary>Reads the rules if they have changed.</summary>
    public async Task<AccessRules> ReadAsync(CancellationToken ct)
    {
        AccessRules known = Current;
        return await ReadSinceAsync(known.Version, ct) is { } stored ? Publish(known, known.Follow(stored)) : Current;
    }

    /// <summary>Like <see cref="ReadAsync"/>, but ignores failures of the metadata. The health checks report those.</summary>
    public async Task PollAsync(CancellationToken ct)
    {
        try
        {
            await ReadAsync(ct).WaitAsync(ct);
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            // The next poll tries again.
        }
    }

    /// <summary>Changes rules. They are in force in this server when the task completes.</summary>
    /// <param name="change">Decides on the changes from the newest rules. It is called again if another server changes them meanwhile.</param>
    /// <param name="ct">Cancels the wait for earlier changes.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.TimedOut"/> if the metadata did not respond. The outcome is unknown.</exception>
    public async Task ChangeAsync(Action<AccessRules, RuleChanges> change, CancellationToken ct)
    {
        await _changing.WaitAsync(ct);
        try
        {
            while (!await TryChangeAsync(change))
            {
                ct.ThrowIfCancellationRequested();
            }
        }
        catch (IOException e)
        {
            throw new BrokerException(BrokerErrorCode.TimedOut, $"The change may or may not be stored. {e.Message}", e);
        }
        finally
        {
            _changing.Release();
        }
    }

    public void Dispose() => _changing.Dispose();

    private async Task<AccessDocuments?> ReadSinceAsync(long version, CancellationToken ct)
    {
        try
        {
            return await store.ReadAccessAsync(version, takesChanges: true, ct);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // The leader of the metadata is older, and refuses the argument. Null is not sent.
            return await store.ReadAccessAsync(version, takesChanges: null, ct);
        }
    }

    private async Task<bool> TryChangeAsync(Action<AccessRules, RuleChanges> change)
    {
        AccessRules before = await ReadAsync(CancellationToken.None);
        RuleChanges changes = new();
        change(before, changes);
        if (changes.ById.Count == 0)
        {
            return true;
        }
        if (!await store.TryChangeAccessAsync(before.Version, changes.ById.ToDictionary(c => c.Key, c => c.Value?.Format()), CancellationToken.None))
        {
            return false;
        }
        Publish(before, before.Apply(changes));
        return true;
    }

    // A slow read must not undo a newer change. If Current is unchanged since the read began, accept an older version too: it may be a restore.
    private AccessRules Publish(AccessRules known, AccessRules next)
    {
        while (true)
        {
            AccessRules current = Current;
            if (current != known && current.Version >= next.Version)
            {
                return current;
            }
            if (Interlocked.CompareExchange(ref _current, next, current) == current)
            {
                return next;
            }
        }
    }
}
