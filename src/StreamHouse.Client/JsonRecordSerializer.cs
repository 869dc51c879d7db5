using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace StreamHouse.Client;

/// <summary>Writes and reads values with System.Text.Json.</summary>
public sealed class JsonRecordSerializer : IRecordSerializer
{
    [ThreadStatic]
    private static Utf8JsonWriter? _idleWriter;

    [ThreadStatic]
    private static JsonRecordSerializer? _idleOwner;

    private readonly JsonSerializerOptions _options;

    /// <summary>Uses generated code, as a trimmed or a NativeAOT program must.</summary>
    public JsonRecordSerializer(JsonSerializerContext context) => _options = (context ?? throw new ArgumentNullException(nameof(context))).Options;

    /// <summary>Uses options. If they have no resolver, it uses reflection where the program allows that.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns the switch off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Trimming turns the switch off.")]
    public JsonRecordSerializer(JsonSerializerOptions options)
    {
        _options = new JsonSerializerOptions(options);
        _options.TypeInfoResolver ??= JsonSerializer.IsReflectionEnabledByDefault
            ? new DefaultJsonTypeInfoResolver() : JsonTypeInfoResolver.Combine();
        _options.MakeReadOnly();
    }

    /// <summary>Has ASP.NET Core's defaults: it writes names in camel case, and reads them in any case.</summary>
    public static JsonRecordSerializer Default { get; } = new(new JsonSerializerOptions(JsonSerializerDefaults.Web));

    /// <inheritdoc/>
    public void Serialize<T>(T value, IBufferWriter<byte> output)
    {
        if (typeof(T).IsValueType && value is ITuple && !_options.IncludeFields)
        {
            throw new ArgumentException("JSON writes every tuple as {}. Use a record, or a string.", nameof(value));
        }
        Utf8JsonWriter json = _idleOwner == this ? _idleWriter! : new(output, new JsonWriterOptions
        {
            Encoder = _options.Encoder,
            Indented = _options.WriteIndented,
            SkipValidation = true,
        });
        _idleOwner = null;
        json.Reset(output);
        JsonSerializer.Serialize(json, value, InfoOf<T>());
        json.Reset(Stream.Null);
        (_idleOwner, _idleWriter) = (this, json);
    }

    /// <inheritdoc/>
    public T Deserialize<T>(ReadOnlySpan<byte> bytes) => Read(bytes, InfoOf<T>());

    /// <summary>Returns a reader, or throws if no JSON at all could become a <typeparamref name="T"/>.</summary>
    internal Func<ReadOnlySpan<byte>, T> CheckedReader<T>()
    {
        JsonTypeInfo<T> info = InfoOf<T>();
        try
        {
            _ = info is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } ? Read("{}"u8, info) : default;
        }
        catch (Exception e)
            when (e is not (InvalidOperationException or NotSupportedException) || !e.Message.Contains("eserialization", StringComparison.Ordinal))
        {
            // The type only wants its fields.
        }
        return bytes => Read(bytes, info);
    }

    private static T Read<T>(ReadOnlySpan<byte> bytes, JsonTypeInfo<T> info) =>
        JsonSerializer.Deserialize(bytes is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : bytes, info)
            ?? throw new JsonException("The value is the JSON text null.");

    /// <exception cref="InvalidOperationException">The type has no generated code, and reflection is off.</exception>
    private JsonTypeInfo<T> InfoOf<T>() => Last<T>.Info is { } known && known.Options == _options ? known
        : _options.TryGetTypeInfo(typeof(T), out JsonTypeInfo? info) ? Last<T>.Info = (JsonTypeInfo<T>)info
        : throw new InvalidOperationException(
            $"The serializer does not know {typeof(T).Name}. Add [JsonSerializable(typeof({typeof(T).Name}))] to a JsonSerializerContext, "
            + "and set the client's Serializer to new JsonRecordSerializer(YourContext.Default).");

    private static class Last<T>
    {
        public static JsonTypeInfo<T>? Info { get; set; }
    }
}
