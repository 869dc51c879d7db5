using System.Text.Json;
using StreamHouse.PlainText;

namespace StreamHouse.Records.Json;

/// <summary>
/// Reads the records of a produce request from JSON, without copying their values. Errors name the record and the field. Unknown fields are
/// errors, because ignoring a misspelt one would store the wrong data.
/// </summary>
internal static class RecordsJson
{
    /// <summary>Reads <c>{"encoding":…,"keyEncoding":…,"records":[…]}</c>.</summary>
    /// <exception cref="RecordJsonException">The text is invalid.</exception>
    public static List<IncomingRecord> ReadDocument(ReadOnlyMemory<byte> json, FieldEncodings encodings, int recordsMax)
    {
        try
        {
            return ReadRecords(ReadEnvelope(json, ref encodings), encodings, recordsMax);
        }
        catch (JsonException e)
        {
            throw new RecordJsonException($"The body is not valid JSON in line {JsonText.LineOf(e)}: {JsonText.Explain(e)}");
        }
        catch (InvalidOperationException)
        {
            throw new RecordJsonException("The body has a name that is not valid UTF-8 text.");
        }
    }

    /// <summary>Reads one record from each line, skipping empty lines.</summary>
    /// <exception cref="RecordJsonException">The text is invalid.</exception>
    public static List<IncomingRecord> ReadLines(ReadOnlyMemory<byte> lines, FieldEncodings encodings, int recordsMax)
    {
        var records = new List<IncomingRecord>();
        foreach ((int number, ReadOnlyMemory<byte> line) in TextInput.Lines(lines))
        {
            AddWithin(records, ReadLine(line, encodings, number), recordsMax);
        }
        return NotEmpty(records);
    }

    /// <summary>Reads the record of one line.</summary>
    public static IncomingRecord ReadLine(ReadOnlyMemory<byte> line, FieldEncodings encodings, long number)
    {
        try
        {
            return ReadRecord(JsonField.Whole(line), encodings, number, static number => $"line {number}") with { Line = number };
        }
        catch (JsonException e)
        {
            throw new RecordJsonException($"'line {number}' is not valid JSON: {JsonText.Explain(e)} Each line must hold one whole record.");
        }
        catch (InvalidOperationException)
        {
            throw new RecordJsonException($"'line {number}' has a name that is not valid UTF-8 text.");
        }
    }

    private static JsonField ReadEnvelope(ReadOnlyMemory<byte> json, ref FieldEncodings encodings)
    {
        if (json.IsEmpty)
        {
            throw new RecordJsonException("The body is empty. It must be a JSON object with 'records'.");
        }
        var reader = new Utf8JsonReader(json.Span);
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            throw new RecordJsonException("The body must be a JSON object with 'records'.");
        }
        JsonField records = default, encoding = default, keyEncoding = default;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("records"u8))
            {
                records = JsonField.Take(json, ref reader);
            }
            else if (reader.ValueTextEquals("encoding"u8))
            {
                encoding = JsonField.Take(json, ref reader);
            }
            else if (reader.ValueTextEquals("keyEncoding"u8))
            {
                keyEncoding = JsonField.Take(json, ref reader);
            }
            else
            {
                throw new RecordJsonException(
                    $"'{reader.GetString()}' is unknown. A produce request has the fields encoding, keyEncoding and records.");
            }
        }
        reader.Read(); // throws if the object is not the end
        encodings = encodings.With(encoding.String("encoding"), keyEncoding.String("keyEncoding"), "");
        return records.Kind == JsonTokenType.StartArray ? records : throw new RecordJsonException("'records' is missing or not an array.");
    }

    private static List<IncomingRecord> ReadRecords(JsonField array, FieldEncodings encodings, int recordsMax)
    {
        var records = new List<IncomingRecord>();
        Utf8JsonReader reader = array.Open();
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            JsonField record = JsonField.TakeCurrent(array.Text, ref reader);
            AddWithin(records, ReadRecord(record, encodings, records.Count, static index => $"records[{index}]"), recordsMax);
        }
        return NotEmpty(records);
    }

    // Naming each field of a good record would take a quarter of the time. So only a bad one is read again with its name.
    private static IncomingRecord ReadRecord(JsonField record, FieldEncodings encodings, long number, Func<long, string> nameOf)
    {
        try
        {
            return RecordFields.Read(record, encodings, where: "");
        }
        catch (RecordJsonException)
        {
            return RecordFields.Read(record, encodings, nameOf(number));
        }
    }

    private static void AddWithin(List<IncomingRecord> records, in IncomingRecord record, int recordsMax)
    {
        if (records.Count == recordsMax)
        {
            throw new RecordJsonException($"The request has more than {recordsMax} records. Split it into several requests.");
        }
        records.Add(record);
    }

    private static List<IncomingRecord> NotEmpty(List<IncomingRecord> records) =>
        records.Count > 0 ? records : throw new RecordJsonException("The request has no records.");
}
