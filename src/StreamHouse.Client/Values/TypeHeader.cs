using System.Security.Cryptography;
using System.Text;
using StreamHouse.PlainText;
using StreamHouse.Records;

namespace StreamHouse.Client.Values;

/// <summary>Writes and reads the header that names the type of a value.</summary>
internal static class TypeHeader
{
    public const int NameBytesMax = 1024;
    public const string OutboxIdHeader = "streamhouse.outbox.id";

    /// <summary>Returns the headers with the value's type as the last one. It replaces a type that was copied from another record.</summary>
    /// <param name="room">Holds the result if it is large enough.</param>
    public static ReadOnlySpan<RecordHeader> Add<T>(T value, ReadOnlySpan<RecordHeader> headers, Span<RecordHeader> room)
    {
        if (value is null || NamedType.OfValue(value).Header is not { } own)
        {
            return headers;
        }
        Span<RecordHeader> all = headers.Length < room.Length ? room : new RecordHeader[headers.Length + 1];
        (int count, bool isRetyped) = (0, false);
        foreach (RecordHeader header in headers)
        {
            if (header.Key != RecordTypeAttribute.Header)
            {
                all[count++] = header;
            }
            else
            {
                isRetyped |= !header.Value.GetValueOrDefault().Span.SequenceEqual(own.Value!.Value.Span);
            }
        }
        if (isRetyped)
        {
            DeriveOutboxId(all[..count], own.Value!.Value.Span);
        }
        all[count] = own;
        return all[..(count + 1)];
    }

    /// <summary>Returns the name in a record's headers, or null.</summary>
    public static string? Find(IReadOnlyList<RecordHeader>? headers) =>
        BytesOf(headers) is { IsEmpty: false } name ? Encoding.UTF8.GetString(name) : null;

    /// <summary>Returns the name in a record's headers in UTF-8, cut to 1 KiB. Empty if there is none.</summary>
    public static ReadOnlySpan<byte> BytesOf(IReadOnlyList<RecordHeader>? headers) =>
        headers?.ValueOf(RecordTypeAttribute.Header) is { } name ? name.Span[..Math.Min(name.Length, NameBytesMax)] : default;

    /// <summary>Like <see cref="Find"/>, but for a message.</summary>
    public static string? FindPrintable(IReadOnlyList<RecordHeader> headers) => Find(headers) is { } name ? ForeignText.Printable(name) : null;

    // Two commands that follow from one event can have the same key and JSON. With the event's id, an inbox would take the second for a copy.
    private static void DeriveOutboxId(Span<RecordHeader> headers, ReadOnlySpan<byte> type)
    {
        foreach (ref RecordHeader header in headers)
        {
            if (header is { Key: OutboxIdHeader, Value: { } id })
            {
                header = RecordHeader.FromText(OutboxIdHeader, new Guid(SHA256.HashData([.. id.Span, .. type]).AsSpan(0, 16)).ToString());
            }
        }
    }
}
