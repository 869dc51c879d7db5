using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security;

namespace StreamHouse.FrontEnds.Kafka.Configs;

/// <summary>Changes single settings. If one change of a resource is refused, none of that resource's changes is made.</summary>
internal sealed class IncrementalAlterConfigsHandler(IBroker broker, KafkaOptions options)
    : IKafkaHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
{
    private readonly KafkaGroupConfig _groups = new(broker);

    public async ValueTask<IncrementalAlterConfigsResponse> HandleAsync(IncrementalAlterConfigsRequest request, KafkaCall call) => new()
    {
        Responses = await ConfigResource.ChangeAsync(
            broker, request.Resources, r => (r.ResourceType, r.ResourceName), r => AlterAsync(r, request.ValidateOnly, call), Answer),
    };

    public IncrementalAlterConfigsResponse Refuse(IncrementalAlterConfigsRequest request, KafkaErrorCode error, string message) => new()
    {
        Responses = [.. request.Resources.Select(r => Answer(r.ResourceType, r.ResourceName, new PartFailure(error, message)))],
    };

    private static IncrementalAlterConfigsResponse.Resource Answer(sbyte type, string name, PartFailure failure) =>
        new() { ResourceType = type, ResourceName = name, ErrorCode = failure.Code, ErrorMessage = failure.Message };

    private async Task AlterAsync(IncrementalAlterConfigsRequest.Resource asked, bool validateOnly, KafkaCall call)
    {
        Caller caller = call.Caller;
        ConfigResource.CheckForm(
            asked.ResourceType,
            [.. asked.Configs.Select(c => (c.Name, c.Value is null && OperationOf(c.ConfigOperation) != TopicConfigOperation.Reset))]);
        ConfigResource.Demand(caller, asked.ResourceType, asked.ResourceName, isChange: true);
        TopicConfigChange[] wanted = [.. asked.Configs.Select(c => new TopicConfigChange(c.Name, OperationOf(c.ConfigOperation), c.Value ?? ""))];
        if (asked.ResourceType == ConfigResource.Group)
        {
            await _groups.ChangeAsync(caller, asked.ResourceName, wanted, resetsOthers: false, validateOnly);
            return;
        }
        if (asked.ResourceType == ConfigResource.Broker)
        {
            await ConfigResource.ChangeBrokersAsync(
                new CheckedBroker(broker, caller), broker.Cluster, asked.ResourceName, options.BrokerIdFor(call.Client, broker.Cluster),
                [.. asked.Configs.Select(BrokerChangeOf)], validateOnly);
            return;
        }
        TopicDescription topic = ConfigResource.RequireTopic(
            broker, asked.ResourceType, asked.ResourceName, () => TopicConfig.Default.Apply([.. wanted.Where(KafkaTopicConfig.IsOfEngine)]));
        List<TopicConfigChange> changes = [];
        foreach (TopicConfigChange setting in wanted)
        {
            if (KafkaTopicConfig.ChangeOf(topic, setting.Name, setting.Operation, setting.Value) is { } change)
            {
                changes.Add(change);
            }
        }
        topic.Config.Apply(changes);
        if (!validateOnly && changes.Count > 0)
        {
            await new CheckedBroker(broker, caller).AlterTopicAsync(topic, partitions: null, changes, CancellationToken.None);
        }
    }

    private static KeyValuePair<string, string?> BrokerChangeOf(IncrementalAlterConfigsRequest.Setting setting) =>
        KeyValuePair.Create(setting.Name, OperationOf(setting.ConfigOperation) switch
        {
            TopicConfigOperation.Reset => null,
            TopicConfigOperation.Set => setting.Value,
            _ => throw new BrokerException(BrokerErrorCode.InvalidConfig, $"'{setting.Name}' is not a list, so nothing can be appended or subtracted."),
        });

    private static TopicConfigOperation OperationOf(sbyte operation) => operation switch
    {
        0 => TopicConfigOperation.Set,
        1 => TopicConfigOperation.Reset,
        2 => TopicConfigOperation.Append,
        3 => TopicConfigOperation.Subtract,
        _ => throw new BrokerException(
            BrokerErrorCode.InvalidRequest, $"There is no operation {operation} on settings; 0 sets, 1 resets, 2 appends, 3 subtracts."),
    };
}
