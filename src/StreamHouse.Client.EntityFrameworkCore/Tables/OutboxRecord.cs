using System.ComponentModel.DataAnnotations;
using System.ComponentModel.DataAnnotations.Schema;
using System.Text;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Client.EntityFrameworkCore.Tables;

/// <summary>A record in the outbox. The classes of all tables are public and not sealed, because EF's proxies need that.</summary>
public class OutboxRecord
{
    internal const string IdHeader = Values.TypeHeader.OutboxIdHeader;

    /// <summary>The database counts it up. Numbers have gaps, and a lower one can commit later.</summary>
    [Key, Column("number")]
    public long Number { get; set; }

    /// <summary>The random id that the record gets as its header <c>streamhouse.outbox.id</c>.</summary>
    [Column("id")]
    public Guid Id { get; set; }

    /// <summary>The topic.</summary>
    [Column("topic")]
    public string Topic { get; set; } = "";

    /// <summary>Stands for the topic in queries, because some databases ignore the case of text.</summary>
    [Column("topic_hash")]
    public int TopicHash { get; set; }

    /// <summary>The record's key.</summary>
    [Column("record_key")]
    public byte[]? Key { get; set; }

    /// <summary>The record's value.</summary>
    [Column("record_value")]
    public byte[]? Value { get; set; }

    /// <summary>The record's headers, in a binary format.</summary>
    [Column("headers")]
    public byte[]? Headers { get; set; }

    /// <summary>When the program noted the record, in ms since 1970.</summary>
    [Column("noted_ms")]
    public long NotedMs { get; set; }

    /// <summary>Whether it was an <see cref="OutboxRow"/>. It is then older than all other records, whatever its number.</summary>
    [Column("carried")]
    public bool IsCarried { get; set; }

    internal long Bytes => (long)(Key?.Length ?? 0) + (Value?.Length ?? 0) + (Headers?.Length ?? 0);

    internal static int HashOf(string topic) => (int)KeyPartitioner.Murmur2(Encoding.UTF8.GetBytes(topic));
}
