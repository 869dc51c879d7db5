using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.Kafka.Dispatch;
using StreamHouse.Server.Security;

namespace StreamHouse.Server.Kafka.Configs;

/// <summary>Changes single settings of topics. If one change of a topic is refused, none of that topic's changes is made.</summary>
internal sealed class IncrementalAlterConfigsHandler(IBroker broker, KafkaOptions options)
    : IKafkaHandler<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>
{
    public async ValueTask<IncrementalAlterConfigsResponse> HandleAsync(IncrementalAlterConfigsRequest request, KafkaCall call) => new()
    {
        Responses = await ConfigResource.ChangeAsync(
            broker, request.Resources, r => (r.ResourceType, r.ResourceName), r => AlterAsync(r, request.ValidateOnly, call.Caller), Answer),
    };

    public IncrementalAlterConfigsResponse Refuse(IncrementalAlterConfigsRequest request, KafkaErrorCode error, string message) => new()
    {
        Responses = [.. request.Resources.Select(r => Answer(r.ResourceType, r.ResourceName, new PartFailure(error, message)))],
    };

    private static IncrementalAlterConfigsResponse.Resource Answer(sbyte type, string name, PartFailure failure) =>
        new() { ResourceType = type, ResourceName = name, ErrorCode = failure.Code, ErrorMessage = failure.Message };

    private async Task AlterAsync(IncrementalAlterConfigsRequest.Resource asked, bool validateOnly, Caller caller)
    {
        ConfigResource.Demand(caller, asked.ResourceType, asked.ResourceName, isChange: true);
        if (asked.ResourceType == ConfigResource.Broker)
        {
            await ConfigResource.ChangeBrokersAsync(
                new CheckedBroker(broker, caller), asked.ResourceName, options.NodeId, [.. asked.Configs.Select(BrokerChangeOf)], validateOnly);
            return;
        }
        TopicDescription topic = ConfigResource.RequireTopic(broker, asked.ResourceType, asked.ResourceName);
        if (asked.Configs.GroupBy(c => c.Name).FirstOrDefault(g => g.Skip(1).Any()) is { } repeated)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request changes setting '{repeated.Key}' more than once.");
        }
        List<TopicConfigChange> changes = [];
        foreach (IncrementalAlterConfigsRequest.Setting setting in asked.Configs)
        {
            TopicConfigOperation operation = OperationOf(setting.ConfigOperation);
            if (operation != TopicConfigOperation.Reset)
            {
                ConfigResource.RequireValue(setting.Name, setting.Value);
            }
            if (KafkaTopicConfig.ChangeOf(topic, setting.Name, operation, setting.Value) is { } change)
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
            TopicConfigOperation.Set => setting.Value ?? "",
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
