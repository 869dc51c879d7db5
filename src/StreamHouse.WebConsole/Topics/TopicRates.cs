using StreamHouse.Client;

namespace StreamHouse.WebConsole.Topics;

/// <summary>The traffic of some topics.</summary>
internal sealed class TopicRates(Dictionary<string, TrafficInfo> busy)
{
    public static TopicRates None { get; } = new([]);

    // An empty list would ask for all topics.
    public static async Task<TopicRates> ReadAsync(StreamHouseClient client, IReadOnlyList<string> topics, CancellationToken ct) =>
        topics.Count == 0 ? None
            : new((await client.Insight.GetTopicRatesAsync(topics, topics.Count, ct)).ToDictionary(r => r.Topic, r => r.PerSecond));

    /// <summary>The server leaves out the topics without traffic.</summary>
    public TrafficInfo Of(string topic) => busy.GetValueOrDefault(topic);
}
