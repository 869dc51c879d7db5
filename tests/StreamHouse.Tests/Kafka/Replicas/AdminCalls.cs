using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>The requests of admin clients, in the versions that Kafka's tools send.</summary>
internal static class AdminCalls
{
    public const sbyte OfTopic = 2;
    public const sbyte OfBroker = 4;

    /// <summary>Writes lists of brokers as <c>1,2 2,3</c>.</summary>
    public static string Text(params IEnumerable<int[]> lists) => string.Join(' ', lists.Select(list => string.Join(',', list)));

    /// <summary>The reverse of <see cref="Text"/>.</summary>
    public static int[][] Lists(string text) =>
        [.. text.Split(' ').Select(list => list.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(id => int.Parse(id, null)).ToArray())];

    public static CreateTopicsRequest.Topic Define(this ThreeBrokers brokers, string? lists, params string[] settings) => new()
    {
        Name = brokers.NewName(),
        NumPartitions = lists is null ? 1 : -1,
        ReplicationFactor = -1,
        Assignments = lists is null ? []
            : [.. Lists(lists).Select((ids, i) => new CreateTopicsRequest.Assignment { PartitionIndex = i, BrokerIds = ids })],
        Configs = [.. settings.Select(s => s.Split('=')).Select(s => new CreateTopicsRequest.Setting { Name = s[0], Value = s[1] })],
    };

    public static CreateTopicsRequest.Topic Define(this ThreeBrokers brokers, short factor, params string[] settings)
    {
        CreateTopicsRequest.Topic topic = brokers.Define(lists: null, settings);
        topic.ReplicationFactor = factor;
        return topic;
    }

    public static async Task<CreateTopicsResponse.Topic> TryCreateAsync(
        this ThreeBrokers brokers, CreateTopicsRequest.Topic topic, bool dryRun = false) =>
        (await brokers.CallAsync<CreateTopicsRequest, CreateTopicsResponse>(new() { Topics = [topic], ValidateOnly = dryRun }, 7)).Topics.Single();

    /// <summary>Creates a topic, and waits until the first replicas lead and all running ones are in sync.</summary>
    public static async Task<TestPartition> CreateAsync(this ThreeBrokers brokers, string lists, params string[] settings)
    {
        CreateTopicsResponse.Topic created = await brokers.TryCreateAsync(brokers.Define(lists, settings));
        created.ErrorCode.ShouldBe(KafkaErrorCode.None, created.ErrorMessage);
        TestPartition first = new(brokers, created.Name, created.TopicId);
        foreach ((int index, int[] list) in Lists(lists).Index())
        {
            await (first with { Index = index }).AwaitAsync(p => p.LeaderId == list[0] && p.IsrNodes.SequenceEqual(list.Intersect(brokers.Running)));
        }
        return first;
    }

    public static Task<MetadataResponse> MetadataAsync(this ThreeBrokers brokers, string? topic, short version = 12, int at = 1) =>
        brokers.CallAsync<MetadataRequest, MetadataResponse>(
            new() { Topics = topic is null ? null : [new() { Name = topic }], AllowAutoTopicCreation = version < 4 }, version, at);

    public static Task<DescribeClusterResponse> DescribeClusterAsync(this ThreeBrokers brokers, bool withFenced = false, int at = 1) =>
        brokers.CallAsync<DescribeClusterRequest, DescribeClusterResponse>(new() { IncludeFencedBrokers = withFenced }, 2, at);

    public static Task<DescribeQuorumResponse> DescribeQuorumAsync(
        this ThreeBrokers brokers, int at, string topic = "__cluster_metadata", int index = 0) =>
        brokers.CallAsync<DescribeQuorumRequest, DescribeQuorumResponse>(
            new() { Topics = [new() { TopicName = topic, Partitions = [new() { PartitionIndex = index }] }] }, 2, at);

    /// <summary>Sets each <c>name=value</c>, and removes each bare name. A broker's settings go to that broker.</summary>
    public static async Task<KafkaErrorCode> ConfigureAsync(
        this ThreeBrokers brokers, sbyte type, string name, string[] changes, string user = "admin")
    {
        IEnumerable<string[]> pairs = changes.Select(c => c.Split('='));
        IncrementalAlterConfigsRequest.Setting[] settings = [.. pairs.Select(c => new IncrementalAlterConfigsRequest.Setting
        {
            Name = c[0], ConfigOperation = (sbyte)(c.Length == 1 ? 1 : 0), Value = c.ElementAtOrDefault(1),
        })];
        IncrementalAlterConfigsResponse response = await brokers.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = type, ResourceName = name, Configs = settings }] }, 1, ServerOf(type, name), user);
        return response.Responses.Single().ErrorCode;
    }

    public static async Task<Dictionary<string, DescribeConfigsResponse.Setting>> SettingsAsync(this ThreeBrokers brokers, sbyte type, string name)
    {
        DescribeConfigsResponse response = await brokers.CallAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            new() { Resources = [new() { ResourceType = type, ResourceName = name }] }, 4, ServerOf(type, name));
        return response.Results.Single().Configs.ToDictionary(s => s.Name);
    }

    private static int ServerOf(sbyte type, string name) => type == OfBroker ? int.Parse(name, null) : 1;
}
