using System.Text.Encodings.Web;
using System.Text.Json;
using StreamHouse.Records;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>Runs decoders within limits, and reuses its buffers. Not thread-safe.</summary>
internal sealed class ValueTranslator
{
    private const int FrameBytes = SchemaKey.IdBytes;
    private const string TooLarge = "It is larger than 4 MiB.";

    private static readonly JsonWriterOptions Options = new()
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = JsonValues.DepthMax,
    };

    private readonly BoundedBuffer _json = new();
    private byte[] _input = [];

    /// <summary>The result of the last successful call.</summary>
    public ReadOnlySpan<byte> Json => _json.Written;

    /// <summary>Decodes a value into <see cref="Json"/>. Returns null, or the reason why it failed. The reason quotes nothing of the value.</summary>
    public string? Translate(IValueDecoder decoder, ReadOnlySpan<byte> value)
    {
        if (value.Length > BoundedBuffer.ValueBytesMax)
        {
            return TooLarge;
        }
        ArraySegment<byte> whole = Copy(value);
        if (value is not [0, _, _, _, _, ..] || decoder is MessagePackDecoder)
        {
            return Try(decoder, whole, isFramed: false);
        }

        // Plain Avro can begin with a zero too. Registries count their ids from 1, so the first byte of a real id is almost always zero.
        bool isFramed = value[1] == 0;
        string? problem = Try(decoder, whole, isFramed);
        return problem is null || Try(decoder, whole, !isFramed) is null ? null : problem;
    }

    /// <summary>Like the other overload, for a payload without its framing.</summary>
    public string? Translate(PayloadType type, ReadOnlySpan<byte> payload) =>
        payload.Length > BoundedBuffer.ValueBytesMax ? TooLarge : Try(new OfType(type), Copy(payload), isFramed: false);

    private ArraySegment<byte> Copy(ReadOnlySpan<byte> value)
    {
        _input = _input.Length >= value.Length ? _input : new byte[2 * value.Length];
        value.CopyTo(_input);
        return new(_input, 0, value.Length);
    }

    private string? Try(IValueDecoder decoder, ArraySegment<byte> value, bool isFramed)
    {
        _json.Clear();
        try
        {
            using Utf8JsonWriter json = new(_json, Options);
            decoder.Decode(isFramed ? value[FrameBytes..] : value, isFramed, json);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // Each library throws its own types, and their messages may quote masked bytes.
            return e is InvalidDataException ? e.Message : $"It does not fit the format, or has more than {JsonValues.DepthMax} levels.";
        }
    }

    private sealed class OfType(PayloadType type) : IValueDecoder
    {
        public void Decode(ArraySegment<byte> value, bool isFramed, Utf8JsonWriter json) => type.Decode(value, json);
    }
}
