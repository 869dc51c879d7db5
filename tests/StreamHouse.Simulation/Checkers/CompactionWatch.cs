using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Checkers;

/// <summary>Shows every change of a partition's manifest to its <see cref="CompactionModel"/>, and checks that only the leader compacts.</summary>
internal sealed class CompactionWatch(SimWorld world, TopicPartition partition, CompactionModel model)
{
    private readonly HashSet<Guid> _uploads = [];
    private readonly Dictionary<SimProcess, TimeSpan> _passBegan = [];

    /// <summary>Checks a transaction.</summary>
    /// <exception cref="InvariantException">It breaks a rule.</exception>
    public void See(SimTransaction transaction)
    {
        switch (transaction)
        {
            case { Result: CompactionState }:
                _passBegan[transaction.Caller] = world.Kernel.Now;
                break;
            case { Argument: ObjectCommit commit, Result: IReadOnlyList<SliceOutcome> and [SliceOutcome.Committed] }
                when _uploads.Add(commit.ObjectId):
                model.Stored(Read(commit.Key, commit.Slices[0]));
                break;
            case { Argument: MergeCommit { Slices: [{ Slice: var merged }] } merge, Result: true }:
                model.Replaced(merged.BaseOffset, merged.EndOffset, Read(merge.Key, merged), passBegan: null, world.Kernel.Now);
                break;
            case { Argument: CompactionCommit commit, Result: CompactionOutcome.Committed }:
                CheckLease(commit);
                if (commit.Stored is { Slice.Slice: var slice } stored)
                {
                    model.Replaced(slice.BaseOffset, slice.EndOffset, Read(stored.Key, slice), _passBegan[transaction.Caller], world.Kernel.Now);
                }
                break;
        }
    }

    private void CheckLease(CompactionCommit commit)
    {
        // The simulated store completes at once.
        Lease lease = world.Database.Store.ReadLeasesAsync([partition], CancellationToken.None).GetAwaiter().GetResult()[0];
        if (lease.Epoch != commit.Epoch || lease.Holder != commit.Holder)
        {
            throw new InvariantException(
                $"{commit.Holder} compacted {partition} at epoch {commit.Epoch}, but {lease.Holder} leads at {lease.Epoch}.");
        }
    }

    private List<KeyedRecord> Read(string key, SliceCommit slice) => world.Bucket.Find(key) is { } stored
        ? KeyedRecord.Read(stored.Bytes.AsSpan((int)slice.Position, (int)slice.Length), slice.ByReference ? slice.BaseOffset : 0).Records
        : throw new InvariantException($"{partition}: a slice was committed in {key}, which is not in the bucket.");
}
