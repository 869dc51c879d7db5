using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Recovery.Ownership;

/// <summary>
/// Stores the milestones of a running server. A milestone is a growing number in the database, and an object is named after each one. The database is
/// raised first, so a later object proves that another database uses the bucket, or that this one has gone back.
/// </summary>
/// <param name="services">The stores.</param>
/// <param name="guard">Stops the server when a check fails.</param>
internal sealed class Milestones(OwnerServices services, OwnerGuard guard)
{
    private const int Kept = 5;

    /// <summary>After a new timeline, the database may be a promoted clone. The owner's next milestone appears within this many intervals.</summary>
    private const int QuietIntervals = 2;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);

    /// <summary>No process still uses a probe of this age.</summary>
    private static readonly TimeSpan ProbeAgeMax = TimeSpan.FromHours(1);

    private readonly MilestoneObjects _objects = services.Milestones;

    /// <summary>The id in the key of this process's probe.</summary>
    public Guid Process => services.Process;

    /// <summary>Sets the first milestone of this process.</summary>
    /// <exception cref="BrokerException">The database no longer owns the bucket.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        try
        {
            await TryRaiseAsync(ct);
        }
        catch (ObjectStoreException e)
        {
            // The store can be read, so the server can serve. The next milestone follows soon.
            Log.MilestoneFailed(services.Logger, e.Message);
        }
    }

    /// <summary>Checks the bucket, then sets the next milestone.</summary>
    /// <returns>False if the database must still be quiet. Then nothing was stored.</returns>
    /// <exception cref="BrokerException">The database no longer owns the bucket.</exception>
    public async Task<bool> TryRaiseAsync(CancellationToken ct)
    {
        if (await MustBeQuietAsync(await CheckAsync(ct), ct))
        {
            return false;
        }
        await StoreAsync(services.NewMilestone(await services.Metadata.RaiseMilestoneAsync(ct)), ct);
        return true;
    }

    /// <summary>Checks the bucket. The caller may then act on what it has read from the database before this call.</summary>
    /// <returns>False if the database must still be quiet. Then the caller must not change the bucket.</returns>
    /// <exception cref="BrokerException">The database no longer owns the bucket.</exception>
    public async Task<bool> MayCollectAsync(CancellationToken ct) => !IsQuiet(await CheckAsync(ct));

    /// <summary>Stores and deletes a small object. So a process that stores no milestones also learns whether it can write.</summary>
    public Task ProbeAsync(CancellationToken ct) => _objects.ProbeAsync(services.Process, ct);

    /// <summary>Deletes the old milestones and probes that a crash, a failed deletion or a take-over has left.</summary>
    /// <exception cref="BrokerException">The database no longer owns the bucket.</exception>
    public async Task DeleteStraysAsync(CancellationToken ct)
    {
        List<string> strays = await _objects.ListStraysAsync(guard.Milestone - Kept, services.Clock.GetUtcNow() - ProbeAgeMax, ct);
        foreach (string key in strays.Count > 0 && await MayCollectAsync(ct) ? strays : [])
        {
            await _objects.TryDeleteAsync(key, ct);
        }
    }

    /// <summary>
    /// Stores a milestone that says that all servers have stopped, if this was the last one. A take-over then needs no wait. Call it after the
    /// session has been closed.
    /// </summary>
    public async Task StopAsync(CancellationToken ct)
    {
        if (_objects.IsLocal || guard.Failed.IsCompleted)
        {
            return;
        }
        using CancellationTokenSource timeout = new(StopTimeout, services.Clock);
        using CancellationTokenSource limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, ct);
        try
        {
            await StoreLastAsync(limit.Token).WaitAsync(limit.Token);
        }
        catch (Exception e) when (e is IOException or BrokerException or OperationCanceledException)
        {
            Log.StopNotMarked(services.Logger, e.Message);
        }
    }

    private async Task StoreLastAsync(CancellationToken ct)
    {
        if ((await services.Metadata.ListNodesAsync(ct)).Count == 0 && !await MustBeQuietAsync(await CheckAsync(ct), ct)
            && await services.Metadata.RaiseLastMilestoneAsync(ct) is { } number)
        {
            await StoreAsync(services.NewMilestone(number) with { IsStopped = true }, ct);
        }
    }

    // The listing comes first. Otherwise a milestone that another process of this cluster has just set would look like a later one.
    private async Task<OwnerState> CheckAsync(CancellationToken ct)
    {
        ListedMilestone? last = await _objects.FindLastAsync(guard.Milestone, long.MaxValue, ct);
        OwnerState state = await guard.CheckAsync(ct);
        return last?.Number > state.Milestone
            ? throw await guard.LoseAsync(OwnerFindings.DescribeLater(last.Key, _objects.Location), hasLostChanges: true)
            : state;
    }

    private bool IsQuiet(OwnerState state) => state.QuietFor is not null && !_objects.IsLocal;

    // A quiet fleet looks stopped to a copy that wants to take over. So it is quiet only while a live owner may still show itself.
    private async Task<bool> MustBeQuietAsync(OwnerState state, CancellationToken ct)
    {
        // If the owner had started again after its clean stop, the bucket would have a later milestone.
        if (!IsQuiet(state) || state.IsStopped)
        {
            return false;
        }
        TimeSpan quietFor = state.QuietFor!.Value.Duration();
        if (await _objects.FindNewestAsync(state.Milestone, ct) is not { } newest)
        {
            return quietFor < QuietIntervals * services.Interval;
        }

        // The owner's interval counts, if it is longer than that of this process.
        TimeSpan owners = (await _objects.ReadAsync(newest.Number, ct)).Interval;
        TimeSpan quiet = QuietIntervals * (owners > services.Interval ? owners : services.Interval);
        return newest.Number > state.Milestone || (quietFor < quiet && !await HasStayedNewestAsync(newest, quiet, ct));
    }

    // This machine's wall clock decides only whether to ask for the store's. The listing must follow that answer.
    private async Task<bool> HasStayedNewestAsync(ListedMilestone newest, TimeSpan time, CancellationToken ct) =>
        services.Clock.GetUtcNow() - newest.StoredAt >= time && await _objects.ReadClockAsync(services.Process, ct) - newest.StoredAt >= time
        && await _objects.FindLastAsync(newest.Number, long.MaxValue, ct) is null;

    private async Task StoreAsync(Milestone milestone, CancellationToken ct)
    {
        guard.NoteMilestone(milestone.Number);
        Invariant.Check(guard.Milestone >= milestone.Number, "The guard knows a milestone before the bucket has it.", services.Latch);
        if (!await _objects.TryStoreAsync(milestone, ct))
        {
            throw await guard.LoseAsync(
                $"Another database has stored '{_objects.KeyOf(milestone.Number)}' in {_objects.Location}.", hasLostChanges: true);
        }
        if (milestone.Number > Kept)
        {
            await _objects.DeleteAsync(milestone.Number - Kept, ct);
        }
    }
}
