using System.Collections.Immutable;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Elasticity;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Services.Inspection;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;
using StreamHouse.Services.Settings;
using TopicBrowser = StreamHouse.Services.Inspection.TopicBrowser;

namespace StreamHouse.FrontEnds.Http.Topics;

/// <summary>Endpoints that create, list, describe, alter and delete topics.</summary>
internal static class TopicEndpoints
{
    public static void MapTopics(this RouteGroupBuilder api)
    {
        api.MapGet("/topics", ListAsync).NeedsLogin()
            .WithSummary("Lists the topics whose names contain 'search', ordered by name, size, partitions or traffic.").Produces<TopicList>();
        api.MapPost("/topics", CreateAsync).NeedsLogin()
            .WithSummary("Creates a topic. It is ready for use when the response arrives.")
            .Accepts<CreateTopic>("application/json").Produces<TopicDetails>(StatusCodes.Status201Created);
        api.MapGet("/topics/{topic}", GetAsync).Needs(RightTo.DescribeTopic)
            .WithSummary("Describes a topic, its settings and its partitions.").Produces<TopicDetails>();
        api.MapGet("/topics/{topic}/partitions", ListPartitionsAsync).Needs(RightTo.DescribeTopic)
            .WithSummary("Lists a page of a topic's partitions, with their leaders and offsets.").Produces<PartitionList>();
        api.MapGet("/topics/{topic}/settings", ListSettings).Needs(RightTo.DescribeTopicSettings)
            .WithSummary("Lists a topic's settings, with their defaults and what they do.").Produces<TopicSettingList>();
        api.MapGet("/topics/{topic}/objects", MapObjectsAsync).Needs(RightTo.ListObjects)
            .WithSummary("Shows which objects hold which offsets, for a page of a topic's partitions.").Produces<ObjectMapInfo>();
        api.MapPatch("/topics/{topic}", AlterAsync).NeedsLogin()
            .WithSummary("Changes a topic's settings, or adds partitions.")
            .Accepts<AlterTopic>("application/json").Produces<TopicDetails>();
        api.MapDelete("/topics/{topic}", DeleteAsync).Needs(RightTo.DeleteTopic)
            .WithSummary("Deletes a topic and its data.").Produces(StatusCodes.Status204NoContent);
    }

    private static async Task<IResult> ListAsync(string? search, string? order, int? skip, int? limit, HttpContext context, TopicBrowser browser)
    {
        TopicOrder chosen = order switch
        {
            null or "name" => TopicOrder.Name,
            "size" => TopicOrder.Size,
            "partitions" => TopicOrder.Partitions,
            "traffic" => TopicOrder.Traffic,
            _ => throw Arguments.Invalid($"'order' is '{order}'. It must be name, size, partitions or traffic."),
        };
        FoundTopics found = await browser.SearchAsync(context.Caller(), new(search ?? "", chosen), Page.OrAll(skip, limit), context.RequestAborted);
        return ApiJson.Answer(new TopicList([.. found.Topics.Select(Summarize)], found.Total));
    }

    private static async Task<IResult> ListPartitionsAsync(
        string topic, int? skip, int? limit, IBroker broker, TopicBrowser browser, CancellationToken ct)
    {
        TopicDescription found = broker.RequireTopic(topic);
        IReadOnlyList<PartitionRow> rows = await browser.ListPartitionsAsync(found, Page.Of(skip, limit), ct);
        return ApiJson.Answer(new PartitionList(Summarize(new(found, await browser.MeasureAsync(found, ct))), rows));
    }

    private static IResult ListSettings(string topic, IBroker broker) =>
        ApiJson.Answer(new TopicSettingList(TopicBrowser.ListSettings(broker.RequireTopic(topic))));

    private static async Task<IResult> MapObjectsAsync(
        string topic, int? skip, int? limit, long? from, int? slices, IBroker broker, TopicBrowser browser, CancellationToken ct) => ApiJson.Answer(
        await browser.MapObjectsAsync(broker.RequireTopic(topic), Page.Of(skip, limit, TopicBrowser.MappedPartitionsMax), from ?? 0, slices, ct));

    private static async Task<IResult> CreateAsync(HttpContext context, IBroker broker)
    {
        CreateTopic body = await JsonBody.ReadAsync<CreateTopic>(context);
        TopicName.ThrowIfInvalid(body.Name);
        TopicConfig config = TopicConfig.Parse((body.Config ?? ImmutableDictionary<string, JsonElement>.Empty)
            .Select(setting => KeyValuePair.Create(setting.Key, SettingText(setting.Key, setting.Value))));
        await broker.ReadTopicsAsync();
        (TopicDescription topic, int? factor) = await context.Changes().CreateTopicWithFactorAsync(
            body.Name, body.Partitions, ParseDurability(body.Durability), config, body.ReplicationFactor, dryRun: false, context.RequestAborted);
        context.Response.Headers.Location = $"/v1/topics/{topic.Name}";
        TopicDetails details = await DescribeAsync(broker, topic, context) with { ReplicationFactor = factor };
        return ApiJson.Answer(details, StatusCodes.Status201Created);
    }

    private static async Task<IResult> GetAsync(string topic, HttpContext context, IBroker broker) =>
        ApiJson.Answer(await DescribeAsync(broker, broker.RequireTopic(topic), context));

    private static async Task<IResult> AlterAsync(string topic, HttpContext context, IBroker broker)
    {
        AlterTopic body = await JsonBody.ReadAsync<AlterTopic>(context);
        TopicConfigChange[] changes = [.. (body.Config ?? ImmutableDictionary<string, JsonElement>.Empty).Select(static c =>
            c.Value.ValueKind == JsonValueKind.Null
                ? new TopicConfigChange(c.Key, TopicConfigOperation.Reset)
                : new TopicConfigChange(c.Key, TopicConfigOperation.Set, SettingText(c.Key, c.Value)))];
        context.Caller().Demand(RightTo.AlterTopic(addsPartitions: body.Partitions is not null, changesSettings: changes.Length > 0), topic);
        TopicDescription altered = await context.Changes().AlterTopicAsync(
            broker.RequireTopic(topic), body.Partitions, changes, context.RequestAborted);
        return ApiJson.Answer(await DescribeAsync(broker, altered, context));
    }

    private static async Task<IResult> DeleteAsync(string topic, HttpContext context, IBroker broker)
    {
        await context.Changes().DeleteTopicAsync(broker.RequireTopic(topic), context.RequestAborted);
        return Results.NoContent();
    }

    private static TopicSummary Summarize(SizedTopic sized) => new(
        sized.Topic.Name, sized.Topic.Id.Value, sized.Topic.Partitions, DurabilityText(sized.Topic.Durability), sized.Topic.CreatedAt, sized.Bytes)
    {
        State = SplitProgress.StateOf(sized.Topic),
        Split = SplitProgress.Of(sized.Topic),
    };

    private static async Task<TopicDetails> DescribeAsync(IBroker broker, TopicDescription topic, HttpContext context)
    {
        IReadOnlyList<PartitionStatus> partitions = await broker.Partitions.ReadAsync(topic.Id, context.RequestAborted, needsOffsets: false);
        bool showsSettings = context.Caller().May(Right.DescribeTopicSettings, topic.Name);
        TopicConfig config = showsSettings ? topic.Config : TopicConfig.Default;
        return new TopicDetails(
            topic.Name, topic.Id.Value, topic.Partitions, DurabilityText(topic.Durability), topic.CreatedAt,
            config.Effective().Where(_ => showsSettings).ToImmutableSortedDictionary(StringComparer.Ordinal), config.Overrides,
            TopicSettings.UnusedIn(topic with { Config = config }),
            [
                .. partitions.Select(p => new PartitionState(
                    p.Partition.Partition, p.LeaderEpoch, p.LogStartOffset, p.TieredEndOffset, p.HighWatermark, p.LogEndOffset, p.TailBytes, p.Online,
                    broker.FindLeader(p.Partition, BoundListener.Http))),
            ],
            broker.FactorOf(topic))
        {
            State = SplitProgress.StateOf(topic),
            Split = SplitProgress.Of(topic),
        };
    }

    private static string DurabilityText(Durability durability) => durability switch
    {
        Durability.Local => "local",
        Durability.Quorum => "quorum",
        Durability.Object => "object",
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "Not a durability."),
    };

    public static Durability? ParseDurability(string? text) => text switch
    {
        null => null,
        "local" => Durability.Local,
        "quorum" => Durability.Quorum,
        "object" => Durability.Object,
        _ => throw Arguments.Invalid($"'durability' is '{text}'. It must be 'local', 'quorum' or 'object'."),
    };

    /// <summary>Reads the value of a setting from a body.</summary>
    public static string SettingText(string name, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.String => TopicValues.ToStored(name, TextOf(name, value)),
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        _ => throw new BrokerException(BrokerErrorCode.InvalidConfig, $"Setting '{name}' must be a string, a number or a boolean."),
    };

    private static string TextOf(string name, JsonElement value)
    {
        try
        {
            return value.GetString()!;
        }
        catch (InvalidOperationException e)
        {
            throw new BrokerException(BrokerErrorCode.InvalidConfig, $"Setting '{name}' has an escape that is half a character.", e);
        }
    }
}
