using StreamHouse.Broker.Metadata;

namespace StreamHouse.Broker.Recovery.Checkpoints;

/// <summary>Decides which checkpoints are no longer needed, and deletes them.</summary>
internal sealed class CheckpointExpiry(CheckpointServices services)
{
    /// <summary>Beyond this age, checkpoints are thinned until they are this far apart.</summary>
    private static readonly TimeSpan Coarse = TimeSpan.FromMinutes(10);

    /// <summary>Returns the numbers of the checkpoints that may go. The newest never does.</summary>
    public static List<long> FindUnneeded(List<Hold> checkpoints, DateTimeOffset now, TimeSpan window)
    {
        List<long> unneeded = [];
        DateTimeOffset? kept = null;
        foreach ((Hold hold, Hold successor) in checkpoints.Zip(checkpoints.Skip(1)))
        {
            // A checkpoint answers for all times until the next one. On an idle server, that of yesterday is the one just before a mistake.
            DateTimeOffset until = successor.Checkpoint!.TakenAt;
            bool isDense = now - until >= Coarse && (until - kept)?.Duration() <= Coarse && !hold.KeepsDeleted;
            if (now - until >= window || isDense)
            {
                unneeded.Add(hold.Number);
            }
            else
            {
                kept = hold.Checkpoint!.TakenAt;
            }
        }
        return unneeded;
    }

    // The hold of a killed writer lasts longer than the default window, and would stop the collector until it expires.
    private static IEnumerable<long> FindOvertaken(RecoveryState state, long newestUnneeded) =>
        state.Holds.Where(hold => hold.Kind == HoldKind.Writing && hold.Number < newestUnneeded).Select(hold => hold.Number);

    /// <summary>Retires what is due, and deletes what is retired. Returns the state afterwards.</summary>
    /// <param name="seeksStrays">Whether to look for objects without a hold, such as those of an earlier era.</param>
    public async Task<RecoveryState> RunAsync(RecoveryState state, bool seeksStrays, CancellationToken ct)
    {
        List<long> unneeded = services.ReadForExpiry(state) is { } now ? FindUnneeded(state.ListCheckpoints(), now, services.Options.Window) : [];
        if (unneeded.Count > 0 || state.Holds.Any(hold => hold.IsStale))
        {
            await services.Metadata.RetireCheckpointsAsync([.. unneeded, .. FindOvertaken(state, unneeded.LastOrDefault())], ct);
            state = await services.Metadata.ReadRecoveryAsync(withChanges: true, ct);
        }
        long[] retired = [.. state.Holds.Where(hold => hold.Kind == HoldKind.Retired).Select(hold => hold.Number)];

        // The hold goes last. Otherwise a rebuild could choose a checkpoint whose objects are gone.
        if ((seeksStrays || retired.Length > 0) && await TryDeleteAsync(state, retired, ct) && retired.Length > 0)
        {
            await services.Metadata.ForgetCheckpointsAsync(retired, ct);
        }
        return state;
    }

    // A stray checkpoint goes only when a later one is complete. Until then a rebuild may need it.
    private async Task<bool> TryDeleteAsync(RecoveryState state, long[] retired, CancellationToken ct)
    {
        long newest = state.ListCheckpoints().LastOrDefault()?.Number ?? 0;
        HashSet<long> held = [.. state.Holds.Select(hold => hold.Number)];
        string[] keys =
        [
            .. (await services.Files.ListObjectsAsync(ct))
                .Where(o => o.Name.Number != newest)
                .Where(o => retired.Contains(o.Name.Number) || (o.Name.Number < newest && !held.Contains(o.Name.Number)))
                .OrderByDescending(o => o.IsIndex).Select(o => o.Key),
        ];
        if (keys.Length > 0 && !await services.MayChangeBucket(ct))
        {
            return false;
        }
        foreach (string key in keys)
        {
            await services.Ports.Objects.DeleteAsync(key, ct);
        }
        return true;
    }
}
