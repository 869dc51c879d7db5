using StreamHouse.Records;
using StreamHouse.Schemas.Model;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>Finds the schema that a record names for its key or its value.</summary>
internal static class RecordFraming
{
    /// <summary>The last header counts, as it does for Confluent's deserializers. The key or the value must not be null.</summary>
    public static SchemaFraming Of(scoped in Record record, bool isKey)
    {
        ReadOnlySpan<byte> named = [];
        if (record.HeaderCount > 0)
        {
            foreach (RecordHeaderView header in record.Headers)
            {
                named = SchemaKey.IsHeader(header.Key, isKey) ? header.Value.Span : named;
            }
        }
        return new SchemaFraming(isKey ? record.Key.Span : record.Value.Span, named);
    }
}
