using StreamHouse.Broker.Clocks;

namespace StreamHouse.Broker.Producers;

/// <summary>
/// Decides which idle producers may be forgotten: those without a batch for a day. None while the wall clock jumps, because a retry of a forgotten producer
/// is stored twice. One for the process; safe for concurrent use.
/// </summary>
internal sealed class ProducerExpiry(TimeProvider clock)
{
    private static readonly TimeSpan IdleMax = TimeSpan.FromDays(1);

    private readonly TrustedClock _clock = TrustedClock.Of(clock);

    /// <summary>Producers may be forgotten if their last batch is older than this, in ms since 1970.</summary>
    public long BeforeMs => (_clock.ReadForExpiry() - IdleMax)?.ToUnixTimeMilliseconds() ?? long.MinValue;
}
