namespace StreamHouse.Broker.Clocks;

/// <summary>
/// The engine's clock. It keeps a wrong wall clock from deleting data: expiry uses <see cref="ReadForExpiry"/>, and new data is never stamped with
/// a time that is known to be past. See docs/internals/decisions/0048. Thread-safe.
/// </summary>
internal sealed class TrustedClock(TimeProvider machine) : TimeProvider
{
    private readonly WallClockWatch _watch = new(machine);

    /// <summary>The machine's own clock, for reports about it.</summary>
    public TimeProvider Machine => machine;

    /// <summary>Whether the host moves its clock on purpose, so that the stamps must follow it.</summary>
    public bool IsMovedByHost { get; init; }

    /// <summary>Returns the time that a majority of clocks has reached, or null while that is unknown. Null if this server has no other clock to ask.</summary>
    public Func<DateTimeOffset?>? Majority { get; init; }

    /// <summary>See <see cref="WallClockWatch.Jump"/>.</summary>
    public TimeSpan Jump => _watch.Jump;

    public override long TimestampFrequency => machine.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => machine.LocalTimeZone;

    /// <summary>Returns the engine's clock. A part that runs outside an engine gets one of its own.</summary>
    public static TrustedClock Of(TimeProvider clock) => clock as TrustedClock ?? new(clock);

    /// <summary>See <see cref="WallClockWatch.Expect"/>.</summary>
    public void Expect(DateTimeOffset lastSeen, bool wasSuspected) => _watch.Expect(lastSeen, wasSuspected, isSameClock: Majority is null);

    /// <summary>The time that a later start may rely on, and whether the wall clock is suspected now.</summary>
    public (DateTimeOffset Time, bool IsSuspected) ReadProof() => (ReadForExpiry() ?? _watch.Expected, Jump != TimeSpan.Zero);

    /// <summary>The time for stamps: that of the wall clock, unless it is known to be behind.</summary>
    public override DateTimeOffset GetUtcNow()
    {
        DateTimeOffset own = machine.GetUtcNow();
        return AskOthers(own) is { } other ? Later(own, other) : own;
    }

    /// <summary>The time in ms that the metadata store writes instead of its own, if its clock is far behind. Null if no other clock knows better.</summary>
    public long? ReadStoreStamp() => AskOthers(machine.GetUtcNow())?.ToUnixTimeMilliseconds();

    /// <summary>How far the wall clock is ahead of the majority. Zero if it is not, or if that is unknown.</summary>
    public TimeSpan ReadLead() => machine.GetUtcNow() - Majority?.Invoke() is { Ticks: > 0 } lead ? lead : TimeSpan.Zero;

    /// <summary>The wall clock less its <see cref="Jump"/>.</summary>
    public DateTimeOffset ReadWithoutJump() => IsMovedByHost || _watch.IsSteady() ? machine.GetUtcNow() : _watch.Expected;

    /// <summary>The time by which data may expire. Both this clock and the majority have reached it. Null while nothing may.</summary>
    public DateTimeOffset? ReadForExpiry()
    {
        DateTimeOffset own = machine.GetUtcNow();
        DateTimeOffset? agreed = Majority is null ? own : Majority();
        return !_watch.IsSteady() || agreed is null ? null : Earlier(own, agreed.Value);
    }

    /// <summary>Checks the present time of the metadata store. If other clocks disagree, the earlier time is for expiry, and the later for stamps.</summary>
    public (DateTimeOffset Earlier, DateTimeOffset Later) Bound(DateTimeOffset stores)
    {
        DateTimeOffset own = machine.GetUtcNow();
        return AskOthers(own) is { } other ? (Earlier(stores, Earlier(own, other)), Later(stores, other)) : (stores, stores);
    }

    public override long GetTimestamp() => machine.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        machine.CreateTimer(callback, state, dueTime, period);

    // Within the tolerance, the usual clock counts.
    private static DateTimeOffset Earlier(DateTimeOffset usual, DateTimeOffset other) => usual - other > WallClockWatch.Tolerance ? other : usual;

    private static DateTimeOffset Later(DateTimeOffset usual, DateTimeOffset other) => other - usual > WallClockWatch.Tolerance ? other : usual;

    // A lone server can only ask its own past. That knows better only if the wall clock has gone back.
    private DateTimeOffset? AskOthers(DateTimeOffset own) => Majority is not null ? Majority()
        : !IsMovedByHost && _watch.Expected - own > WallClockWatch.Tolerance && !_watch.IsSteady() ? _watch.Expected
        : null;
}
