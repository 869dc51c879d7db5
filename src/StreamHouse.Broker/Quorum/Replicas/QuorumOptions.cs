using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Quorum.Replicas;

/// <summary>Settings of quorum topics.</summary>
public sealed record QuorumOptions
{
    /// <summary>Replicas of a new topic if the request names no number. Fewer while there are fewer servers or copies of objects. 1 to 5.</summary>
    [Range(1, 5)]
    public int FactorDefault { get; init; } = 3;

    /// <summary>
    /// Bytes of a leader's batches that no majority has yet. Above it producers wait. A failover loses at most this much of the asynchronous
    /// writes, and one batch for each concurrent append. 64 KiB to 1 GiB.
    /// </summary>
    [Range(64 << 10, 1 << 30)]
    public int PendingBytesMax { get; init; } = 16 << 20;

    /// <summary>
    /// Bytes of the batches that a server leads, and that are not in objects. Above it producers wait. Each replica keeps them in memory.
    /// 4 MiB to 64 GiB.
    /// </summary>
    [Range(typeof(long), "4194304", "68719476736")]
    public long UntieredBytesMax { get; init; } = 20L << 20;

    /// <summary>A replica is out of sync when it is this far behind its leader. 1 s to 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan LagMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The replicas of a server without a session move to others after this time, unless over a third are missing. 1 s to 30 days.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "30.00:00:00")]
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Replicas move to servers with too few when all servers have run for this long. 1 s to 30 days.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "30.00:00:00")]
    public TimeSpan BalanceAfter { get; init; } = TimeSpan.FromMinutes(1);
}
