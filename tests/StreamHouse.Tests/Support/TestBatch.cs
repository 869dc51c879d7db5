using System.Text;
using StreamHouse.Records;

namespace StreamHouse.Tests.Support;

/// <summary>A record to append.</summary>
public sealed record TestRecord(byte[]? Value, string? Key = null, long TimestampMs = 1000, params RecordHeader[] Headers);

/// <summary>Encodes batches of records.</summary>
internal static class TestBatch
{
    public static byte[] Of(IEnumerable<TestRecord> records, RecordBatchOptions? options = null)
    {
        using RecordBatchBuilder builder = new();
        foreach (TestRecord record in records)
        {
            builder.Add(record.TimestampMs, Utf8(record.Key), record.Value, record.Headers);
        }
        return builder.Build(options ?? RecordBatchOptions.Default).ToArray();
    }

    /// <summary>One record of a transaction.</summary>
    public static byte[] Transactional(string value, long producer, short epoch = 0, int sequence = 0, long offset = 0) => Of(
        [new(Utf8(value))],
        new() { BaseOffset = offset, ProducerId = producer, ProducerEpoch = epoch, BaseSequence = sequence, IsTransactional = true });

    public static byte[]? Utf8(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
}
