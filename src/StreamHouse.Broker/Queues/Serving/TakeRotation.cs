using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>Lets takes begin at changing partitions. Otherwise a long first one would starve the others. Thread-safe.</summary>
internal sealed class TakeRotation(TimeProvider clock)
{
    // Busy workers with small takes begin at the same partition for this long. Their commit then has few rows, however wide the topic is.
    private const int TurnTakesMax = 512;
    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(25);

    private readonly Lock _lock = new();
    private ulong _turn;
    private long _began;
    private int _takes;

    public TakeRequest Apply(TakeRequest request)
    {
        if (request.Partitions is not { Count: > 1 } all)
        {
            return request;
        }

        bool mayJoin = request is { FindsLeaders: true, Settlements.Count: > 0, Terms.RecordsMax: <= TakeRequest.FewRecords };
        var rotated = new TopicPartition[all.Count];
        int first = (int)(StableHash.Mix(NextTurn(mayJoin)) % (ulong)rotated.Length);
        for (int i = 0; i < rotated.Length; i++)
        {
            rotated[i] = all[(first + i) % rotated.Length];
        }

        return request with { Partitions = rotated };
    }

    private ulong NextTurn(bool mayJoin)
    {
        long now = clock.GetTimestamp();
        lock (_lock)
        {
            if (!mayJoin || ++_takes >= TurnTakesMax || clock.GetElapsedTime(_began, now) > TurnMax)
            {
                (_turn, _began, _takes) = (_turn + 1, now, 0);
            }

            return _turn;
        }
    }
}
