using StreamHouse.Contracts.Topics;

namespace StreamHouse.Contracts;

/// <summary>Keeps a step from affecting more records than its preview has shown.</summary>
public static class AgreedLoss
{
    /// <summary>Returns the topic, unless it has replaced that of the preview.</summary>
    /// <param name="previewedId">Empty if the caller accepts any topic.</param>
    /// <param name="topic">The topic that has the name now.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.OffsetsChanged"/>.</exception>
    public static TopicDescription CheckTopic(string previewedId, TopicDescription topic)
    {
        ArgumentNullException.ThrowIfNull(topic);
        return string.IsNullOrEmpty(previewedId) || (Guid.TryParse(previewedId, out Guid id) && id == topic.Id.Value) ? topic
            : throw new BrokerException(BrokerErrorCode.OffsetsChanged, $"Nothing was changed, because '{topic.Name}' is another topic by now.");
    }

    /// <summary>Refuses the step if the records have become more.</summary>
    /// <param name="previewed">The records of the preview. Null if the caller accepts any number.</param>
    /// <param name="records">The records now.</param>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.OffsetsChanged"/>.</exception>
    public static void Check(long? previewed, long records)
    {
        if (records > previewed)
        {
            throw new BrokerException(
                BrokerErrorCode.OffsetsChanged,
                $"Nothing was changed, because the records have grown from {previewed} to {records} since the preview.");
        }
    }
}
