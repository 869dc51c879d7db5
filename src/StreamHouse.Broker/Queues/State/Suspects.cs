using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Queues.State;

/// <summary>
/// Separates the records that a crashed member has held at different leaders. Otherwise its successor would fetch them together again, and the
/// healthy ones would die with the poison. A wait that begins at the crash would not do, because all such waits can end before the member is back.
/// So each take draws a lot for a suspect.
/// </summary>
internal static class Suspects
{
    private const int Lots = 4;
    private const long FirstWaitMs = 1000;

    /// <summary>Lets a takeable range wait, unless it wins. The wait doubles with each crash, because a poison record may kill slowly.</summary>
    /// <param name="state">The state.</param>
    /// <param name="range">A range with crashes.</param>
    /// <param name="partition">The partition's name, which makes its lots differ from those of others.</param>
    public static bool TryPutOff(this QueueState state, in QueueRange range, string partition)
    {
        ulong record = StableHash.Mix(StableHash.Of(partition) + (ulong)range.First);
        if (StableHash.Mix(record + (ulong)state.Now.Monotonic) % Lots == 0)
        {
            return false;
        }
        state.Pages.Put(range with { Time = state.Now.Wall + (FirstWaitMs << (range.Crashes - 1)) }, isChange: false);
        return true;
    }
}
