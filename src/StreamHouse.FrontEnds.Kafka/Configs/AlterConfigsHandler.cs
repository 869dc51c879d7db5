using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>Replaces all settings of resources. Settings that are not named are reset to their defaults.</summary>
internal sealed class AlterConfigsHandler(IBroker broker, KafkaOptions options) : IKafkaHandler<AlterConfigsRequest, AlterConfigsResponse>
{
    private readonly KafkaGroupConfig _groups = new(broker);

    public async ValueTask<AlterConfigsResponse> HandleAsync(AlterConfigsRequest request, KafkaCall call) => new()
    {
        Responses = await ConfigResource.ChangeAsync(
            broker, request.Resources, r => (r.ResourceType, r.ResourceName), r => AlterAsync(r, request.ValidateOnly, call), Answer),
    };

    public AlterConfigsResponse Refuse(AlterConfigsRequest request, KafkaErrorCode error, string message) => new()
    {
        Responses = [.. request.Resources.Select(r => Answer(r.ResourceType, r.ResourceName, new PartFailure(error, message)))],
    };

    private static AlterConfigsResponse.Resource Answer(sbyte type, string name, PartFailure failure) =>
        new() { ResourceType = type, ResourceName = name, ErrorCode = failure.Code, ErrorMessage = failure.Message };

    private async Task AlterAsync(AlterConfigsRequest.Resource asked, bool validateOnly, KafkaCall call)
    {
        Caller caller = call.Caller;
        ConfigResource.CheckForm(asked.ResourceType, [.. asked.Configs.Select(c => (c.Name, c.Value is null))]);
        ConfigResource.Demand(caller, asked.ResourceType, asked.ResourceName, isChange: true);
        if (asked.ResourceType == ConfigResource.Group)
        {
            TopicConfigChange[] values = [.. asked.Configs.Select(c => new TopicConfigChange(c.Name, TopicConfigOperation.Set, c.Value!))];
            await _groups.ChangeAsync(caller, asked.ResourceName, values, resetsOthers: true, validateOnly);
            return;
        }
        CheckedBroker changes = new(broker, caller);
        if (asked.ResourceType == ConfigResource.Broker)
        {
            // Settings that the request does not name are removed.
            HashSet<string> named = [.. asked.Configs.Select(c => c.Name)];
            IEnumerable<string> present = broker.Cluster.Settings.Values.Keys.Concat(MoveThrottles.Names);
            await ConfigResource.ChangeBrokersAsync(
                changes, broker.Cluster, asked.ResourceName, options.BrokerIdFor(call.Client, broker.Cluster),
                [
                    .. present.Where(name => !named.Contains(name)).Select(name => KeyValuePair.Create(name, (string?)null)),
                    .. asked.Configs.Select(c => KeyValuePair.Create(c.Name, c.Value)),
                ],
                validateOnly);
            return;
        }
        KeyValuePair<string, string?>[] settings = [.. asked.Configs.Select(c => KeyValuePair.Create(c.Name, c.Value))];
        TopicDescription topic =
            ConfigResource.RequireTopic(broker, asked.ResourceType, asked.ResourceName, () => KafkaTopicConfig.ForNewTopic(settings));
        TopicConfig config = KafkaTopicConfig.Replacing(topic, settings);
        if (!validateOnly)
        {
            await changes.SetConfigAsync(topic, config, CancellationToken.None);
        }
    }
}
