using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Connections;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// Ends the connections of clients that know too few partitions of a split topic. The protocol has no other way to make them read the metadata again.
/// Requests in progress still get their responses.
/// </summary>
internal sealed class SplitNotices(ITopicCatalog topics, TimeProvider clock)
{
    private static readonly TimeSpan NoticeTime = TimeSpan.FromMinutes(1);

    // Each split topic, and since when it has its present partitions.
    private Dictionary<TopicId, (TopicDescription Topic, long Since)> _split = [];
    private long _version = -1;

    /// <summary>One caller calls it periodically.</summary>
    public void Sweep(ConnectionTable table, long now)
    {
        if (topics.Version is var version && version != _version)
        {
            _version = version;
            _split = topics.List().Where(t => t.Splits is not null).ToDictionary(
                t => t.Id, t => _split.TryGetValue(t.Id, out var known) && known.Topic.Partitions == t.Partitions ? known : (t, now));
        }
        if (_split.Count == 0)
        {
            return;
        }
        List<TopicDescription> recent = [.. _split.Values.Where(s => clock.GetElapsedTime(s.Since, now) < NoticeTime).Select(s => s.Topic)];
        bool hasNews = _split.Values.Any(s => s.Since == now);
        foreach (KafkaConnection connection in table.Connections.Where(c => c.Client.Topics.AreOutdated(recent, hasNews)))
        {
            connection.End();
        }
    }
}
