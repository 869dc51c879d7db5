using System.Text.Json.Serialization;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Metadata;

/// <summary>The replicas of a quorum partition, as its lease row stores them. The leader makes Raft's membership follow. Immutable.</summary>
/// <param name="Founders">The first voters of the group.</param>
/// <param name="Wanted">The replicas that should vote, in the order that clients see.</param>
[JsonConverter(typeof(ReplicaSetText))]
public sealed record ReplicaSet(IReadOnlyList<ReplicaKey> Founders, IReadOnlyList<ReplicaKey> Wanted)
{
    /// <summary>Counts the changes, from 1.</summary>
    public long Revision { get; init; } = 1;

    /// <summary>The replicas that are no longer wanted, but that some voter may still count on.</summary>
    public IReadOnlyList<ReplicaKey> Leaving { get; init; } = [];

    /// <summary>The holders before the present or the last move. Empty if there is none to undo.</summary>
    public IReadOnlyList<int> Previous { get; init; } = [];

    /// <summary>The holders whose replicas do not vote yet, or do not keep up.</summary>
    public IReadOnlyList<int> Lagging { get; init; } = [];

    /// <summary>The holder that leads whenever it can.</summary>
    public int Preferred { get; init; }

    /// <summary>How far the present move has come.</summary>
    public MoveStep Step { get; init; }

    /// <summary>The highest number of any replica so far.</summary>
    public int LastNumber { get; init; }

    /// <summary>What <see cref="LastNumber"/> was when all voters last knew that exactly the wanted replicas vote.</summary>
    public int SettledNumber { get; init; }

    /// <summary>Whether an operator has chosen the holders. Balancing then leaves them alone.</summary>
    public bool IsPinned { get; init; }

    /// <summary>Whether no factor was asked for. The factor then rises to the default as servers join.</summary>
    public bool HasDefaultFactor { get; init; }

    /// <summary>During a recovery, the former group from whose log the founder continues.</summary>
    public long? SalvagedGroup { get; init; }

    /// <summary>Creates the replicas of a new group.</summary>
    internal static ReplicaSet Found(IReadOnlyList<int> holders)
    {
        ReplicaKey[] founders = [.. holders.Select((holder, i) => new ReplicaKey(holder, i + 1))];
        return new(founders, founders) { Preferred = holders[0], LastNumber = founders.Length, SettledNumber = founders.Length };
    }

    internal List<int> WantedHolders() => [.. Wanted.Select(static key => key.Holder)];

    /// <summary>Whether it wants a replica, and at most one on each holder.</summary>
    internal bool HasDistinctHolders() => Wanted.Count > 0 && Wanted.DistinctBy(static key => key.Holder).Count() == Wanted.Count;

    /// <summary>Finds the wanted or leaving replica of a holder.</summary>
    internal ReplicaKey? Find(int holder) => Find(Wanted, holder) ?? Find(Leaving, holder);

    /// <summary>Whether a replica may be deleted. Restored metadata does not know later replicas, and they have higher numbers.</summary>
    internal bool HasRemoved(ReplicaKey replica) => replica.Number <= SettledNumber && Find(replica.Holder) != replica;

    internal bool IsSettled() => Step == MoveStep.None && Leaving.Count == 0 && SettledNumber == LastNumber && SalvagedGroup is null;

    /// <summary>Whether the present or the last move is the cluster's own rise to the default factor. An operator's move ends that default.</summary>
    internal bool WasFilled() => HasDefaultFactor && Previous.Count > 0 && Previous.Count < Wanted.Count;

    /// <summary>Starts a move, or gives the present one another target. Another order of the same holders needs no move.</summary>
    /// <param name="epoch">The lease epoch. New numbers exceed it, because a restore raises epochs past all that were in use.</param>
    internal ReplicaSet MoveTo(IReadOnlyList<int> holders, long epoch)
    {
        int number = (int)Math.Max(LastNumber, epoch);
        ReplicaKey[] wanted = [.. holders.Select(holder => Find(holder) ?? new ReplicaKey(holder, ++number))];
        return wanted.ToHashSet().SetEquals(Wanted) ? this with { Wanted = wanted } : this with
        {
            Wanted = wanted,
            Leaving = [.. Wanted.Concat(Leaving).Except(wanted)],
            Previous = Step == MoveStep.None ? WantedHolders() : Previous,
            Lagging = [.. Lagging.Union(holders.Where(holder => Find(holder) is null)).Order()],
            Preferred = holders.Contains(Preferred) ? Preferred : holders[0],
            Step = MoveStep.Waiting,
            LastNumber = number,
        };
    }

    /// <summary>Like <see cref="MoveTo"/>, for an operator. It ends the default factor. A finished filling stays no move to undo.</summary>
    internal ReplicaSet Choose(IReadOnlyList<int> holders, long epoch) =>
        (Step == MoveStep.None && WasFilled() ? this with { Previous = [] } : this).MoveTo(holders, epoch) with { HasDefaultFactor = false };

    /// <summary>Wants the holders from before the present move again. They still have their replicas.</summary>
    internal ReplicaSet Cancel(long epoch) => MoveTo(Previous, epoch) with { Step = MoveStep.None, Previous = [], Preferred = Previous[0] };

    /// <summary>Ends a move. The holders then delete the replicas that were leaving.</summary>
    internal ReplicaSet Settle() => this with
    {
        Leaving = [],
        Previous = Previous.ToHashSet().SetEquals(WantedHolders()) ? [] : Previous,
        Lagging = [.. Lagging.Intersect(WantedHolders())],
        Step = MoveStep.None,
        SettledNumber = LastNumber,
        SalvagedGroup = null,
    };

    /// <summary>Corrects restored metadata: the replica takes the place of its holder's listed one, or leaves if there is none.</summary>
    internal ReplicaSet Correct(ReplicaKey replica) => this with
    {
        Wanted = [.. Wanted.Select(key => key.Holder == replica.Holder ? replica : key)],
        Leaving = Find(Wanted, replica.Holder) is null ? [.. Leaving.Where(key => key.Holder != replica.Holder), replica] : Leaving,
        LastNumber = Math.Max(LastNumber, replica.Number),
    };

    private static ReplicaKey? Find(IReadOnlyList<ReplicaKey> replicas, int holder)
    {
        for (int i = 0; i < replicas.Count; i++)
        {
            if (replicas[i].Holder == holder)
            {
                return replicas[i];
            }
        }
        return null;
    }
}
