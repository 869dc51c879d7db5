using StreamHouse.Broker.Async;
using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Storage.Backups;

/// <summary>Deletes the oldest backups: first their indexes, then the objects that no index needs.</summary>
public sealed class VaultPruning(Vault vault, RecoveryContext context)
{
    private const int DeletesAtOnce = 16;

    // Longer than a monthly schedule.
    private static readonly TimeSpan RivalTime = TimeSpan.FromDays(35);

    private readonly VaultLock _lock = new(vault, prunes: true, context);
    private readonly List<CheckpointName> _backups = [];
    private ObjectCount _objects;
    private int _spared;

    /// <summary>What the run has deleted so far. After a failure, the last objects may still be there.</summary>
    public PruningReport Deleted => new([.. _backups], _objects, IsPostponed: false, _spared);

    /// <summary>Lists the backups of other eras whose cluster may still run. A restored spare server has the id of its original.</summary>
    public static List<CheckpointName> ListRivals(IReadOnlyList<CheckpointName> all, CheckpointName made)
    {
        List<CheckpointName> recent = [.. all.Where(name => !name.SharesEraWith(made) && made.TakenAt - name.TakenAt < RivalTime)];
        return [.. all.Where(name => recent.Exists(name.SharesEraWith))];
    }

    /// <summary>Keeps a number of backups. The one that was just made stays, also if it is not among the newest.</summary>
    public async Task<PruningReport> RunAsync(int keep, CheckpointName made, CancellationToken ct)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(keep, 1);
        List<CheckpointName> all = await vault.ListAsync(ct);

        // A dry run has stored nothing.
        if (!all.Contains(made))
        {
            all.Insert(1 + all.FindLastIndex(name => name.TakenAt <= made.TakenAt || (name.SharesEraWith(made) && name.Number < made.Number)), made);
        }

        List<CheckpointName> rivals = context.PrunesAllHistories ? [] : ListRivals(all, made);
        _spared = rivals.Count;

        // Two clusters that were restored from one backup repeat numbers. So the backup with the latest time stays too.
        List<CheckpointName> old = [.. all.Except(rivals).SkipLast(keep).Except([made, all.OrderBy(name => name.TakenAt).Last()])];
        Invariant.Check(!old.Contains(made) && all.Count - old.Count >= Math.Min(keep, all.Count), "Pruning keeps the wanted number of backups.");
        foreach (CheckpointName name in (await vault.ListAsync(ct)).Except(old))
        {
            await RequireReadableAsync(name, withObjects: name == made, ct);
        }
        if (context.IsDryRun)
        {
            return new PruningReport(old, default, IsPostponed: false, _spared);
        }
        foreach (CheckpointName name in old)
        {
            await vault.Store.DeleteAsync(vault.Files.IndexKey(name.ToString()), ct);
            _backups.Add(name);
        }
        try
        {
            bool isAlone = await _lock.TakeAsync(ct) is null;
            await (isAlone ? DeleteUnneededAsync(ct) : Task.CompletedTask);
            return Deleted with { IsPostponed = !isAlone };
        }
        finally
        {
            await _lock.ReleaseAsync();
        }
    }

    // A damaged backup must not take the place of a good one.
    private async Task RequireReadableAsync(CheckpointName name, bool withObjects, CancellationToken ct)
    {
        try
        {
            if (withObjects)
            {
                await vault.VerifyAsync(isDeep: false, context with { At = name.TakenAt }, ct);
                return;
            }
            await foreach (byte[] _ in vault.Files.ReadPartsAsync(await vault.Files.ReadIndexAsync(name, ct), ct))
            {
                // Reading checks each part.
            }
        }
        catch (BrokerException e)
        {
            // Another run may have deleted it.
            if ((await vault.ListAsync(ct)).Contains(name))
            {
                throw new BrokerException(e.Code, $"{e.Message} No backup was deleted. To give this one up, delete '{vault.Files.IndexKey($"{name}")}'.");
            }
        }
    }

    private async Task DeleteUnneededAsync(CancellationToken ct)
    {
        List<(CheckpointName Name, string Key, bool IsIndex)> files = await vault.Files.ListObjectsAsync(ct);
        List<CheckpointName> kept = [.. files.Where(file => file.IsIndex).Select(file => file.Name)];
        using NeededObjects needed = new(context.Clock);
        foreach (CheckpointName name in kept)
        {
            CheckpointIndex index = await vault.Files.ReadIndexAsync(name, ct);
            using CheckpointDatabase tables = await CheckpointDatabase.LoadAsync(vault.Files, index, key: null, context.Clock, ct);
            needed.Add(tables);
            await _lock.KeepAsync(ct);
        }
        List<string> due = [.. files.Where(file => !kept.Contains(file.Name)).Select(file => file.Key)];
        await foreach (StoredObject stored in vault.Store.ListAllAsync(SegmentKeys.DataPrefix(vault.ClusterId), ct))
        {
            if (SegmentKeys.IsSegment(vault.ClusterId, stored.Key) && !needed.Contains(stored.Key))
            {
                due.Add(stored.Key);
                _objects = _objects.With(stored.Bytes);
            }
            await (due.Count >= DeletesAtOnce ? DeleteAsync(due, ct) : _lock.KeepAsync(ct));
        }
        await DeleteAsync(due, ct);
    }

    private async Task DeleteAsync(List<string> keys, CancellationToken ct)
    {
        foreach (string[] some in keys.Chunk(DeletesAtOnce))
        {
            await _lock.KeepAsync(ct);
            await TaskWaits.AllAsync(some.Select(async key =>
            {
                await vault.Store.DeleteAsync(key, ct);
                return key;
            }));
        }
        keys.Clear();
    }
}

/// <summary>The deleted backups and objects. With <paramref name="IsPostponed"/>, the objects stay because another run has a lock.</summary>
/// <remarks><paramref name="Spared"/> counts the backups that stay because they are of another history.</remarks>
public sealed record PruningReport(IReadOnlyList<CheckpointName> Backups, ObjectCount Objects, bool IsPostponed, int Spared);
