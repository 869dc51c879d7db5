using System.ComponentModel.DataAnnotations;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>The limits of queues.</summary>
public sealed record QueueOptions
{
    /// <summary>Memory for the open and dead records of all queues that this server leads. At the limit, queues reach no new records.</summary>
    [Range(typeof(long), "65536", "68719476736")]
    public long StateBytesMax { get; init; } = 256L << 20;
}
