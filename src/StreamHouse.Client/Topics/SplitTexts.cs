using System.Globalization;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Client.Topics;

/// <summary>The sentences about splits that streamctl and the console share.</summary>
internal static class SplitTexts
{
    public const string Consequence = "A split cannot be undone. Kafka consumers without a group can read a key out of order.";

    /// <summary>Says what the check of the sampled keys has found.</summary>
    public static string OfSample(SplitPlanInfo plan) => plan.SampledKeys == 0
        ? $"The topic has no recent keys to check. Make sure that its producers use {NameOf(plan.Partitioner)}."
        : string.Create(
            CultureInfo.InvariantCulture,
            $"The sampled keys follow {NameOf(plan.Partitioner)}. The split moves {plan.MovedKeys:N0} of {plan.SampledKeys:N0}.");

    /// <summary>Says what a child waits for.</summary>
    public static string OfWait(WaitingPartitionInfo child) => child.SplitOffset is { } offset
        ? string.Create(CultureInfo.InvariantCulture, $"the group has committed offset {offset} in partition {child.Parent}")
        : string.Create(CultureInfo.InvariantCulture, $"the split of partition {child.Parent} has ended");

    /// <summary>Says what helps a hot partition.</summary>
    public static string Advise(PartitionLoadInfo load) =>
        load.HasDominantKey ? $"One key has {Percent(load.LargestKeyShare!.Value)} of its bytes, so a split does not help. Change the keys."
        : load.LargestKeyShare is null ? "Its keys are being sampled."
        : load.LargestKeyShare == 0 ? "Its records have no keys. Let the producers use all partitions, or add some."
        : "No key dominates, so a split of the topic spreads its load.";

    public static string NameOf(KeyHash partitioner) => partitioner.ToString().ToLowerInvariant();

    public static string Percent(double share) =>
        share is > 0 and < 0.005 ? "<1 %" : string.Create(CultureInfo.InvariantCulture, $"{100 * share:0} %");
}
