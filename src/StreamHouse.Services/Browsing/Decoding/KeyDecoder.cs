using System.Buffers.Binary;
using System.Globalization;
using System.Text.Unicode;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>Reads the binary keys that Kafka's serializers write. Not thread-safe.</summary>
internal sealed class KeyDecoder
{
    private const int KeyBytesMax = 256;

    private readonly byte[] _text = new byte[36];
    private readonly ValueTranslator _translator = new();

    /// <summary>Returns the key as text, valid until the next call. It is empty if the key is text already, or has an unknown form.</summary>
    public ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> key)
    {
        if (key.Length > KeyBytesMax || (!key.ContainsAnyInRange((byte)0, (byte)8) && Utf8.IsValid(key)))
        {
            return [];
        }
        if (MessagePackDecoder.Recognizes(key) && _translator.Translate(MessagePackDecoder.Instance, key) is null)
        {
            return _translator.Json;
        }
        return key.Length switch
        {
            sizeof(int) => Format(BinaryPrimitives.ReadInt32BigEndian(key)),
            sizeof(long) => Format(BinaryPrimitives.ReadInt64BigEndian(key)),
            16 => Format(new Guid(key, bigEndian: true)),
            _ => [],
        };
    }

    private ReadOnlySpan<byte> Format<T>(T value)
        where T : IUtf8SpanFormattable =>
            value.TryFormat(_text, out int length, default, CultureInfo.InvariantCulture) ? _text.AsSpan(0, length) : [];
}
