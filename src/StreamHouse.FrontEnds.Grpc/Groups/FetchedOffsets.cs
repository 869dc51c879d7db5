using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using GroupOffset = StreamHouse.Rpc.V1.GroupOffset;
using Stored = StreamHouse.Contracts.Groups.GroupOffset;

namespace StreamHouse.FrontEnds.Grpc.Groups;

/// <summary>The committed offsets of a group, for a response.</summary>
internal sealed class FetchedOffsets(StableOffsets found)
{
    private readonly Dictionary<TopicPartition, Stored> _committed = found.Offsets.ToDictionary(offset => offset.Partition);

    /// <summary>The partitions with a committed or a pending offset.</summary>
    public IEnumerable<TopicPartition> Partitions => _committed.Keys.Union(found.Unstable);

    /// <summary>Reads the offsets of the given partitions, or of all if null.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="group">The group.</param>
    /// <param name="partitions">The partitions, or null.</param>
    /// <param name="requiresStable">Whether to find out which offsets are pending in a transaction.</param>
    /// <param name="ct">Cancels the call.</param>
    public static async Task<FetchedOffsets> ReadAsync(
        IBroker broker, string group, IReadOnlyCollection<TopicPartition>? partitions, bool requiresStable, CancellationToken ct) => new(
        requiresStable
            ? await broker.Transactions.FetchStableOffsetsAsync(group, partitions, ct)

            // Only a consumer needs a joined end, and it asks for stable offsets.
            : new StableOffsets(
                [.. (await broker.Groups.FetchOffsetsAsync(group, partitions, ct)).Where(o => Contracts.Groups.JoinedEnd.In(o) is null)],
                new HashSet<TopicPartition>()));

    /// <summary>Creates the message for a partition. Its offset is -1 if none is committed.</summary>
    public GroupOffset ToMessage(TopicDescription topic, int partition)
    {
        TopicPartition id = new(topic.Id, partition);
        Stored? offset = _committed.GetValueOrDefault(id);
        return new GroupOffset
        {
            Topic = topic.Name,
            Partition = partition,
            Offset = offset?.Offset ?? -1,
            LeaderEpoch = offset?.LeaderEpoch ?? -1,
            Metadata = offset?.Metadata ?? "",
            CommittedMs = offset?.CommittedAt.ToUnixTimeMilliseconds() ?? 0,
            Unstable = found.Unstable.Contains(id),
        };
    }
}
