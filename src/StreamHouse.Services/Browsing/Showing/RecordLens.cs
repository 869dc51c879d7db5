using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using StreamHouse.Records;
using StreamHouse.Rpc.V1;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Browsing.Decoding;
using Record = StreamHouse.Records.Record;

namespace StreamHouse.Services.Browsing.Showing;

/// <summary>
/// Decodes and masks records. Conditions and responses see a record only through this class, so a search cannot probe what is masked. Not
/// thread-safe. A returned value is valid until the next call.
/// </summary>
internal sealed class RecordLens(CompiledRules rules, ShownDecoding wanted, string topic, IRegisteredSchemas? schemas)
{
    // Counts for each header, because a record can have millions of empty ones.
    private const int HeaderBytesMin = 32;

    private const int DecodedKeyBytesMin = 4096;

    // Another decoding would show masked bytes under other names.
    private readonly ShownDecoding _decoding = rules.Masks is { AppliesToValues: true } ? ShownDecoding.Unspecified : wanted;
    private readonly ValueTranslator _translator = new();
    private readonly KeyDecoder _keys = new();
    private readonly BoundedBuffer _masked = new();
    private readonly RegisteredDecoder? _registeredKeys = schemas is null ? null : new(schemas, subject: null);

    // Records may have the ids of another registry. A wrong schema must not replace an uploaded one, or show masked fields under other names.
    private readonly RegisteredDecoder? _registeredValues = schemas is null || rules is { Decoder: not null, Masks: not null }
        ? null : new(schemas, rules is { Decoder: null, Masks: null } ? null : $"{topic}-value");

    private int _keySchemaId, _valueSchemaId;
    private ShownFormat _format;
    private string? _problem;
    private bool _isMasked;

    /// <summary>Whether the last value was too large to be decoded or masked.</summary>
    public bool WasTooLarge { get; private set; }

    public ReadOnlySpan<byte> KeyOf(ReadOnlySpan<byte> key) => rules.Masks is { } masks ? Note(key, masks.MaskKey(key)) : key;

    /// <summary>Returns a binary key as text, or nothing. Masks have not seen that text, so a topic with masks gets none.</summary>
    public ReadOnlySpan<byte> DecodedKeyOf(scoped in Record record)
    {
        _keySchemaId = 0;
        if (rules.Masks is not null || _decoding == ShownDecoding.None)
        {
            return [];
        }
        if (_registeredKeys is null || !_registeredKeys.TryDecode(RecordFraming.Of(record, isKey: true), out string? problem) || problem is not null)
        {
            return _keys.Decode(record.Key.Span);
        }
        _keySchemaId = _registeredKeys.Id;
        return _registeredKeys.Json;
    }

    public ReadOnlySpan<byte> HeaderOf(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value) =>
        rules.Masks is { } masks ? Note(value, masks.MaskHeader(name, value)) : value;

    public ReadOnlySpan<byte> ValueOf(scoped in Record record)
    {
        (_format, _problem, _valueSchemaId) = (ShownFormat.Unspecified, null, 0);
        ReadOnlySpan<byte> stored = record.Value.Span, value = Decode(record);
        value = rules.Masks is { AppliesToValues: true } masks ? Mask(masks, value) : value;
        WasTooLarge = _problem is not null && stored.Length > BoundedBuffer.ValueBytesMax;
        return value;
    }

    /// <summary>Copies a record for a response. The key, the value and the headers are each cut at <paramref name="bytesMax"/>.</summary>
    public ShownRecord Show(int partition, in Record record, int bytesMax)
    {
        _isMasked = false;
        ShownRecord shown = new() { Partition = partition, Offset = record.Offset, TimestampMs = record.Timestamp };
        bool isCut = false;
        if (!record.IsValueNull)
        {
            ReadOnlySpan<byte> value = ValueOf(record);
            shown.ValueSchemaId = _valueSchemaId;
            shown.Value = ByteString.CopyFrom(Cut(value, bytesMax, ref isCut));
            shown.Format = _format != ShownFormat.Unspecified ? _format : !Utf8.IsValid(value) ? ShownFormat.Binary
                : value.Length <= BoundedBuffer.ValueBytesMax && JsonValues.IsJson(value) ? ShownFormat.Json : ShownFormat.Text;
            (shown.ValueBytes, shown.Problem, shown.IsValueCut, isCut) = (record.Value.Span.Length, _problem ?? "", isCut, false);
            if (_format != ShownFormat.Unspecified && rules.Masks is null && !shown.IsValueCut && shown.ValueBytes <= bytesMax)
            {
                shown.StoredValue = ByteString.CopyFrom(record.Value.Span);
            }
        }
        if (!record.IsKeyNull)
        {
            shown.Key = ByteString.CopyFrom(Cut(KeyOf(record.Key.Span), bytesMax, ref isCut));
            shown.DecodedKey = Encoding.UTF8.GetString(Cut(DecodedKeyOf(record), Math.Max(bytesMax, DecodedKeyBytesMin), ref isCut));
            shown.KeySchemaId = _keySchemaId;
        }
        int left = bytesMax;
        foreach (RecordHeaderView header in record.Headers)
        {
            if (left <= 0)
            {
                isCut = true;
                break;
            }
            Header copy = new() { Key = Encoding.UTF8.GetString(Cut(header.Key, left, ref isCut)) };
            if (!header.Value.IsNull)
            {
                copy.Value = ByteString.CopyFrom(Cut(HeaderOf(header.Key, header.Value.Span), left, ref isCut));
            }
            left -= HeaderBytesMin + copy.Key.Length + copy.Value.Length;
            shown.Headers.Add(copy);
        }
        (shown.IsKeyOrHeaderCut, shown.IsMasked) = (isCut, _isMasked);
        return shown;
    }

    // Cuts between two characters, so that text stays text.
    private static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> bytes, int bytesMax, scoped ref bool isCut)
    {
        if (bytes.Length <= bytesMax)
        {
            return bytes;
        }
        isCut = true;
        int end = bytesMax;
        while (end > Math.Max(0, bytesMax - 3) && (bytes[end] & 0xc0) == 0x80)
        {
            end--;
        }
        return bytes[..end];
    }

    private ReadOnlySpan<byte> Decode(scoped in Record record)
    {
        ReadOnlySpan<byte> stored = record.Value.Span;
        if (_decoding == ShownDecoding.Unspecified && _registeredValues is { } registered
            && registered.TryDecode(RecordFraming.Of(record, isKey: false), out _problem))
        {
            (_format, _valueSchemaId) = _problem is null ? (registered.Format, registered.Id) : default;
            return _problem is null ? registered.Json : stored;
        }
        bool isGuess = _decoding == ShownDecoding.Unspecified && rules.Decoder is null;
        if (_decoding == ShownDecoding.None || (isGuess && !MessagePackDecoder.Recognizes(stored)))
        {
            return stored;
        }
        (IValueDecoder decoder, ShownFormat format) = _decoding == ShownDecoding.Unspecified && rules.Decoder is { } bySchema
            ? (bySchema, rules.Format) : (MessagePackDecoder.Instance, ShownFormat.MessagePack);
        if (_translator.Translate(decoder, stored) is { } problem)
        {
            _problem = isGuess ? null : $"The value cannot be read as {format}. {problem}";
            return stored;
        }
        _format = format;
        return _translator.Json;
    }

    private ReadOnlySpan<byte> Mask(Masks masks, ReadOnlySpan<byte> value)
    {
        bool isDecoded = _format != ShownFormat.Unspecified;
        if (_problem is null && (isDecoded || (value.Length <= BoundedBuffer.ValueBytesMax && Utf8.IsValid(value))))
        {
            bool mayBeJson = isDecoded || JsonValues.LooksLikeJson(value);
            if (mayBeJson && masks.TryMaskJson(value, _masked))
            {
                return Note(value, _masked.Written);
            }

            // A line of a log may begin with a bracket. But escapes in broken JSON would hide text from the patterns.
            if (!isDecoded && !masks.HasPaths && !(mayBeJson && value.Contains((byte)'\\')))
            {
                return Note(value, masks.MaskText(value));
            }
        }
        (_format, _isMasked) = (ShownFormat.Hidden, true);
        _problem = $"The value is hidden, because the topic's masks cannot be applied to it. {_problem}".TrimEnd();
        return [];
    }

    private ReadOnlySpan<byte> Note(ReadOnlySpan<byte> plain, ReadOnlySpan<byte> masked)
    {
        _isMasked |= !plain.SequenceEqual(masked);
        return masked;
    }
}
