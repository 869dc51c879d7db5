using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>Compares the parts of share groups' recordings that a server may divide as it likes.</summary>
internal static class RecordedShares
{
    /// <summary>Compares taken offsets in the form <c>first-last#deliveries</c>. Adjacent ranges with the same count are joined.</summary>
    public static List<ResponseDifference> CompareRanges(string path, JsonElement expected, List<object?> actual) => Compare(
        path,
        Join(expected.EnumerateArray().Select(range => range.EnumerateObject().Select(field => field.Value.GetInt64()).ToArray())),
        Join(actual.Select(range => ((WireStruct)range!).Fields.Select(field => (long)field.Value!).ToArray())));

    /// <summary>Compares keys, values and headers. The batches are not compressed.</summary>
    public static List<ResponseDifference> CompareRecords(string path, JsonElement expected, ReadOnlySpan<byte> batches, RunNames names)
    {
        List<object> records = [];
        while (!batches.IsEmpty)
        {
            int size = RecordBatchLayout.LengthPrefixBytes + BinaryPrimitives.ReadInt32BigEndian(batches[RecordBatchLayout.BatchLength..]);
            RecordBatchView batch = new(batches[..size]);
            for (RecordReader reader = new(batch, batch.Payload); reader.MoveNext();)
            {
                List<string?[]> headers = [];
                foreach (RecordHeaderView header in reader.Current.Headers)
                {
                    headers.Add([Encoding.UTF8.GetString(header.Key), TextOf(header.Value)]);
                }
                records.Add(new { k = TextOf(reader.Current.Key), v = TextOf(reader.Current.Value), h = headers });
            }
            batches = batches[size..];
        }
        return Compare(path, JsonSerializer.Serialize(expected.GetProperty("recs")), JsonSerializer.Serialize(records));

        string? TextOf(OptionalBytes bytes) => bytes.IsNull ? null : names.Recorded(Encoding.UTF8.GetString(bytes.Span));
    }

    private static List<ResponseDifference> Compare(string path, string kafka, string here) => kafka == here ? [] : [new(path, kafka, here)];

    private static string Join(IEnumerable<long[]> ranges)
    {
        List<long[]> joined = [];
        foreach (long[] range in ranges)
        {
            if (joined is [.., long[] last] && last[1] + 1 == range[0] && last[2] == range[2])
            {
                last[1] = range[1];
            }
            else
            {
                joined.Add(range);
            }
        }
        return string.Join(' ', joined.Select(range => $"{range[0]}-{range[1]}#{range[2]}"));
    }
}
