using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;

namespace StreamHouse.Simulation.Recovery;

/// <summary>The model of a topic with one partition: what was written to it, and when.</summary>
internal sealed class WrittenLog(TopicDescription topic)
{
    public TopicDescription Topic => topic;

    public TopicPartition Partition { get; } = new(topic.Id, 0);

    public bool HasTail => topic.Durability != Durability.Object;

    public SortedDictionary<long, WrittenRecord> Records { get; } = [];

    /// <summary>The acknowledged commits of a group. Each follows the record before its offset, as in a pipeline.</summary>
    public List<(long Offset, DateTimeOffset At)> Commits { get; } = [];

    public static void Demand(bool holds, Func<string> otherwise)
    {
        if (!holds)
        {
            throw new InvariantException(otherwise());
        }
    }

    /// <summary>The model of a topic that begins with some of these records.</summary>
    public WrittenLog Branch(TopicDescription branch, LogImage image)
    {
        WrittenLog copy = new(branch);
        foreach (long offset in image.Visible.Keys)
        {
            copy.Records[offset] = Records[offset] with { AcknowledgedAt = default, Transaction = null };
        }
        return copy;
    }

    /// <summary>Checks that an image has all that was acknowledged before one time, and nothing that was sent after another.</summary>
    public void Check(LogImage image, DateTimeOffset from, DateTimeOffset until, string what)
    {
        foreach ((long offset, ulong hash) in image.Visible)
        {
            Demand(
                Records.TryGetValue(offset, out WrittenRecord? record) && record.Hash == hash && record.SentAt <= until
                    && (record.Transaction is null || record.Transaction.CommitSentAt <= until),
                () => $"{what} must not show offset {offset} of {topic.Name}.");
        }
        foreach ((long offset, WrittenRecord record) in Records.Where(r => r.Value.AcknowledgedAt < from))
        {
            // Without its tail, a partition aborts a transaction whose marker it lacks.
            bool mustShow = record.Transaction is null || (record.Transaction.CommittedAt < from && !(HasTail && offset >= image.FirstOpen));
            Demand(offset < image.End && !(mustShow && Lacks(image, offset)), () => $"{what} lacks offset {offset} of {topic.Name}.");
        }
    }

    /// <summary>Whether a record is missing, and neither retention nor compaction explains that.</summary>
    public bool Lacks(LogImage image, long offset) => !image.Visible.ContainsKey(offset)
        && (topic.Config.IsCleanupPaused || (topic.Config.CleanupPolicy == CleanupPolicy.Compact
            ? !image.Visible.Keys.Any(later => later > offset && Records[later].Key == Records[offset].Key)
            : offset >= image.Start));
}

internal sealed record WrittenRecord(string Key, ulong Hash, DateTimeOffset SentAt, DateTimeOffset AcknowledgedAt, WrittenTransaction? Transaction);

internal sealed class WrittenTransaction
{
    public DateTimeOffset? CommitSentAt { get; set; }

    public DateTimeOffset? CommittedAt { get; set; }
}

/// <summary>A partition as a reader of committed records finds it.</summary>
internal sealed record LogImage(long Start, long End, Dictionary<long, ulong> Visible, long? FirstOpen = null, long GroupOffset = 0);
