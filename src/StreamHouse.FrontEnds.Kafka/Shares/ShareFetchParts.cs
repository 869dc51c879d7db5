using StreamHouse.Contracts.Topics;
using Request = StreamHouse.Kafka.Messages.ShareFetchRequest;

namespace StreamHouse.FrontEnds.Kafka.Shares;

/// <summary>The partitions that a valid ShareFetch names.</summary>
internal readonly record struct ShareFetchParts(NamedPartition[] Named, TopicPartition[] Forgotten, bool Acknowledges)
{
    public const sbyte StrictMode = 1;

    /// <summary>Checks a request in Kafka's order.</summary>
    public static ShareFetchParts Of(Request request)
    {
        bool acknowledges = CountRanges(request, out int partitions) > 0;
        ShareChecks.Require(request.ShareAcquireMode is 0 or StrictMode, "ShareAcquireMode must be 0 or 1.");
        ShareChecks.Require(!acknowledges || request.ShareSessionEpoch != ShareSession.OpenEpoch, "A session cannot open with acknowledgements.");
        ShareChecks.Require(
            request is { IsRenewAck: false } or { MaxWaitMs: 0, MinBytes: 0, MaxBytes: 0, MaxRecords: 0 },
            "With IsRenewAck, the fields MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0.");

        var named = new NamedPartition[partitions];
        int at = 0;
        foreach (Request.Topic topic in request.Topics)
        {
            foreach (Request.Partition partition in topic.Partitions)
            {
                named[at++] = new NamedPartition(new(new(topic.TopicId), partition.PartitionIndex), RangesOf(partition));
            }
        }

        TopicPartition[] forgotten = request.ForgottenTopicsData.Length == 0
            ? []
            : [.. request.ForgottenTopicsData.SelectMany(static t => t.Partitions, static (t, number) => new TopicPartition(new(t.TopicId), number))];
        return new ShareFetchParts(named, forgotten, acknowledges);
    }

    private static AcknowledgedRange[] RangesOf(Request.Partition partition) =>
        Array.ConvertAll(partition.AcknowledgementBatches, static b => new AcknowledgedRange(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes));

    // It also refuses a request that is too large.
    private static int CountRanges(Request request, out int partitions)
    {
        (int ranges, long types, partitions) = (0, 0, 0);
        foreach (Request.Topic topic in request.Topics)
        {
            partitions += topic.Partitions.Length;
            foreach (Request.Partition partition in topic.Partitions)
            {
                for (int i = 0; i < partition.AcknowledgementBatches.Length; i++, ranges++)
                {
                    types += partition.AcknowledgementBatches[i].AcknowledgeTypes.Length;
                }
            }
        }

        ShareChecks.RequireFew(partitions + request.ForgottenTopicsData.Sum(static t => (long)t.Partitions.Length), types);
        return ranges;
    }
}
