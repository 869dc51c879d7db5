using System.Buffers.Binary;
using System.Text.Json;
using StreamHouse.Records;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>Record batches: recorded bytes to send, and the headers of received ones to compare.</summary>
internal static class RecordedBatches
{
    // The recording omits fields with these values.
    private static readonly Dictionary<string, long> Usual = new()
    {
        ["leader_epoch"] = 0, ["magic"] = 2, ["attributes"] = 0, ["pid"] = -1, ["epoch"] = -1, ["seq"] = -1,
    };

    /// <summary>Returns the bytes of recorded batches, with the producer ids and epochs of this run.</summary>
    public static byte[] ToSend(JsonElement batches, RunNames names)
    {
        List<byte> bytes = [];
        foreach (JsonElement batch in batches.EnumerateArray())
        {
            byte[] one = names.ToBytes(batch.GetProperty("hex").GetString()!);
            bool isChanged = false;
            if (SymbolOf(batch, "pid") is { } producer)
            {
                BinaryPrimitives.WriteInt64BigEndian(one.AsSpan(RecordBatchLayout.ProducerId), names.ToNumber(producer));
                isChanged = true;
            }
            if (SymbolOf(batch, "epoch") is { } epoch)
            {
                BinaryPrimitives.WriteInt16BigEndian(one.AsSpan(RecordBatchLayout.ProducerEpoch), (short)names.ToNumber(epoch));
                isChanged = true;
            }
            if (isChanged)
            {
                BinaryPrimitives.WriteUInt32BigEndian(one.AsSpan(RecordBatchLayout.Crc), Crc32C.Compute(one.AsSpan(RecordBatchLayout.Attributes)));
            }
            bytes.AddRange(one);
        }
        return [.. bytes];
    }

    /// <summary>
    /// Compares the batches that both servers sent. How many fit into a response is up to the server, but it must not send none where Kafka sends some.
    /// </summary>
    public static IEnumerable<ResponseDifference> Compare(string path, JsonElement expected, byte[] received, RunNames names)
    {
        List<Dictionary<string, object>> batches = Describe(received, names);
        if (expected.GetArrayLength() == 0 != (batches.Count == 0))
        {
            yield return new ResponseDifference($"{path}#", $"{expected.GetArrayLength()}", $"{batches.Count}");
            yield break;
        }
        foreach ((JsonElement recorded, Dictionary<string, object> batch) in expected.EnumerateArray().Zip(batches))
        {
            foreach ((string field, object value) in batch)
            {
                string kafka = recorded.TryGetProperty(field, out JsonElement told) ? RecordedJson.Of(told) : RecordedJson.Of(Usual.GetValueOrDefault(field));
                if (kafka != RecordedJson.Anything && kafka != RecordedJson.Of(value))
                {
                    yield return new ResponseDifference($"{path}/{field}", kafka, RecordedJson.Of(value));
                }
            }
        }
    }

    private static string? SymbolOf(JsonElement batch, string field) =>
        batch.TryGetProperty(field, out JsonElement value) && value.ValueKind == JsonValueKind.String && value.GetString()![0] == '$' ? value.GetString() : null;

    private static List<Dictionary<string, object>> Describe(ReadOnlySpan<byte> bytes, RunNames names)
    {
        List<Dictionary<string, object>> batches = [];
        while (bytes.Length >= RecordBatchLayout.Records)
        {
            long size = RecordBatchLayout.LengthPrefixBytes + (long)BinaryPrimitives.ReadInt32BigEndian(bytes[RecordBatchLayout.BatchLength..]);
            if (size > bytes.Length)
            {
                break;
            }
            batches.Add(Describe(new RecordBatchView(bytes[..(int)size]), names));
            bytes = bytes[(int)size..];
        }
        return batches;
    }

    private static Dictionary<string, object> Describe(RecordBatchView batch, RunNames names)
    {
        Dictionary<string, object> fields = new()
        {
            ["base_offset"] = batch.BaseOffset,
            ["leader_epoch"] = (long)batch.PartitionLeaderEpoch - 1,
            ["magic"] = (long)batch.Magic,
            ["attributes"] = (long)batch.Attributes,
            ["last_offset_delta"] = (long)batch.LastOffsetDelta,
            ["base_ts"] = batch.BaseTimestamp,
            ["max_ts"] = batch.MaxTimestamp,
            ["pid"] = names.RecordedProducer(batch.ProducerId),
            ["epoch"] = (long)batch.ProducerEpoch,
            ["seq"] = (long)batch.BaseSequence,
            ["count"] = (long)batch.RecordCount,
            ["data"] = batch.IsControl ? ControlRecord.Read(batch).Type.ToString().ToLowerInvariant()
                : $"{batch.Payload.Length} bytes, {Crc32C.Compute(batch.Payload):x8}",
        };
        if (batch.Crc != batch.ComputeCrc())
        {
            fields["crc"] = "wrong";
        }
        return fields;
    }
}
