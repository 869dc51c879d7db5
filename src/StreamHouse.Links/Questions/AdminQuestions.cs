using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links.Connections;

namespace StreamHouse.Links.Questions;

/// <summary>Asks any broker about settings and ACLs.</summary>
internal static class AdminQuestions
{
    private const sbyte TopicResource = 2, Any = 1, Set = 0, Reset = 1;

    /// <summary>See <see cref="IRemoteLog.ReadSettingsAsync"/>.</summary>
    public static async Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(
        this SourceConnection connection, IReadOnlyList<string> topics, CancellationToken ct)
    {
        if (connection.Versions.Find(ApiKey.DescribeConfigs) is null)
        {
            return new RemoteSettings[topics.Count];
        }
        DescribeConfigsRequest request = new()
        {
            Resources = [.. topics.Select(static t => new DescribeConfigsRequest.Resource { ResourceType = TopicResource, ResourceName = t })],
        };
        DescribeConfigsResponse response = await connection.CallAsync<DescribeConfigsRequest, DescribeConfigsResponse>(request, ct);

        // Kafka puts the topics that it refuses last.
        ILookup<string, DescribeConfigsResponse.Result> results = response.Results.ToLookup(static result => result.ResourceName);
        bool isComplete = response.Results.Length == topics.Count && topics.All(results.Contains);
        return isComplete ? [.. topics.Select(topic => SettingsOf(connection, results[topic].First()))] : throw OtherTopic(connection);
    }

    /// <summary>See <see cref="IRemoteLog.ChangeSettingAsync"/>.</summary>
    public static async Task ChangeSettingAsync(this SourceConnection connection, string topic, string name, string? value, CancellationToken ct)
    {
        IncrementalAlterConfigsRequest.Setting change = new() { Name = name, ConfigOperation = value is null ? Reset : Set, Value = value };
        IncrementalAlterConfigsResponse response = await connection.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = TopicResource, ResourceName = topic, Configs = [change] }] }, ct);
        IncrementalAlterConfigsResponse.Resource result =
            response.Responses is [var only] && only.ResourceName == topic ? only : throw OtherTopic(connection);
        if (result.ErrorCode != KafkaErrorCode.None)
        {
            throw connection.Refusal(result.ErrorCode, result.ErrorMessage);
        }
    }

    /// <summary>See <see cref="IRemoteLog.ReadAclsAsync"/>.</summary>
    public static async Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(this SourceConnection connection, CancellationToken ct)
    {
        if (connection.Versions.Find(ApiKey.DescribeAcls) is null)
        {
            return null;
        }
        DescribeAclsRequest all = new()
        {
            ResourceTypeFilter = Any,
            ResourceNameFilter = null,
            PatternTypeFilter = Any,
            PrincipalFilter = null,
            HostFilter = null,
            Operation = Any,
            PermissionType = Any,
        };
        DescribeAclsResponse response = await connection.CallAsync<DescribeAclsRequest, DescribeAclsResponse>(all, ct);
        return response.ErrorCode switch
        {
            KafkaErrorCode.SecurityDisabled => null,
            KafkaErrorCode.None => [.. response.Resources.SelectMany(static r => r.Acls.Select(
                a => new SourceAcl(r.ResourceType, r.ResourceName, r.PatternType, a.Principal, a.Host, a.Operation, a.PermissionType)))],
            _ => throw connection.Refusal(response.ErrorCode, response.ErrorMessage),
        };
    }

    private static RemoteSettings SettingsOf(SourceConnection connection, DescribeConfigsResponse.Result result) =>
        result.ErrorCode != KafkaErrorCode.None
            ? new RemoteSettings(null, connection.Refusal(result.ErrorCode, result.ErrorMessage).Message)
            : new RemoteSettings(result.Configs.Where(static s => s.Value is not null).DistinctBy(static s => s.Name)
                .ToDictionary(static s => s.Name, static s => s.Value!));

    private static LinkException OtherTopic(SourceConnection connection) => connection.Channel.Nonsense("It is about another topic.");
}
