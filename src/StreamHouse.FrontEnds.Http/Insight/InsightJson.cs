using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Services.Insight;

namespace StreamHouse.FrontEnds.Http.Insight;

/// <summary>Response of <c>GET /v1/cluster/timeline</c>. The newest event is the first.</summary>
internal sealed record ClusterTimeline(DateTime Since, IReadOnlyList<ClusterChange> Events);

/// <summary>A change of a server, or partitions that have changed their leader together.</summary>
internal sealed record ClusterChange(
    DateTime Time, TimelineKind Kind, string Agent, string? From, int Partitions, IReadOnlyList<Client.TopicPartition> Examples);

/// <summary>JSON serialization of the reports of <see cref="FleetInsight"/>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(ClusterTimeline))]
[JsonSerializable(typeof(FleetHealth))]
[JsonSerializable(typeof(LatencyReport))]
[JsonSerializable(typeof(Overview))]
[JsonSerializable(typeof(TopicRates))]
internal sealed partial class InsightJson : JsonSerializerContext
{
    private static InsightJson? _readable;

    /// <summary>The serialization with names for enums, and with quotes and letters unescaped.</summary>
    public static InsightJson Readable => _readable ??=
        new(WithNames(new JsonSerializerOptions(Default.Options) { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }));

    /// <summary>Makes options write the enums of the reports by name.</summary>
    public static JsonSerializerOptions WithNames(JsonSerializerOptions options)
    {
        options.Converters.Add(new JsonStringEnumConverter<AckDurability>(JsonNamingPolicy.CamelCase));
        options.Converters.Add(new JsonStringEnumConverter<AgentState>(JsonNamingPolicy.CamelCase));
        options.Converters.Add(new JsonStringEnumConverter<HealthState>(JsonNamingPolicy.CamelCase));
        options.Converters.Add(new JsonStringEnumConverter<TimelineKind>(JsonNamingPolicy.CamelCase));
        return options;
    }
}
