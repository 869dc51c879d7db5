using System.Globalization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Server.Fleet;
using StreamHouse.Server.Security;
using StreamHouse.Server.Security.Rights;

namespace StreamHouse.Server.Kafka.Configs;

/// <summary>Resolves the resources of config requests: topics and this broker.</summary>
internal static class ConfigResource
{
    /// <summary>The protocol's resource type for topics.</summary>
    public const sbyte Topic = 2;

    /// <summary>The protocol's resource type for brokers.</summary>
    public const sbyte Broker = 4;

    /// <summary>The protocol's resource type for groups.</summary>
    public const sbyte Group = 32;

    /// <summary>Demands the right to see or change the settings of a resource. All other types belong to the cluster.</summary>
    public static void Demand(Caller caller, sbyte type, string name, bool isChange) => caller.Demand(
        type switch
        {
            Topic => isChange ? Right.AlterTopicSettings : Right.DescribeTopicSettings,
            Group => isChange ? Right.AlterGroupSettings : Right.DescribeGroupSettings,
            _ => isChange ? Right.AlterClusterSettings : Right.DescribeClusterSettings,
        },
        type is Topic or Group ? name : Acl.ClusterName);

    /// <summary>
    /// Changes settings of the cluster, if the request names no broker. The settings of a single broker cannot be changed at runtime, so removing one succeeds
    /// without effect.
    /// </summary>
    /// <param name="broker">Makes the changes.</param>
    /// <param name="name">The broker's id, or empty for all brokers.</param>
    /// <param name="nodeId">The id of this broker.</param>
    /// <param name="changes">The changes. Null values remove settings.</param>
    /// <param name="validateOnly">Whether to check the changes only.</param>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidRequest"/>: the request sets something of one broker, or names another one. For all brokers see
    /// <see cref="ClusterSettings.Check"/>.
    /// </exception>
    public static async Task ChangeBrokersAsync(
        CheckedBroker broker, string name, int nodeId, IReadOnlyCollection<KeyValuePair<string, string?>> changes, bool validateOnly)
    {
        if (!IsThisBroker(name, nodeId))
        {
            ClusterSettings.Check(changes);
            if (!validateOnly)
            {
                await broker.ChangeSettingsAsync(changes, CancellationToken.None);
            }
        }
        else if (changes.Any(c => c.Value is not null))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                "The settings of one broker cannot be changed at runtime. Change the server's configuration and restart it. "
                + "'streamhouse --settings' lists all settings. To change a setting of all brokers at once, name no broker.");
        }
    }

    /// <summary>Changes each resource of a request separately. Refuses resources that the request names more than once.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="resources">The request's resources.</param>
    /// <param name="keyOf">Returns a resource's type and name.</param>
    /// <param name="change">Changes a resource.</param>
    /// <param name="answer">Creates the response for a resource.</param>
    public static async Task<TAnswer[]> ChangeAsync<TResource, TAnswer>(
        IBroker broker, IReadOnlyCollection<TResource> resources, Func<TResource, (sbyte Type, string Name)> keyOf, Func<TResource, Task> change,
        Func<sbyte, string, PartFailure, TAnswer> answer)
    {
        await LearnAsync(broker, resources.Select(keyOf));
        List<TAnswer> answers = [];
        foreach (IGrouping<(sbyte Type, string Name), TResource> asked in resources.GroupBy(keyOf))
        {
            PartFailure failure = await PartFailure.OfAsync(() => asked.Count() == 1
                ? change(asked.First())
                : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request names '{asked.Key.Name}' {asked.Count()} times."));
            answers.Add(answer(asked.Key.Type, asked.Key.Name, failure));
        }
        return [.. answers];
    }

    /// <summary>Learns of topics that another server has just created.</summary>
    public static ValueTask LearnAsync(IBroker broker, IEnumerable<(sbyte Type, string Name)> resources) =>
        broker.LearnAsync(resources.Where(r => r.Type == Topic).Select(r => r.Name));

    /// <summary>Finds the topic of a request. Validates the name first, so that the client gets the more precise error.</summary>
    /// <exception cref="BrokerException">
    /// <see cref="BrokerErrorCode.InvalidTopic"/>, <see cref="BrokerErrorCode.UnknownTopic"/>, or <see cref="BrokerErrorCode.InvalidRequest"/> if the
    /// resource is not a topic.
    /// </exception>
    public static TopicDescription RequireTopic(IBroker broker, sbyte type, string name)
    {
        if (type != Topic)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest, $"Resources of type {type} have no settings here. Use {Topic} for a topic or {Broker} for a broker.");
        }
        TopicName.ThrowIfInvalid(name);
        return broker.RequireTopic(name);
    }

    /// <summary>Requires the value of a changed setting. As in Kafka, a missing value is another error than an invalid one.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>: it is null.</exception>
    public static void RequireValue(string setting, string? value)
    {
        if (value is null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request sets '{setting}' to null. To reset a setting, use the operation 1.");
        }
    }

    /// <summary>Whether a name refers to this broker. The empty name refers to the defaults of all brokers.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/> for any other name.</exception>
    public static bool IsThisBroker(string name, int nodeId)
    {
        if (name.Length == 0)
        {
            return false;
        }
        return name == nodeId.ToString(CultureInfo.InvariantCulture)
            ? true : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"There is no broker '{name}'; the only one is {nodeId}.");
    }
}
