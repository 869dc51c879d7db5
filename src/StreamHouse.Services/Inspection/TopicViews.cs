using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Inspection;

/// <summary>Selects and orders topics.</summary>
/// <param name="Text">A part of their names, in upper or lower case.</param>
/// <param name="Order">The order.</param>
/// <param name="OnlyPaused">Whether to select only the topics whose cleanup is paused.</param>
internal sealed record TopicSearch(string Text, TopicOrder Order, bool OnlyPaused = false);

/// <summary>A topic with its bytes, which are null if unknown.</summary>
internal sealed record SizedTopic(TopicDescription Topic, long? Bytes);

/// <summary>A page of topics, and the number of all that match.</summary>
internal sealed record FoundTopics(int Total, IReadOnlyList<SizedTopic> Topics);

/// <summary>A partition's leader and offsets.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">The agent that leads it. Missing if none does.</param>
/// <param name="LeaderEpoch">The lease epoch.</param>
/// <param name="LogStartOffset">The first readable offset.</param>
/// <param name="TieredEndOffset">The offset after the last record in objects.</param>
/// <param name="HighWatermark">The offset after the last readable record.</param>
/// <param name="LogEndOffset">The offset that the next record gets.</param>
internal sealed record PartitionRow(
    int Partition, string? Leader, long LeaderEpoch, long LogStartOffset, long TieredEndOffset, long HighWatermark, long LogEndOffset);
