using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>What the balancer makes of a topic that asks for splits, and has a hot partition.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Step">The split, if it is due.</param>
/// <param name="Obstacle">Otherwise why it is not, as sentences.</param>
internal sealed record SplitChoice(TopicDescription Topic, BalanceStep? Step, string? Obstacle)
{
    /// <summary>A split cannot help a partition whose largest key has this share.</summary>
    private const double KeyShareMax = 0.5;

    /// <summary>Judges all such topics, in the order of their names.</summary>
    public static List<SplitChoice> List(BalanceFacts facts, BalanceOptions options) =>
    [
        .. from report in facts.Reports.Where(LoadPicture.IsFresh)
           from load in report.Load.Busiest
           let topic = facts.FindTopic(load.Partition.Topic)
           where topic is { Config.SplitPartitionsMax: > 0 } && load.Heat?.TopicPartitions == topic.Partitions
           group Judge(topic, report.Agent, load, facts.History, options) by topic.Name into choices
           select choices.FirstOrDefault(choice => choice.Step is not null) ?? choices.First() into choice
           orderby choice.Topic.Name
           select choice,
    ];

    private static SplitChoice Judge(
        TopicDescription topic, string agent, MeasuredPartition load, IReadOnlyList<StoredStep> history, BalanceOptions options)
    {
        (PartitionHeat heat, string name) = (load.Heat!, $"{topic.Name}/{load.Partition.Partition}");
        BalanceStep? last = history.FirstOrDefault(
            s => s.Step.Action == BalanceStepKind.SplitTopic && s.Step.Partition.Topic == topic.Id && s.Age.Duration() < options.SplitAfter)?.Step;
        if (FindObstacle(topic, heat, last, options) is { } obstacle)
        {
            return new(topic, Step: null, $"{name} is hot, but its topic is not split: {obstacle}");
        }
        BalanceStep step = new(
            BalanceStepKind.SplitTopic, load.Partition, topic.Name, agent, To: null, load.BytesPerSecond,
            $"{name} has been hot for {Wording.Time(heat.UnsplitFor)}, and its largest key has {Wording.Percent(heat.LargestKeyShare!.Value)} "
            + $"of the bytes. The topic grows from {topic.Partitions} to {topic.Partitions * 2} partitions.");
        return new(topic, step, Obstacle: null);
    }

    private static string? FindObstacle(TopicDescription topic, PartitionHeat heat, BalanceStep? last, BalanceOptions options)
    {
        if (topic.Splits is { IsSplitting: true })
        {
            return "a split is running.";
        }
        if (topic.Partitions * 2L > topic.Config.SplitPartitionsMax)
        {
            return $"{topic.Partitions * 2L} partitions would pass {TopicConfig.SplitPartitionsMaxName}={topic.Config.SplitPartitionsMax}.";
        }
        if (heat.LargestKeyShare is not { } share)
        {
            return "its keys could not be sampled.";
        }
        if (share >= KeyShareMax)
        {
            return $"one key has {Wording.Percent(share)} of its bytes, and a split cannot divide a key.";
        }
        if (last?.Refusal is { } refusal)
        {
            return $"the last attempt was refused. {refusal}";
        }
        bool isTooEarly = last is not null || heat.UnsplitFor < options.SplitAfter;
        return isTooEarly ? $"it must stay hot for {Wording.Time(options.SplitAfter)} first (Balance:SplitAfter)." : null;
    }
}
