using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Producers;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Checkers;

/// <summary>
/// Checks every transaction on leases and manifest as it takes effect. Epochs only grow and have one holder each. Slices are contiguous, are in
/// stored objects, and contain the records that clients know.
/// </summary>
internal sealed class ManifestWatch(SimWorld world, LogModel model)
{
    /// <summary>The value from <see cref="Scenarios.EngineOptions"/>.</summary>
    private static readonly TimeSpan DeleteDelay = TimeSpan.FromMinutes(5);

    private static readonly TimeSpan OrphanAge = TimeSpan.FromMinutes(2);

    private readonly Dictionary<TopicPartition, State> _states = [];
    private readonly HashSet<(Guid Object, TopicPartition Partition)> _committed = [];
    private readonly HashSet<string> _committedKeys = [];
    private readonly HashSet<string> _discardedKeys = [];
    private readonly HashSet<string> _sharedKeys = [];
    private readonly HashSet<Guid> _registered = [];
    private readonly HashSet<TopicId> _deleted = [];
    private readonly HashSet<Guid> _closed = [];

    /// <summary>Whether the cluster has a single process, so that no other takes leases.</summary>
    public bool Alone { get; init; }

    /// <summary>Number of slices checked.</summary>
    public int Slices { get; private set; }

    /// <summary>Checks a transaction.</summary>
    /// <exception cref="InvariantException">It breaks a rule.</exception>
    public void See(SimTransaction transaction)
    {
        if (transaction is { Argument: (Guid incarnation, TimeSpan _), Result: SessionRenewal { Outcome: not RenewalOutcome.Ended } }
            && _closed.Contains(incarnation))
        {
            throw new InvariantException($"{transaction.Caller.Name} renewed session {incarnation} after it had ended.");
        }
        if (transaction.Argument is Guid closed)
        {
            // A stopping process releases its leases. A commit that got no response in time may still take effect after that.
            _closed.Add(closed);
        }
        if (transaction is { Name: nameof(ISessionStore.RegisterSessionAsync), Argument: (Guid begun, _) } && _registered.Add(begun))
        {
            // A close before the registration has ended nothing.
            _closed.Remove(begun);
        }
        if (transaction.Argument is ObjectCommit { IsShared: true } shared)
        {
            _sharedKeys.Add(shared.Key);
        }
        if (transaction.Argument is TopicId topic)
        {
            _deleted.Add(topic);
        }
        if (transaction.Argument is IReadOnlyList<PendingObject> unused)
        {
            _discardedKeys.UnionWith(unused.Select(o => o.Key));
        }
        switch (transaction.Result)
        {
            case IReadOnlyList<Lease> leases when transaction.Name
                is nameof(ILeaseStore.TakeAllLeasesAsync) or nameof(ILeaseStore.TakeTopicLeasesAsync) or nameof(ILeaseStore.TakeLeasesAsync)
                or nameof(IReplicaStore.TakeQuorumLeasesAsync):
                foreach (Lease lease in leases)
                {
                    Taken(lease);
                }
                break;
            case IReadOnlyList<SliceOutcome> outcomes:
                Committed((ObjectCommit)transaction.Argument!, outcomes);
                break;
            case true when transaction.Argument is MergeCommit merge:
                foreach (MergedSlice merged in merge.Slices)
                {
                    CheckRecords(merge.Key, merge.Bytes, merged.Slice, mayBeTrimmed: true);
                }
                break;
            case true when transaction.Argument is MoveCommit move:
                foreach (MovedSlice moved in move.Slices)
                {
                    CheckRecords(move.Key, move.Bytes, moved.Slice, mayBeTrimmed: true);
                }
                break;
        }
    }

    /// <summary>Checks the deletion of an object.</summary>
    /// <exception cref="InvariantException">The object was too young to be considered orphaned.</exception>
    public void SeeDeleted(string key, TimeSpan age)
    {
        if (!SegmentKeys.TryParseObjectId(key, out _))
        {
            // The object is a milestone. Only the last few are kept.
            return;
        }
        // A process judges an orphan's age by its own clock, which only saves work. Readers and late commits rely on the delay before deletion.
        // A writer tombstones an object at once if it will never commit it. The PUT of such an object may arrive much later.
        // A shared object keeps its row after a fenced commit, so it is pruned without a search for orphans.
        TimeSpan ageMin = DeleteDelay + (world.ClocksAgree && !_sharedKeys.Contains(key) ? OrphanAge : TimeSpan.Zero);
        if (!_committedKeys.Contains(key) && !_discardedKeys.Contains(key) && age < ageMin)
        {
            world.Kernel.Fail(new InvariantException($"{key} was deleted as an orphan at an age of {age}."));
        }
    }

    private void Taken(Lease lease)
    {
        State state = _states.GetValueOrDefault(lease.Partition);
        if (lease.Epoch <= state.Epoch)
        {
            throw new InvariantException($"{lease.Partition}: {lease.Holder} took the lease at epoch {lease.Epoch}, after {state.Holder} at {state.Epoch}.");
        }
        if (lease.EndOffset != state.End)
        {
            throw new InvariantException($"{lease.Partition}: the lease was taken at end {lease.EndOffset}, but what is committed ends at {state.End}.");
        }
        _states[lease.Partition] = new State(lease.Epoch, lease.Holder, lease.EndOffset, lease.Replicas is not null);
    }

    private void Committed(ObjectCommit commit, IReadOnlyList<SliceOutcome> outcomes)
    {
        for (int i = 0; i < outcomes.Count; i++)
        {
            SliceCommit slice = commit.Slices[i];
            if (outcomes[i] == SliceOutcome.Fenced && Alone && !_closed.Contains(commit.Holder) && !model[slice.Partition].Deleted)
            {
                throw new InvariantException(
                    $"{slice.Partition}: a slice [{slice.BaseOffset}, {slice.EndOffset}) was fenced at epoch {slice.Epoch} although nobody else takes leases.");
            }
            if (outcomes[i] == SliceOutcome.Committed && _committed.Add((commit.ObjectId, slice.Partition)))
            {
                Check(commit, slice);
                Slices++;
            }
        }
    }

    private void Check(ObjectCommit commit, SliceCommit slice)
    {
        if (_deleted.Contains(slice.Partition.Topic))
        {
            throw new InvariantException($"{slice.Partition}: {commit.Holder} committed a slice although the topic was deleted.");
        }
        State state = _states.GetValueOrDefault(slice.Partition);
        if (state.IsReplicated && slice.Epoch < state.Epoch && slice.EndOffset <= state.End)
        {
            // The store confirms a slice of a quorum partition if a later leader has uploaded its records. The object stays an orphan.
            CheckRecords(commit.Key, commit.Bytes, slice);
            return;
        }
        if (slice.Epoch != state.Epoch || commit.Holder != state.Holder)
        {
            throw new InvariantException(
                $"{slice.Partition}: {commit.Holder} committed a slice at epoch {slice.Epoch}, but {state.Holder} leads at {state.Epoch}.");
        }
        if (slice.BaseOffset != state.End)
        {
            throw new InvariantException($"{slice.Partition}: a slice [{slice.BaseOffset}, {slice.EndOffset}) was committed after {state.End}.");
        }
        _states[slice.Partition] = state with { End = slice.EndOffset };
        CheckRecords(commit.Key, commit.Bytes, slice);
        if (slice.ByReference)
        {
            CheckProducers(commit.Key, slice);
        }
    }

    // A missing producer would otherwise show only if the next leader gets a retry of exactly that batch.
    private void CheckProducers(string key, SliceCommit slice)
    {
        IReadOnlyList<ProducerEntry> known = ProducerSnapshot.TryDecode(slice.Producers)!.Producers;
        for (RecordBatchWalker batches = new(world.Bucket.Find(key)!.Bytes.AsSpan((int)slice.Position, (int)slice.Length)); batches.Read();)
        {
            long producer = batches.Current.ProducerId;
            if (batches.Current.HasProducerId && known.All(entry => entry.ProducerId != producer))
            {
                throw new InvariantException($"{slice.Partition}: the slice at {slice.BaseOffset} lacks the state of its producer {producer}.");
            }
        }
    }

    private void CheckRecords(string key, long bytes, SliceCommit slice, bool mayBeTrimmed = false)
    {
        _committedKeys.Add(key);
        if (world.Bucket.Find(key) is not { } stored || stored.Bytes.Length != bytes)
        {
            throw new InvariantException($"{slice.Partition}: a slice was committed in {key}, which is not in the bucket.");
        }
        long offset = slice.BaseOffset;
        if (mayBeTrimmed && slice.Records < slice.EndOffset - slice.BaseOffset)
        {
            // The simulated store completes at once. A deleted topic may have lost its leases.
            offset = slice.EndOffset - slice.Records;
            if (world.Database.Store.ReadLeasesAsync([slice.Partition], CancellationToken.None).Result is [{ } lease] && lease.LogStartOffset < offset)
            {
                throw new InvariantException($"{slice.Partition}: {key} lacks the records below {offset}, but the log starts at {lease.LogStartOffset}.");
            }
        }
        PartitionModel log = model[slice.Partition];
        foreach ((long stamped, ulong hash) in RecordMaker.Read(stored.Bytes.AsSpan((int)slice.Position, (int)slice.Length)))
        {
            long at = stamped + (slice.ByReference ? slice.BaseOffset : 0);
            if (at != offset++)
            {
                throw new InvariantException($"{slice.Partition}: {key} goes from {offset - 2} to {at}.");
            }
            if (!log.HasRepeats)
            {
                log.Learn(at, hash, acknowledged: false, "a committed slice");
            }
        }
        if (offset != slice.EndOffset)
        {
            throw new InvariantException($"{slice.Partition}: {key} ends at {offset}, its slice at {slice.EndOffset}.");
        }
    }

    private readonly record struct State(long Epoch, Guid? Holder, long End, bool IsReplicated);
}
