using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Text;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Client.EntityFrameworkCore.Tables;

/// <summary>The counter of a lane. A save locks it until the commit, so a lane's numbers commit in their order.</summary>
public class OutboxLane
{
    internal const int Count = 64;

    /// <summary>The lane, 0 to 63.</summary>
    [Key, Column("lane"), DatabaseGenerated(DatabaseGeneratedOption.None)]
    public int Lane { get; set; }

    /// <summary>The number of the newest row, or 0.</summary>
    [Column("last_number")]
    public long LastNumber { get; set; }

    /// <summary>The id of the newest row.</summary>
    [Column("last_id")]
    public Guid LastId { get; set; }

    // The hash must never change. Otherwise a key's records would pass each other during an upgrade.
    internal static int Of(string topic, ReadOnlySpan<byte> key) =>
        (int)((KeyPartitioner.Murmur2(Encoding.UTF8.GetBytes(topic)) ^ KeyPartitioner.Murmur2(key)) % Count);

    internal static InvalidOperationException SeedsMissing() =>
        new("Rows of streamhouse_outbox_lanes or streamhouse_outbox_lease are missing. Insert them as the migration did, and never delete them.");
}
