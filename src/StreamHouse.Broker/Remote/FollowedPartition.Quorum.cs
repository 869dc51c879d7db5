using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Remote;

/// <content>The marks of a quorum partition. They come only from its leaders, because the lease row lacks the tail.</content>
internal sealed partial class FollowedPartition
{
    /// <summary>A fetch does not use marks that are older than this. See <see cref="MustRefresh"/>.</summary>
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(1);

    /// <summary>Longer than a request for news takes to fail. So the silence lasts while those requests fail.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(3);

    private PartitionStatus? _reported;
    private (long Epoch, long At)? _silence;

    public bool HasRemoteTail { get; init; }

    /// <summary>The leader's last marks, if they are recent enough for a read at an offset.</summary>
    public PartitionStatus? FindRecent(long offset)
    {
        lock (_lock)
        {
            return MustRefresh(offset, AgeMax) ? null : _reported;
        }
    }

    /// <summary>Applies a leader's marks. Returns false if a later leader has already reported.</summary>
    public bool TryAdopt(PartitionStatus now)
    {
        lock (_lock)
        {
            if (now.LeaderEpoch < _marks.Epoch)
            {
                return false;
            }
            // Responses of one leader can overtake each other. The end of a later leader is lower only after a recovery that lost records.
            PartitionStatus? before = _reported?.LeaderEpoch == now.LeaderEpoch ? _reported : null;
            if (before is null || (now.HighWatermark >= before.HighWatermark && now.LogStartOffset >= before.LogStartOffset))
            {
                (_reported, _marks, _readAt) = (now, LogMarks.Of(now), clock.GetTimestamp());
                Announce(before, now);
            }
            EndSilence();
            return true;
        }
    }

    /// <summary>Makes the next read ask the leader.</summary>
    public void Outdate()
    {
        lock (_lock)
        {
            _readAt = _endConfirmedAt = null;
        }
    }

    /// <summary>Notes that the leader of an epoch has not answered.</summary>
    public void NoteSilence(long epoch)
    {
        lock (_lock)
        {
            _silence = (epoch, clock.GetTimestamp());
        }
    }

    /// <summary>Whether the leader of an epoch has just failed to answer. It is then asked in the background.</summary>
    public bool IsLeaderSilent(long epoch)
    {
        lock (_lock)
        {
            if (_silence is not { } silence || silence.Epoch != epoch || clock.GetElapsedTime(silence.At) > SilenceMax)
            {
                return false;
            }
        }
        Follow();
        return true;
    }

    private void EndSilence()
    {
        if (_silence is not null)
        {
            _silence = null;
            WakeReaders();
        }
    }

    // Counts the new bytes where it can. Otherwise a fetch that waits for many bytes would load the same ones after each batch.
    private void Announce(PartitionStatus? before, PartitionStatus now)
    {
        if (before is null || before.LogStartOffset != now.LogStartOffset || before.TieredEndOffset != now.TieredEndOffset
            || before.FirstOpenOffset != now.FirstOpenOffset)
        {
            WakeReaders();
        }
        else if (now.HighWatermark > before.HighWatermark)
        {
            foreach (FetchWaiter waiter in _waiters)
            {
                waiter.BytesVisible((int)Math.Clamp(now.TailBytes - before.TailBytes, 1, int.MaxValue));
            }
        }
    }
}
