using System.Collections.Immutable;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Replication;

/// <summary>The JSON between nodes and in their files.</summary>
internal static class ClusterJson
{
    /// <summary>Leaves out what a newer version has added.</summary>
    public static JsonSerializerOptions Lenient { get; } = new()
    {
        IncludeFields = true,
        TypeInfoResolver = new DefaultJsonTypeInfoResolver { Modifiers = { RemoveComputed, ShortenLeases } },
        Converters =
        {
            new TopicIdConverter(), new PartitionConverter(), new ConfigConverter(), new IdSetConverter(), new ListConverters(), new TextsConverter(),
        },
    };

    /// <summary>Refuses unknown fields. Otherwise a leader could store half of what a newer node means.</summary>
    public static JsonSerializerOptions Strict => field ??= new(Lenient) { UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow };

    public static byte[] Write<T>(T value) => JsonSerializer.SerializeToUtf8Bytes(value, Lenient);

    /// <exception cref="JsonException">The bytes are no such value.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json) => JsonSerializer.Deserialize<T>(json, Lenient) ?? throw new JsonException("It is null.");

    /// <summary>Parses the settings of a topic, without those that only a newer version knows.</summary>
    public static TopicConfig KnownPartOf(IEnumerable<KeyValuePair<string, string>> settings) =>
        TopicConfig.Parse(settings.Where(s => TopicSettings.Find(s.Key) is not null));

    private static void RemoveComputed(JsonTypeInfo type)
    {
        for (int i = type.Properties.Count - 1; i >= 0; i--)
        {
            if (type.Properties[i].Set is null)
            {
                type.Properties.RemoveAt(i);
            }
        }
    }

    // A starting node reads all leases. Most of their fields have the value that a missing field gets too.
    private static void ShortenLeases(JsonTypeInfo type)
    {
        foreach (JsonPropertyInfo property in type.Type == typeof(Lease) ? type.Properties : [])
        {
            property.ShouldSerialize = static (_, value) => value
                is not (null or 0L or false or WriteGate.Open or IReadOnlyList<OpenTransaction> { Count: 0 });
        }
    }

    private sealed class TopicIdConverter : JsonConverter<TopicId>
    {
        public override TopicId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetGuid());

        public override void Write(Utf8JsonWriter writer, TopicId value, JsonSerializerOptions options) => writer.WriteStringValue(value.Value);

        public override TopicId ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Guid.TryParse(reader.GetString(), out Guid id) ? new(id) : throw new JsonException("It is no topic id.");

        public override void WriteAsPropertyName(Utf8JsonWriter writer, TopicId value, JsonSerializerOptions options) =>
            writer.WritePropertyName(value.Value.ToString("D"));
    }

    private sealed class PartitionConverter : JsonConverter<TopicPartition>
    {
        public override TopicPartition Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.GetString() is { Length: > 37 } text && Guid.TryParseExact(text.AsSpan(0, 36), "D", out Guid topic)
            && int.TryParse(text.AsSpan(37), CultureInfo.InvariantCulture, out int partition)
                ? new(new TopicId(topic), partition)
                : throw new JsonException("A partition needs a topic id and a number.");

        public override void Write(Utf8JsonWriter writer, TopicPartition value, JsonSerializerOptions options) =>
            writer.WriteStringValue(TextOf(value));

        public override TopicPartition ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            Read(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, TopicPartition value, JsonSerializerOptions options) =>
            writer.WritePropertyName(TextOf(value));

        private static string TextOf(TopicPartition value) => string.Create(CultureInfo.InvariantCulture, $"{value.Topic.Value:D}/{value.Partition}");
    }

    private sealed class ConfigConverter : JsonConverter<TopicConfig>
    {
        public override TopicConfig Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            Dictionary<string, string> settings = JsonSerializer.Deserialize<Dictionary<string, string>>(ref reader, options)!;
            return options.UnmappedMemberHandling == JsonUnmappedMemberHandling.Disallow ? TopicConfig.Parse(settings) : KnownPartOf(settings);
        }

        public override void Write(Utf8JsonWriter writer, TopicConfig value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IReadOnlyDictionary<string, string>>(writer, value.Overrides, options);
    }

    // Records compare their collections by reference. So empty ones become the shared instances, as in the other stores.
    private sealed class ListConverters : JsonConverterFactory
    {
        public override bool CanConvert(Type typeToConvert) =>
            typeToConvert.IsGenericType && typeToConvert.GetGenericTypeDefinition() == typeof(IReadOnlyList<>);

        public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
            (JsonConverter)Activator.CreateInstance(typeof(ListConverter<>).MakeGenericType(typeToConvert.GenericTypeArguments))!;
    }

    private sealed class ListConverter<T> : JsonConverter<IReadOnlyList<T>>
    {
        public override IReadOnlyList<T> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<List<T>>(ref reader, options) is { Count: > 0 } items ? items : Array.Empty<T>();

        public override void Write(Utf8JsonWriter writer, IReadOnlyList<T> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<T>>(writer, value, options);
    }

    private sealed class TextsConverter : JsonConverter<IReadOnlyDictionary<string, string>>
    {
        public override IReadOnlyDictionary<string, string> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<Dictionary<string, string>>(ref reader, options) is { Count: > 0 } texts
                ? texts
                : ImmutableDictionary<string, string>.Empty;

        public override void Write(Utf8JsonWriter writer, IReadOnlyDictionary<string, string> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, new Dictionary<string, string>(value), options);
    }

    private sealed class IdSetConverter : JsonConverter<IReadOnlySet<Guid>>
    {
        public override IReadOnlySet<Guid> Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            JsonSerializer.Deserialize<HashSet<Guid>>(ref reader, options)!;

        public override void Write(Utf8JsonWriter writer, IReadOnlySet<Guid> value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize<IEnumerable<Guid>>(writer, value, options);
    }
}
