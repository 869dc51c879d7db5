using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>Returns the settings of topics, of groups and of this broker, including defaults.</summary>
internal sealed class DescribeConfigsHandler(IBroker broker, KafkaOptions options, ISchemaAnswers? schemas)
    : IKafkaHandler<DescribeConfigsRequest, DescribeConfigsResponse>
{
    // Every name has the settings of a group, so a small request could otherwise demand an unbounded response.
    private const int GroupsMax = 10_000;

    // Kafka answers each mention of a resource. For the same reason, further repetitions are left out here.
    private const int RepetitionsMax = 100;

    private const string FactMeaning = "The server tells this to the links of other clusters. It is not a setting.";

    private readonly KafkaGroupConfig _groups = new(broker);

    public async ValueTask<DescribeConfigsResponse> HandleAsync(DescribeConfigsRequest request, KafkaCall call)
    {
        // As in Kafka, an unknown type fails the whole request.
        if (Array.Find(request.Resources, r => !ConfigResource.IsType(r.ResourceType)) is { } unknown)
        {
            return Refuse(request, KafkaErrorCode.InvalidRequest, ConfigResource.HasNoSettings(unknown.ResourceType));
        }
        if (request.Resources.Count(r => r.ResourceType == ConfigResource.Group) > GroupsMax)
        {
            return Refuse(request, KafkaErrorCode.InvalidRequest, $"A request can name {GroupsMax} groups.");
        }
        if (request.Resources is [{ ResourceType: ConfigResource.Topic } only] && AnswersSchemas(call)
            && only.ResourceName.StartsWith(ISchemaAnswers.Prefix, StringComparison.Ordinal))
        {
            return new DescribeConfigsResponse { Results = [await AnswerSchemasAsync(only.ResourceName, request, call)] };
        }
        await ConfigResource.LearnAsync(broker, request.Resources.Select(r => (r.ResourceType, r.ResourceName)));
        bool isGroupOfLink = call.ClientId == LinkFacts.ClientId && request.Resources is [{ ResourceType: ConfigResource.Group }];
        if (isGroupOfLink)
        {
            // Another server may just have changed them, and a promotion reads them for the last time.
            await broker.Cluster.ReadAsync(isFresh: true);
        }
        else if (call.ClientId == LinkFacts.ClientId)
        {
            // Another server may have just stored masks, and a new mirror must not show its first records without them.
            await call.Caller.Access.Rules.PollAsync(call.Client.Closed);
        }
        List<DescribeConfigsResponse.Result> results = [];
        HashSet<(sbyte, string)> described = [];
        int repeated = 0;
        foreach (DescribeConfigsRequest.Resource asked in request.Resources)
        {
            if (described.Add((asked.ResourceType, asked.ResourceName)) || ++repeated <= RepetitionsMax)
            {
                DescribeConfigsResponse.Result result = new() { ResourceType = asked.ResourceType, ResourceName = asked.ResourceName };
                (result.ErrorCode, result.ErrorMessage) =
                    PartFailure.Of(() => result.Configs = [.. Wanted(asked, call).Select(s => Of(s, request))]);
                if (result.ErrorCode == KafkaErrorCode.None && asked.ResourceType == ConfigResource.Topic)
                {
                    (result.ErrorCode, result.ErrorMessage) = await PartFailure.OfAsync(() => AddFactsAsync(result, asked, request, call));
                }
                else if (result.ErrorCode == KafkaErrorCode.None && isGroupOfLink && call.Version >= 4)
                {
                    (result.ErrorCode, result.ErrorMessage) = await PartFailure.OfAsync(() => AddDeadAsync(result, request, call));
                }
                results.Add(result);
            }
        }
        return new DescribeConfigsResponse { Results = [.. results] };
    }

    public DescribeConfigsResponse Refuse(DescribeConfigsRequest request, KafkaErrorCode error, string message) => new()
    {
        Results = [.. request.Resources.Select(r => new DescribeConfigsResponse.Result
        {
            ResourceType = r.ResourceType, ResourceName = r.ResourceName, ErrorCode = error, ErrorMessage = message,
        })],
    };

    private bool AnswersSchemas(KafkaCall call) => schemas is not null && call is { ClientId: LinkFacts.ClientId, Version: >= 4 };

    private async Task<DescribeConfigsResponse.Result> AnswerSchemasAsync(string name, DescribeConfigsRequest request, KafkaCall call)
    {
        DescribeConfigsResponse.Result result = new() { ResourceType = ConfigResource.Topic, ResourceName = name };
        (result.ErrorCode, result.ErrorMessage) = await PartFailure.OfAsync(AnswerAsync);
        return result;

        async Task AnswerAsync() => result.Configs =
            [SchemaFact(await schemas!.AnswerAsync(call.Caller, name[ISchemaAnswers.Prefix.Length..], call.Client.Closed), request)];
    }

    private static DescribeConfigsResponse.Setting SchemaFact(string value, DescribeConfigsRequest request) =>
        Of(new SettingInfo(ISchemaAnswers.Fact, value, SettingType.String, SettingSource.Default, ReadOnly: true, FactMeaning, []), request);

    // Tools copy the settings that a topic overrides. So the facts are read-only, and look like defaults.
    private async Task AddFactsAsync(
        DescribeConfigsResponse.Result result, DescribeConfigsRequest.Resource asked, DescribeConfigsRequest request, KafkaCall call)
    {
        if (broker.Mirrors is not { } mirrors || broker.Topics.Find(asked.ResourceName) is not { } topic)
        {
            return;
        }

        // Java's client refuses a longer string in every version.
        int charsMax = call is { ClientId: LinkFacts.ClientId, Version: >= 4 } ? int.MaxValue : short.MaxValue;
        bool isForLink = call.ClientId == LinkFacts.ClientId;
        Dictionary<string, string> facts = new(await mirrors.ReadFactsAsync(topic, isForLink, call.Client.Closed));
        if (isForLink && call.Caller.May(RightTo.DescribeRecordRules, topic.Name))
        {
            facts[LinkFacts.Masks] = MaskFact.Format(call.Caller.Access.Rules.Current, topic);
        }
        result.Configs =
        [
            .. result.Configs,
            .. facts.Where(f => f.Value.Length <= charsMax && (asked.ConfigurationKeys is not { Length: > 0 } keys || keys.Contains(f.Key)))
                .OrderBy(f => f.Key, StringComparer.Ordinal)
                .Select(f => Of(
                    new SettingInfo(f.Key, f.Value, SettingType.String, SettingSource.Default, ReadOnly: true, FactMeaning, []), request)),
        ];
        if (AnswersSchemas(call) && asked.ConfigurationKeys is not { Length: > 0 })
        {
            result.Configs = [.. result.Configs, SchemaFact("true", request)];
        }
    }

    // A link reads only what is set for a group, so the fact looks like that.
    private async Task AddDeadAsync(DescribeConfigsResponse.Result result, DescribeConfigsRequest request, KafkaCall call)
    {
        bool maySeeGroup = call.Caller.May(RightTo.DescribeQueue, result.ResourceName);
        string dead = await broker.Queues.DescribeDeadAsync(
            result.ResourceName, topic => maySeeGroup && call.Caller.May(RightTo.DescribeQueueOfTopic, topic), call.Client.Closed);
        SettingInfo fact = new(LinkFacts.DeadRecords, dead, SettingType.String, SettingSource.Group, ReadOnly: true, FactMeaning, []);
        result.Configs = [.. result.Configs, Of(fact, request)];
    }

    private IEnumerable<SettingInfo> Wanted(DescribeConfigsRequest.Resource asked, KafkaCall call)
    {
        ConfigResource.Demand(call.Caller, asked.ResourceType, asked.ResourceName, isChange: false);
        IEnumerable<SettingInfo> all = asked.ResourceType switch
        {
            ConfigResource.Broker => OfBroker(asked.ResourceName, options.BrokerIdFor(call.Client, broker.Cluster)),
            ConfigResource.Group => _groups.Describe(asked.ResourceName, isForLink: call.ClientId == LinkFacts.ClientId),
            _ => KafkaTopicConfig.Describe(
                ConfigResource.RequireTopic(broker, asked.ResourceType, asked.ResourceName), broker.TopicAdmin.DurabilityDefault),
        };
        // An empty list of keys asks for all settings, like null.
        return asked.ConfigurationKeys is { Length: > 0 } keys ? all.Where(s => keys.Contains(s.Name)) : all;
    }

    private IEnumerable<SettingInfo> OfBroker(string name, int id)
    {
        bool isThisBroker = ConfigResource.IsThisBroker(name, id);
        BrokerSettings settings = new(broker.Server.Limits, options with { NodeId = id }, broker.TopicAdmin.FactorDefault);
        return isThisBroker ? settings.Effective(broker.Cluster.Settings) : settings.OfCluster(broker.Cluster.Settings);
    }

    private static DescribeConfigsResponse.Setting Of(SettingInfo setting, DescribeConfigsRequest request) => new()
    {
        Name = setting.Name,
        Value = setting.Value,
        ReadOnly = setting.ReadOnly,
        ConfigSource = (sbyte)setting.Source,
        ConfigType = (sbyte)setting.Type,
        Documentation = request.IncludeDocumentation ? setting.Documentation : null,
        Synonyms = request.IncludeSynonyms
            ? [.. setting.Synonyms
                .Select(s => new DescribeConfigsResponse.Synonym { Name = s.Name, Value = s.Value, Source = (sbyte)s.Source })] : [],
    };
}
