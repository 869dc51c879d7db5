using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Inspection;

/// <summary>
/// Previews, applies and undoes resets of a group's offsets. The server remembers nothing: the client sends the moves of the preview back, and sends
/// them reversed for an undo. See ADR 0027.
/// </summary>
internal sealed class OffsetResets(IBroker broker, Caller caller)
{
    /// <summary>The most partitions of one reset.</summary>
    public const int PartitionsMax = 20_000;

    private const int SearchesAtOnce = 16;

    /// <summary>Calculates the new offsets, within those that can be read. Changes nothing.</summary>
    /// <param name="group">The group. It need not exist.</param>
    /// <param name="scopes">The partitions. Empty means all partitions of the topics in which the group has committed offsets.</param>
    /// <param name="target">Where to move.</param>
    /// <param name="value">The time, the offset or the shift.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<ResetPlan> PreviewAsync(string group, IReadOnlyList<ResetScope> scopes, ResetTarget target, long value, CancellationToken ct)
    {
        if (!Enum.IsDefined(target))
        {
            throw Invalid("The reset has no target. Choose earliest, latest, time, offset or shift.");
        }
        if (value < 0 && target is ResetTarget.Time or ResetTarget.Offset)
        {
            throw Invalid(target == ResetTarget.Time ? "The time must not be before 1970." : "The offset must be 0 or more.");
        }
        await DemandAsync(RightTo.PreviewResetOfTopic, scopes.Select(s => s.Topic));
        Dictionary<TopicPartition, long> committed = await new GroupBrowser(broker, caller).ReadCommittedAsync(group, ct);
        Dictionary<TopicPartition, Client.TopicPartition> selected = Select(scopes.Count > 0 ? scopes : TopicsOf(committed.Keys));
        ILookup<bool, TopicPartition> canMove = selected.OrderBy(p => p.Value.Topic, StringComparer.Ordinal).ThenBy(p => p.Value.Partition)
            .ToLookup(p => target != ResetTarget.Shift || committed.ContainsKey(p.Key), p => p.Key);
        List<OffsetMove> moves = [];
        foreach (PartitionStatus[] logs in (await broker.Partitions.ReadAsync([.. canMove[true]], ct)).Chunk(SearchesAtOnce))
        {
            moves.AddRange(await Task.WhenAll(logs.Select(log => PlanAsync(
                log, selected[log.Partition].Topic, committed.GetValueOrDefault(log.Partition, OffsetSwap.None), target, value, ct))));
        }
        return new ResetPlan(moves, [.. canMove[false].Select(p => selected[p])], moves.Sum(m => m.ReadAgain), moves.Sum(m => m.Skipped));
    }

    /// <summary>Makes all moves, or none if the group has members or other offsets than the moves expect.</summary>
    public async Task ApplyAsync(string group, IReadOnlyList<OffsetMove> moves, CancellationToken ct)
    {
        if (moves.Count is 0 or > PartitionsMax || moves.Any(m => m.From < OffsetSwap.None || m.To < OffsetSwap.None))
        {
            throw Invalid($"A reset needs 1 to {PartitionsMax} moves, with offsets of -1 or more. Send those of a preview.");
        }
        await DemandAsync(RightTo.ResetOffsetsOfTopic, moves.Select(m => m.Topic));
        OffsetSwap[] swaps = [.. moves.Select(m => new OffsetSwap(Require(Require(m.Topic), m.Partition), m.From, m.To))];
        if (swaps.DistinctBy(s => s.Partition).Count() < swaps.Length)
        {
            throw Invalid("Two moves name the same partition.");
        }
        await new CheckedBroker(broker, caller).SwapOffsetsAsync(group, swaps, ct);
    }

    /// <summary>Reverses the moves of a reset, unless the group has moved on.</summary>
    public Task UndoAsync(string group, IReadOnlyList<OffsetMove> moves, CancellationToken ct) =>
        ApplyAsync(group, [.. moves.Select(m => m with { From = m.To, To = m.From })], ct);

    private static BrokerException Invalid(string message) => new(BrokerErrorCode.InvalidRequest, message);

    private static TopicPartition Require(TopicDescription topic, int partition) => partition >= 0 && partition < topic.Partitions
        ? new TopicPartition(topic.Id, partition)
        : throw new BrokerException(
            BrokerErrorCode.UnknownPartition, $"Topic '{topic.Name}' has no partition {partition}. Its partitions are 0 to {topic.Partitions - 1}.");

    private TopicDescription Require(string topic) =>
        broker.Topics.Find(topic) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"Topic '{topic}' does not exist.");

    // The right comes first, because the next error would reveal whether a topic exists.
    private async Task DemandAsync(Right right, IEnumerable<string> topics)
    {
        List<string> names = [.. topics.Distinct()];
        names.ForEach(name => caller.Demand(right, name));
        await broker.LearnAsync(names);
    }

    private IEnumerable<ResetScope> TopicsOf(IEnumerable<TopicPartition> partitions) =>
        partitions.Select(p => p.Topic).Distinct().Select(broker.Topics.Find).OfType<TopicDescription>()
            .Select(t => new ResetScope { Topic = t.Name });

    private Dictionary<TopicPartition, Client.TopicPartition> Select(IEnumerable<ResetScope> scopes)
    {
        Dictionary<TopicPartition, Client.TopicPartition> selected = [];

        // Repeated partitions count too. Otherwise a small request could name a large topic any number of times.
        int named = 0;
        foreach (ResetScope scope in scopes)
        {
            TopicDescription topic = Require(scope.Topic);
            foreach (int number in scope.Partitions is { Count: > 0 } some ? some : Enumerable.Range(0, topic.Partitions))
            {
                selected[Require(topic, number)] = ++named <= PartitionsMax
                    ? new Client.TopicPartition(topic.Name, number)
                    : throw Invalid($"A reset can move at most {PartitionsMax} partitions. Select fewer topics or partitions.");
            }
        }
        return selected;
    }

    private async Task<OffsetMove> PlanAsync(PartitionStatus log, string topic, long from, ResetTarget target, long value, CancellationToken ct)
    {
        log.RequireEnd(topic);
        (long start, long end) = (log.LogStartOffset, Math.Max(log.LogStartOffset, log.HighWatermark));
        long wanted = target switch
        {
            ResetTarget.Earliest => start,
            ResetTarget.Latest => end,
            ResetTarget.Time => await broker.Partitions.FindTimeAsync(log, value, ct),
            ResetTarget.Shift => long.CreateSaturating((Int128)from + value),
            _ => value,
        };
        bool areAllOlder = target == ResetTarget.Time && wanted < 0;
        long to = areAllOlder ? end : Math.Clamp(wanted, start, end);
        long position = Math.Clamp(from, start, end);
        return new OffsetMove
        {
            Topic = topic,
            Partition = log.Partition.Partition,
            From = from,
            To = to,
            ReadAgain = Math.Max(0, position - to),
            Skipped = Math.Max(0, to - position),
            Lag = end - to,
            Note = areAllOlder ? "all records are older" : wanted < start ? "moved to the first record" : wanted > end ? "moved to the end" : null,
        };
    }
}
