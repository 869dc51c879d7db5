using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Hosting.Peers;

/// <summary>Encodes the calls of witnesses, groups, queues and splits as JSON, which servers of neighbouring versions can read.</summary>
internal static class PeerJson
{
    private static readonly JsonSerializerOptions Options = new() { Converters = { new ConfigConverter() } };

    public static ByteString Encode(object? value) => UnsafeByteOperations.UnsafeWrap(JsonSerializer.SerializeToUtf8Bytes(value, Options));

    /// <exception cref="MalformedMessageException">The bytes are not such a message.</exception>
    public static T Decode<T>(ByteString json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json.Span, Options) ?? throw new JsonException("It is null.");
        }
        catch (Exception e) when (e is JsonException or BrokerException)
        {
            throw new MalformedMessageException($"The message is not a valid {typeof(T).Name}: {e.Message}", e);
        }
    }

    private sealed class ConfigConverter : JsonConverter<TopicConfig>
    {
        // Leaves out the settings of newer versions, as a read of the metadata does.
        public override TopicConfig Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => TopicConfig.Parse(
            JsonSerializer.Deserialize<Dictionary<string, string>>(ref reader, options)!.Where(s => TopicSettings.Find(s.Key) is not null));

        public override void Write(Utf8JsonWriter writer, TopicConfig value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value.Overrides, options);
    }
}
