using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Cluster;

/// <summary>Keeps a view of one agent group of the cluster up to date. Concurrent callers share one read of the metadata.</summary>
internal sealed class ClusterFollower(ISessionStore store, TimeProvider clock, string agentGroup = "", TimeSpan? waitMax = null)
{
    private static readonly TimeSpan AgeMax = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(10);

    private const long NotAsked = long.MinValue;

    /// <summary>Longer than an election of the metadata's leader.</summary>
    private static readonly TimeSpan UnansweredMax = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly Lock _applying = new();
    private readonly TimeSpan _waitMax = waitMax ?? TimeSpan.FromMilliseconds(500);
    private volatile ClusterView _view = ClusterView.Unknown;
    private bool _isReading;
    private TaskCompletionSource<ClusterChanges>? _next;
    private TaskCompletionSource<ClusterChanges>? _soon;
    private long _readAt;
    private long _unansweredSince = NotAsked;
    private long _ownChanges;
    private long _ownChangesRead;

    /// <summary>Raised when there is a new view. Handlers must be short.</summary>
    public event Action? Changed;

    /// <summary>The last view.</summary>
    public ClusterView View => _view;

    /// <summary>The last view, or null if it may lack a change of <see cref="ReadOwnChangeAsync"/>. Applying it would undo that change.</summary>
    public ClusterView? ViewWithOwnChanges => Interlocked.Read(ref _ownChangesRead) == Interlocked.Read(ref _ownChanges) ? _view : null;

    /// <summary>Whether no read has confirmed the view for some seconds.</summary>
    public bool IsViewOld => Interlocked.Read(ref _unansweredSince) is not NotAsked and var since && clock.GetElapsedTime(since) > UnansweredMax;

    /// <summary>Whether a server runs a version before 0.7.</summary>
    public bool HasOlderServers => View.Nodes.Any(ClusterNode.IsOlder);

    /// <summary>The agent group that the view shows.</summary>
    public AgentGroupScope Scope { get; } = new(agentGroup);

    /// <summary>Like <see cref="ReadAsync"/>, but returns false and keeps the last view if the metadata fails.</summary>
    public async Task<bool> TryReadAsync()
    {
        try
        {
            await ReadAsync();
            return true;
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            return false;
        }
    }

    /// <summary>Reads a change that this process has stored and already serves. If that fails, a later read brings it.</summary>
    public Task ReadOwnChangeAsync()
    {
        Interlocked.Increment(ref _ownChanges);
        return TryReadAsync();
    }

    /// <summary>Reads the changes since the last view, including all that were made before this call.</summary>
    /// <returns>The changes. <see cref="View"/> includes them.</returns>
    /// <exception cref="MetadataUnavailableException">The metadata did not respond.</exception>
    public Task<ClusterChanges> ReadAsync()
    {
        TaskCompletionSource<ClusterChanges> mine;
        lock (_lock)
        {
            if (_isReading)
            {
                // The read in progress may have begun before the caller's last change.
                return (_next ??= NewRead()).Task;
            }
            _isReading = true;
            mine = NewRead();
        }
        _ = ReadAllAsync(mine);
        return mine.Task;
    }

    /// <summary>Applies changes that another process has read for this one, since the version of this or an earlier view.</summary>
    public void Adopt(ClusterChanges changes)
    {
        Apply(changes);

        // This process cannot read the metadata itself, and must still learn who leads.
        Interlocked.Exchange(ref _ownChangesRead, Interlocked.Read(ref _ownChanges));
    }

    /// <summary>Returns a view that is at most 100 ms old, or the last one if the metadata does not respond within 500 ms.</summary>
    /// <param name="applied">The view that this process has applied.</param>
    /// <param name="apply">Applies the newest view.</param>
    /// <param name="isFresh">Whether to read the metadata now, even if the last view is younger than that.</param>
    public async Task<ClusterView?> GetAsync(ClusterView applied, Func<Task> apply, bool isFresh)
    {
        if (isFresh || applied != _view || clock.GetElapsedTime(Interlocked.Read(ref _readAt)) > AgeMax)
        {
            TaskCompletionSource enough = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = TryReadAsync(apply, enough);
            await using (clock.CreateTimer(static e => ((TaskCompletionSource)e!).TrySetResult(), enough, _waitMax, Timeout.InfiniteTimeSpan))
            {
                await enough.Task;
            }
        }
        return _view;
    }

    private async Task TryReadAsync(Func<Task> apply, TaskCompletionSource enough)
    {
        await CurrentWork.MayBeLongAsync();
        try
        {
            await ReadSoonAsync();
            await apply();
        }
        catch (Exception e) when (e is IOException or BrokerException)
        {
            // The last view is better than no answer.
        }
        finally
        {
            enough.TrySetResult();
        }
    }

    // Clients can ask for reads as often as they like. Those that ask soon after a read share the next one.
    private Task<ClusterChanges> ReadSoonAsync()
    {
        if (clock.GetElapsedTime(Interlocked.Read(ref _readAt)) >= PauseMin)
        {
            return ReadAsync();
        }
        TaskCompletionSource<ClusterChanges> mine;
        lock (_lock)
        {
            if (_soon is { } waiting)
            {
                return waiting.Task;
            }
            _soon = mine = NewRead();
        }
        _ = ReadAfterPauseAsync(mine);
        return mine.Task;
    }

    private async Task ReadAfterPauseAsync(TaskCompletionSource<ClusterChanges> read)
    {
        await Task.Delay(PauseMin, clock);
        lock (_lock)
        {
            _soon = null;
        }
        try
        {
            read.SetResult(await ReadAsync());
        }
        catch (Exception e)
        {
            read.TrySetException(e);
        }
    }

    private ClusterChanges Apply(ClusterChanges all)
    {
        lock (_applying)
        {
            ClusterChanges changes = Scope.Filter(all, _view);
            _view = _view.Apply(changes);
            Interlocked.Exchange(ref _unansweredSince, NotAsked);
            if (changes.Nodes is not null)
            {
                Changed?.Invoke();
            }
            return changes;
        }
    }

    private static TaskCompletionSource<ClusterChanges> NewRead() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task ReadAllAsync(TaskCompletionSource<ClusterChanges>? read)
    {
        await CurrentWork.MayBeLongAsync();
        while (read is not null)
        {
            try
            {
                long sent = clock.GetTimestamp();
                Interlocked.CompareExchange(ref _unansweredSince, sent, NotAsked);
                long ownChanges = Interlocked.Read(ref _ownChanges);
                ClusterChanges changes = Apply(await store.ReadChangesAsync(_view.Version, CancellationToken.None));
                Interlocked.Exchange(ref _ownChangesRead, ownChanges);
                Interlocked.Exchange(ref _readAt, sent);
                read.SetResult(changes);
            }
            catch (Exception e)
            {
                read.TrySetException(e);
            }
            lock (_lock)
            {
                (read, _next) = (_next, null);
                _isReading = read is not null;
            }
        }
    }
}
