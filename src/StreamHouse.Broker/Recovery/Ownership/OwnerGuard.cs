using StreamHouse.Broker.Clocks;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Recovery.Ownership;

/// <summary>
/// Checks that a running server's database is still the one that it started on, and has lost nothing. After a failed check it marks the database as
/// lost, so that the other servers stop too and a restart needs the operator. Safe for concurrent use.
/// </summary>
/// <param name="services">The stores.</param>
/// <param name="started">The state at the start, when the database owned the bucket.</param>
internal sealed class OwnerGuard(OwnerServices services, OwnerState started)
{
    private static readonly TimeSpan MarkTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MarkRetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<TopicPartition, long> _committed = [];
    private readonly long _nextEra = OwnerServices.NextEra(started.Milestone);
    private Commit? _lastCommit;
    private Commit? _lastBeforeCheck;
    private Commit? _firstAfterCheck;
    private long _milestone = started.Milestone;
    private string? _verdict;
    private bool _wasAway;

    /// <summary>Completes when a check has failed. The process must then exit.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Gets the database's time from each check.</summary>
    public HeardClock? DatabaseClock { get; init; }

    /// <summary>The highest milestone that the database has shown.</summary>
    public long Milestone
    {
        get
        {
            lock (_lock)
            {
                return _milestone;
            }
        }
    }

    /// <summary>The database has confirmed a commit up to <paramref name="endOffset"/>.</summary>
    public void NoteCommit(TopicPartition partition, long endOffset)
    {
        lock (_lock)
        {
            _committed[partition] = Math.Max(endOffset, _committed.GetValueOrDefault(partition));
            _lastCommit = new Commit(partition, endOffset);
            _firstAfterCheck ??= _lastCommit;
        }
    }

    /// <summary>The database has reached a milestone.</summary>
    public void NoteMilestone(long number)
    {
        lock (_lock)
        {
            _milestone = Math.Max(_milestone, number);
        }
    }

    /// <summary>Forgets the commits of deleted topics.</summary>
    public void KeepOnly(Func<TopicId, bool> exists)
    {
        foreach (TopicPartition partition in CopyCommitted().Keys.Where(p => !exists(p.Topic)))
        {
            lock (_lock)
            {
                _committed.Remove(partition);
            }
        }
    }

    /// <summary>
    /// Checks the identity, the milestone and the last commit of this process. That commit may have followed a loss, so this also checks the two
    /// commits around the previous check. If the database has gone back beyond that check and lacks any commit, it lacks one of those two. After a
    /// check that did not end, it checks all commits.
    /// </summary>
    /// <exception cref="BrokerException">A check has failed, now or earlier.</exception>
    /// <exception cref="IOException">The database did not respond.</exception>
    public async Task<OwnerState> CheckAsync(CancellationToken ct)
    {
        try
        {
            OwnerState state = await CheckNewestAsync(ct);
            if (Interlocked.Exchange(ref _wasAway, false))
            {
                await CheckAllCommitsAsync(ct);
            }
            return state;
        }
        catch
        {
            Volatile.Write(ref _wasAway, true);
            throw;
        }
    }

    private async Task<OwnerState> CheckNewestAsync(CancellationToken ct)
    {
        // Take the expected values before the read. Later ones can be newer than its result.
        Commit? commit, before, after;
        long milestone;
        lock (_lock)
        {
            (commit, milestone) = _verdict is null ? (_lastCommit, _milestone) : throw Refusal(_verdict);
            (before, after) = (_lastBeforeCheck, _firstAfterCheck);
            (_lastBeforeCheck, _firstAfterCheck) = (commit, null);
        }
        OwnerState state = await services.Metadata.ReadOwnerAsync(commit?.Partition, ct)
            ?? throw await LoseAsync("The database no longer has this cluster, or has the tables of an older version.", hasLostChanges: true);
        DatabaseClock?.Hear(state.Now);
        if (state.ClusterId != started.ClusterId)
        {
            throw await LoseAsync(
                $"The database now belongs to cluster {state.ClusterId}, not to {started.ClusterId}. Check where DATABASE_URL leads.",
                hasLostChanges: false);
        }
        if (state.Milestone >= _nextEra)
        {
            throw await LoseAsync("The database was restored or moved, and another server has taken over the bucket with it.", hasLostChanges: false);
        }
        if (state.Milestone < milestone)
        {
            throw await LoseAsync($"The database has gone back from milestone {milestone} to {state.Milestone}.", hasLostChanges: true);
        }
        if (commit is { } last && state.EndOffset is { } end)
        {
            await CheckEndAsync(last.Partition, end, last.End);
        }
        if (after is { } first && first.Partition != commit?.Partition)
        {
            await CheckCommitAsync(first, ct);
        }
        if (before is { } earlier && earlier.Partition != commit?.Partition && earlier.Partition != after?.Partition)
        {
            await CheckCommitAsync(earlier, ct);
        }
        if (!state.IsSameDatabase)
        {
            throw await LoseAsync(OwnerFindings.DescribeIdentity(state), hasLostChanges: false);
        }
        NoteMilestone(state.Milestone);
        if (!state.HasNewTimeline)
        {
            return state;
        }
        await CheckAllCommitsAsync(ct);
        await services.Metadata.StoreTimelineAsync(ct);
        return state with { StoredTimeline = state.Timeline, QuietFor = TimeSpan.Zero };
    }

    /// <summary>Checks leases that were just taken. Their partitions may open only after this.</summary>
    /// <exception cref="BrokerException">A check has failed, now or earlier.</exception>
    /// <exception cref="IOException">The database did not respond.</exception>
    public async Task CheckTakenAsync(IReadOnlyList<Lease> taken, CancellationToken ct)
    {
        if (taken.Count == 0)
        {
            return;
        }
        foreach (Lease lease in taken)
        {
            long committed;
            lock (_lock)
            {
                committed = _committed.GetValueOrDefault(lease.Partition);
            }
            await CheckEndAsync(lease.Partition, lease.EndOffset, committed);
        }
        await CheckAsync(ct);
    }

    /// <summary>
    /// Checks everything once more, before the process exits because it distrusts the database. A restart forgets what this process has committed.
    /// </summary>
    /// <param name="distrusted">Completes when the process must exit.</param>
    /// <returns>The cause of the exit: a failed check, or else that of <paramref name="distrusted"/>.</returns>
    public async Task<Exception> CheckBeforeExitAsync(Task<Exception> distrusted)
    {
        Exception distrust = await distrusted;
        using CancellationTokenSource limit = new(MarkTimeout, services.Clock);
        try
        {
            await CheckAllCommitsAsync(limit.Token).WaitAsync(limit.Token);
            await CheckAsync(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e) when (e is IOException or BrokerException or OperationCanceledException)
        {
            // A failed check has left its verdict.
        }
        if (distrust is LossyFailoverException)
        {
            // This process knows only its own commits. A server that has died with the primary may have lost some.
            await LoseAsync(distrust.Message, hasLostChanges: true);
        }
        return Volatile.Read(ref _verdict) is null ? distrust : await Failed;
    }

    /// <summary>Marks the database as lost, and completes <see cref="Failed"/>. All later checks fail.</summary>
    /// <param name="reason">What the check has found.</param>
    /// <param name="hasLostChanges">Whether that proves the metadata old. Then only a repair can make the database the owner again.</param>
    /// <returns>The exception for the caller to throw.</returns>
    public async Task<BrokerException> LoseAsync(string reason, bool hasLostChanges)
    {
        string verdict = $"{reason} This server stops, so that no offset is acknowledged twice. Its next start says how to continue.";
        lock (_lock)
        {
            if (_verdict is not null)
            {
                return Refusal(_verdict);
            }
            _verdict = verdict;
        }
        try
        {
            await MarkLostAsync(hasLostChanges ? reason : null);
        }
        finally
        {
            _failed.TrySetResult(new OwnershipLostException(verdict));
        }
        return Refusal(verdict);
    }

    private static BrokerException Refusal(string verdict) => new(BrokerErrorCode.DataDamaged, verdict);

    private Dictionary<TopicPartition, long> CopyCommitted()
    {
        lock (_lock)
        {
            return new Dictionary<TopicPartition, long>(_committed);
        }
    }

    private async Task CheckAllCommitsAsync(CancellationToken ct)
    {
        Dictionary<TopicPartition, long> committed = CopyCommitted();
        foreach (Lease lease in committed.Count == 0 ? [] : await services.Metadata.ListLeasesAsync(ct))
        {
            await CheckEndAsync(lease.Partition, lease.EndOffset, committed.GetValueOrDefault(lease.Partition));
        }
    }

    private async Task CheckCommitAsync(Commit commit, CancellationToken ct)
    {
        if (await services.Metadata.ReadOwnerAsync(commit.Partition, ct) is { EndOffset: { } end })
        {
            await CheckEndAsync(commit.Partition, end, commit.End);
        }
    }

    private async Task CheckEndAsync(TopicPartition partition, long end, long committed)
    {
        if (end < committed)
        {
            throw await LoseAsync(
                $"The database has gone back: {partition} ends at offset {end}, but a server had committed it up to {committed}.",
                hasLostChanges: true);
        }
    }

    private async Task MarkLostAsync(string? lostChanges)
    {
        using CancellationTokenSource limit = new(MarkTimeout, services.Clock);
        try
        {
            while (true)
            {
                try
                {
                    await services.Metadata.MarkLostAsync(started.ClusterId, _nextEra, lostChanges, limit.Token).WaitAsync(limit.Token);
                    return;
                }
                catch (IOException)
                {
                    await Task.Delay(MarkRetryInterval, services.Clock, limit.Token);
                }
            }
        }
        catch (Exception e) when (e is BrokerException or OperationCanceledException)
        {
            Log.NotMarkedLost(services.Logger, e is BrokerException ? e.Message : "It did not respond in time.");
        }
    }

    private readonly record struct Commit(TopicPartition Partition, long End);
}

/// <summary>The database of a running server no longer owns the bucket. The process must exit.</summary>
public sealed class OwnershipLostException(string message) : Exception(message);
