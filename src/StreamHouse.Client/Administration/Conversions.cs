using Google.Protobuf;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Administration;

/// <summary>Converts between gRPC messages and the client's own types.</summary>
internal static class Conversions
{
    // Both enums have the numbers that the server stores.
    public static TransactionInfo ToInfo(Transaction found) => new(
        found.TransactionalId, (TransactionState)(int)found.State, found.Producer.Id, found.Producer.Epoch,
        TimeSpan.FromMilliseconds(found.TimeoutMs), found.HasStartedMs ? DateTimeOffset.FromUnixTimeMilliseconds(found.StartedMs) : null,
        [.. found.Topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))]);

    public static TopicDurability ToDurability(RecordDurability? durability) => durability switch
    {
        null => TopicDurability.Default,
        RecordDurability.Local => TopicDurability.Local,
        RecordDurability.Quorum => TopicDurability.Quorum,
        RecordDurability.Object => TopicDurability.Object,
        _ => throw new ArgumentOutOfRangeException(nameof(durability), durability, "A topic's durability must be local, quorum or object."),
    };

    public static Rpc.V1.ReadConsistency ToConsistency(ReadConsistency consistency) => consistency switch
    {
        ReadConsistency.Strong => Rpc.V1.ReadConsistency.Strong,
        ReadConsistency.Linearizable => Rpc.V1.ReadConsistency.Linearizable,
        ReadConsistency.Eventual => Rpc.V1.ReadConsistency.Eventual,
        _ => throw new ArgumentOutOfRangeException(nameof(consistency), consistency, "Unknown consistency level."),
    };

    /// <summary>Returns the level that a response has reached.</summary>
    public static ReadConsistency ToReached(Rpc.V1.ReadConsistency reached) => reached switch
    {
        Rpc.V1.ReadConsistency.Linearizable => ReadConsistency.Linearizable,
        Rpc.V1.ReadConsistency.Strong => ReadConsistency.Strong,
        _ => ReadConsistency.Eventual,
    };

    private static ChildPartitionInfo ToChild(ChildPartition child) => new(
        child.Partition, child.Parent, child.HasSplitOffset ? child.SplitOffset : null, DateTimeOffset.FromUnixTimeMilliseconds(child.StartedMs),
        child.HasSplitOffset ? DateTimeOffset.FromUnixTimeMilliseconds(child.OpenedMs) : null);

    public static TopicInfo ToTopic(Topic topic) => new(
        ToGuid(topic.Id),
        topic.Name,
        topic.Partitions,
        Known((RecordDurability)topic.Durability),
        new Dictionary<string, string>(topic.Configs),
        DateTimeOffset.FromUnixTimeMilliseconds(topic.CreatedMs))
    {
        Children = topic.Children.Count == 0 ? Array.Empty<ChildPartitionInfo>() : [.. topic.Children.Select(ToChild)],
        ReplicationFactor = topic.HasReplicationFactor ? topic.ReplicationFactor : null,
    };

    public static TopicDetails ToDetails(GetTopicResponse answer) => new(
        ToTopic(answer.Topic), new Dictionary<string, string>(answer.EffectiveConfigs), [.. answer.UnusedConfigs],
        [.. answer.Partitions.Select(ToInfo)]);

    private static PartitionInfo ToInfo(PartitionState state) => new(
        state.Partition, state.LeaderEpoch, state.LogStartOffset, state.TieredEndOffset, state.HighWatermark, state.LogEndOffset, state.Leader)
    {
        LeaderName = NullIfEmpty(state.LeaderName) ?? state.Leader,
    };

    public static StreamHouse.Rpc.V1.GroupOffset ToMessage(GroupOffset offset) => new()
    {
        Topic = offset.Topic,
        Partition = offset.Partition,
        Offset = offset.Offset,
        LeaderEpoch = offset.LeaderEpoch,
        Metadata = offset.Metadata,
    };

    public static GroupOffset FromMessage(StreamHouse.Rpc.V1.GroupOffset offset) => new(offset.Topic, offset.Partition, offset.Offset)
    {
        LeaderEpoch = offset.LeaderEpoch,
        Metadata = offset.Metadata,
        CommittedMs = offset.CommittedMs,
    };

    public static SegmentInfo ToSegment(Segment segment) => new(
        segment.Partition, segment.BaseOffset, segment.EndOffset, segment.Epoch, segment.ObjectKey, segment.Position, segment.Length, segment.Records,
        segment.MaxTimestampMs)
    {
        UncompressedLength = segment.UncompressedLength > 0 ? segment.UncompressedLength : null,
        Codecs = [.. segment.Codecs],
    };

    public static CostInfo ToCost(GetCostResponse cost) => new(
        DateTimeOffset.FromUnixTimeMilliseconds(cost.FromMs), DateTimeOffset.FromUnixTimeMilliseconds(cost.ToMs), cost.Currency,
        [
            .. cost.Topics.Select(t => new TopicCostInfo(
                t.Topic, t.Puts, t.Gets, t.StoredBytes, t.CrossZoneBytes,
                new MonthlyCostInfo(t.MonthlyPuts, t.MonthlyGets, t.MonthlyStorage, t.MonthlyCrossZone))),
        ]);

    public static ServerStatus ToStatus(GetStatusResponse status)
    {
        List<ListenerInfo> listeners = [.. status.Listeners.Select(l => new ListenerInfo(l.Protocol, l.Address, l.Connections))];
        return new ServerStatus(
            ToGuid(status.ClusterId), status.Version, status.NodeId, TimeSpan.FromMilliseconds(status.UptimeMs), status.Mode, status.Topics,
            status.Partitions, status.NodeLogBytes, status.TailBytes, status.DataDir, status.ObjectStore, listeners)
        {
            Name = NullIfEmpty(status.Name),
            Kind = NullIfEmpty(status.Kind),
            Fault = NullIfEmpty(status.Fault),
            Warnings = status.Warnings,
            IsReady = !status.IsUnavailable,
            Objects = status.Objects is not { } objects ? null : new ObjectUsage(objects.Objects, objects.Bytes)
            {
                DeadBytes = objects.HasDeadBytes ? objects.DeadBytes : null, HeldBytes = objects.HasHeldBytes ? objects.HeldBytes : null,
            },
            Groups = status.Groups is { } groups
                ? new GroupUsage(groups.Groups, groups.Lag, groups.SlowestGroup, groups.SlowestLag) { IsPartial = groups.IsPartial } : null,
            DiskBytes = status.DiskBytes,
            DiskFreeBytes = status.DiskFreeBytes,
        };
    }

    /// <summary>Returns a value that was cast from a message's enum with the same numbers. An unknown one becomes the default.</summary>
    public static T Known<T>(T value)
        where T : struct, Enum => Enum.IsDefined(value) ? value : default;

    public static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    public static DateTimeOffset ToTime(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    public static TopicPartition ToPartition(PartitionName name) => new(name.Topic, name.Partition);

    public static Guid ToGuid(ByteString bytes) => bytes.Length == 16 ? new Guid(bytes.Span, bigEndian: true) : Guid.Empty;
}
