using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace StreamHouse.Broker.Queues.State;

/// <summary>The state of a range. The numbers are stored.</summary>
internal enum RangeState : byte
{
    Finished = 0,
    Ready = 1,
    Held = 2,
    Rejected = 3,
    Dead = 4,
}

/// <summary>Why a record was rejected. The numbers are stored.</summary>
internal enum RejectCause : byte
{
    Client = 0,
    DeliveryLimit = 1,
    UnreadableTime = 2,
    DistantTime = 3,
    UnreadableBatch = 4,
    Expired = 5,

    /// <summary>It was dead without a letter, and its cause was not kept.</summary>
    DiedEarlier = 6,
}

/// <summary>The kinds of ranges that can be found and counted. A range can be of several.</summary>
internal enum RangeKind
{
    Open,
    Takeable,
    Held,
    Rejected,
    Dead,

    /// <summary>The dead ranges that have expired, and not failed.</summary>
    Expired,

    /// <summary>The ready ranges that were not redriven.</summary>
    Expirable,
    Unhashed,
}

/// <summary>Adjacent offsets of one page in the same state. A range with a key has one offset.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct QueueRange(long First, int Count, RangeState State)
{
    /// <summary>The key of a record that was not decoded.</summary>
    public const ulong UnknownKey = 0;

    /// <summary>The key of a record that has no order.</summary>
    public const ulong NoKey = 1;

    // They share a byte, so that a range has 48.
    private readonly Marks _marks;

    [Flags]
    private enum Marks : byte
    {
        None = 0,
        EndsWithLeader = 1,
        IsFetchedAhead = 2,
        HasLetter = 4,
    }

    public byte Deliveries { get; init; }

    /// <summary>How often a close has returned its last delivery. This is not stored.</summary>
    public byte Sparings { get; init; }

    /// <summary>How often <see cref="QueueState.Abandon"/> has returned its last delivery. This is not stored.</summary>
    public byte Crashes { get; init; }

    /// <summary>A ready range has its due time in ms on the wall clock, or 0. A held one has its lock's monotonic end.</summary>
    public long Time { get; init; }

    public long Holder { get; init; }

    /// <summary>If a scheduled record has joined its key's line, its place there. See <see cref="KeyLines"/>. Otherwise 0.</summary>
    /// <remarks>Only a ready range has it, so it shares the memory of <see cref="Holder"/>.</remarks>
    public long JoinedAt { get => State == RangeState.Ready ? Holder : 0; init => Holder = value; }

    public int LockMs { get; init; }

    /// <summary>Whether its holder cannot acknowledge it at another leader.</summary>
    public bool EndsWithLeader { get => Has(Marks.EndsWithLeader); init => _marks = With(Marks.EndsWithLeader, value); }

    /// <summary>Whether it may wait in its holder's buffer. This is stored only as a part of <see cref="EndsWithLeader"/>.</summary>
    public bool IsFetchedAhead { get => Has(Marks.IsFetchedAhead); init => _marks = With(Marks.IsFetchedAhead, value); }

    /// <summary>Whether it was dead before. It does not expire, because its letter stands in for the record.</summary>
    public bool IsRedriven { get; init; }

    /// <summary>Whether its letter is known to be stored, or it can get none. Otherwise retention first looks for that letter.</summary>
    public bool HasLetter { get => Has(Marks.HasLetter); init => _marks = With(Marks.HasLetter, value); }

    /// <summary>The hash of the record's key, or one of the constants.</summary>
    public ulong Key { get; init; }

    public RejectCause Cause { get; init; }

    /// <summary>Whether another record of its key must be finished first. A scheduled one is due, but has no place yet. This is not stored.</summary>
    public bool IsBlocked { get; init; }

    public long End => First + Count;

    public bool IsOpen => State is RangeState.Ready or RangeState.Held or RangeState.Rejected;

    public bool HasKey => Key > NoKey;

    /// <summary>Whether it waits for the time of its first delivery. It is in no key's line until then.</summary>
    public bool IsScheduled => State == RangeState.Ready && Deliveries == 0 && Time != 0;

    /// <summary>A bit for each of its kinds.</summary>
    public int Kinds
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => (IsOpen && Key == UnknownKey ? Bit(RangeKind.Unhashed) : 0) | State switch
        {
            RangeState.Ready => Bit(RangeKind.Open)
                | (Time == 0 && !IsBlocked ? Bit(RangeKind.Takeable) : 0)
                | (IsRedriven ? 0 : Bit(RangeKind.Expirable)),
            RangeState.Held => Bit(RangeKind.Open) | Bit(RangeKind.Held),
            RangeState.Rejected => Bit(RangeKind.Open) | Bit(RangeKind.Rejected),
            RangeState.Dead => Bit(RangeKind.Dead) | (Cause == RejectCause.Expired ? Bit(RangeKind.Expired) : 0),
            _ => 0,
        };
    }

    public static int Bit(RangeKind kind) => 1 << (int)kind;

    /// <summary>Quickly rules out the finished and the held ranges, which most searches must pass.</summary>
    public bool MayBe(RangeKind kind) => kind == RangeKind.Takeable ? State == RangeState.Ready : State != RangeState.Finished;

    /// <summary>Its part between two offsets.</summary>
    public QueueRange Within(long first, long end) =>
        this with { First = Math.Max(First, first), Count = (int)(Math.Min(End, end) - Math.Max(First, first)) };

    /// <summary>The same records in another state, without a time or a holder.</summary>
    public QueueRange As(RangeState state) => state == RangeState.Dead
        ? new(First, Count, state) { Key = NoKey, Cause = Cause == RejectCause.Expired ? Cause : default, HasLetter = HasLetter }
        : new(First, Count, state)
        {
            Deliveries = Deliveries, Sparings = Sparings, Crashes = Crashes,
            Key = Key, IsBlocked = IsBlocked, IsRedriven = IsRedriven, HasLetter = HasLetter,
        };

    // Scheduled neighbours differ in their times, which is quick to see.
    public bool IsContinuedBy(in QueueRange next) => Time == next.Time && End == next.First && IsLike(next);

    private bool IsLike(in QueueRange other) => !HasKey && this == other with { First = First, Count = Count };

    private bool Has(Marks mark) => (_marks & mark) != Marks.None;

    private Marks With(Marks mark, bool isSet) => isSet ? _marks | mark : _marks & ~mark;
}

/// <summary>A moment on both clocks, in ms. Due times use the wall clock, and locks the monotonic one.</summary>
internal readonly record struct QueueTime(long Wall, long Monotonic);
