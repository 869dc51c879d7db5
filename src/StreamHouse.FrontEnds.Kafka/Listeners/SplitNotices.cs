using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Connections;

namespace StreamHouse.FrontEnds.Kafka.Listeners;

/// <summary>
/// Ends the idle connections of clients that know too few partitions of a split topic, so that they read the metadata before their next record.
/// Requests in progress still get their responses.
/// </summary>
internal sealed class SplitNotices(ITopicCatalog topics, TimeProvider clock)
{
    private static readonly TimeSpan NoticeTime = TimeSpan.FromMinutes(1);

    // librdkafka 2.0 keeps its metadata after it has lost its only connection. So older versions stay until their next batch gets a refusal.
    private static readonly Version RefreshingLibrdkafka = new(2, 10);

    // Each split topic, and since when it has its present partitions.
    private Dictionary<TopicId, (TopicDescription Topic, long Since)> _split = [];
    private long _version = -1;
    private long _sweptAt;

    /// <summary>One caller calls it periodically.</summary>
    public void Sweep(ConnectionTable table, long now)
    {
        long version = topics.Version;
        if (version != _version)
        {
            _version = version;
            _split = topics.List().Where(t => t.Splits is not null).ToDictionary(
                t => t.Id, t => _split.TryGetValue(t.Id, out var known) && known.Topic.Partitions == t.Partitions ? known : (t, now));
        }
        if (_split.Count == 0)
        {
            return;
        }

        // A busy producer gets a refusal first, which is surer. So a split counts only from the next sweep on.
        List<TopicDescription> recent =
            [.. _split.Values.Where(s => s.Since != now && clock.GetElapsedTime(s.Since, now) < NoticeTime).Select(s => s.Topic)];
        bool hasNews = _split.Values.Any(s => s.Since == _sweptAt);
        _sweptAt = now;
        foreach (KafkaConnection connection in table.Connections)
        {
            KafkaClient client = connection.Client;
            if (client.IsFranzGo)
            {
                // A lost connection tells it nothing. Its next batch gets a refusal on this one.
                continue;
            }
            bool keepsMetadata = client.Software?.Librdkafka is { } release && release < RefreshingLibrdkafka;
            if ((client.Topics.IsOutdated && !keepsMetadata) || client.Topics.LackAny(recent, hasNews))
            {
                connection.End();
            }
        }
    }
}
