using System.Text;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Records.Json;

namespace StreamHouse.FrontEnds.Http.Produce;

/// <summary>Reads a record whose value is the whole body. Its key and partition come from the query, its headers from request headers.</summary>
internal static class RawRecord
{
    /// <summary>The request header <c>Streamhouse-Header-Trace-Id</c> becomes the record header <c>trace-id</c>.</summary>
    public const string HeaderPrefix = "Streamhouse-Header-";

    public static IncomingRecord Read(HttpRequest request, ReadOnlyMemory<byte> body, string? key, FieldEncodings encodings, int? partition, string? timestamp)
    {
        if (partition < 0)
        {
            throw Arguments.Invalid($"'partition' is {partition}. It must not be negative.");
        }
        return new IncomingRecord(
            partition, DecodeKey(key, encodings.Key), body, timestamp is null ? null : Arguments.TimestampMs(nameof(timestamp), timestamp),
            ReadHeaders(request));
    }

    private static ReadOnlyMemory<byte>? DecodeKey(string? key, FieldEncoding encoding)
    {
        if (key is null)
        {
            return null;
        }
        if (encoding == FieldEncoding.String)
        {
            return Encoding.UTF8.GetBytes(key);
        }
        byte[] bytes = new byte[key.Length];
        return Convert.TryFromBase64String(key, bytes, out int length)
            ? bytes.AsMemory(0, length)
            : throw Arguments.Invalid("'key' is not valid base64.");
    }

    // HTTP header names are case-insensitive, so the names are stored in lower case.
    private static RecordHeader[] ReadHeaders(HttpRequest request) =>
    [
        .. request.Headers
            .Where(h => h.Key.StartsWith(HeaderPrefix, StringComparison.OrdinalIgnoreCase) && h.Key.Length > HeaderPrefix.Length)
            .SelectMany(h => h.Value.Select(v => new RecordHeader(h.Key[HeaderPrefix.Length..].ToLowerInvariant(), Encoding.UTF8.GetBytes(v ?? "")))),
    ];
}
