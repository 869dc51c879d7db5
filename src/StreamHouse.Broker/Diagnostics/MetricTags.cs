using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;

namespace StreamHouse.Broker.Diagnostics;

/// <summary>The tags of the broker's metrics.</summary>
internal static class MetricTags
{
    private static readonly EnumTags<BrokerErrorCode> Codes = new("code");
    private static readonly EnumTags<AckDurability> Durabilities = new("durability");
    private static readonly EnumTags<ReadSource> Sources = new("source");
    private static readonly EnumTags<ZoneHop> Hops = new("hop");
    private static readonly EnumTags<ObjectStoreOperation> Operations = new("operation");
    private static readonly EnumTags<MetadataOperation> MetadataOperations = new("operation");
    private static readonly EnumTags<BackgroundLoop> Loops = new("loop");
    private static readonly EnumTags<GroupState> GroupStates = new("state");
    private static readonly EnumTags<TransactionOutcome> TransactionOutcomes = new("outcome");

    /// <summary>The states of groups with members.</summary>
    public static GroupState[] LiveGroups { get; } =
        [GroupState.PreparingRebalance, GroupState.CompletingRebalance, GroupState.Stable, GroupState.Assigning, GroupState.Reconciling];

    public static KeyValuePair<string, object?> Succeeded { get; } = new("outcome", "succeeded");

    public static KeyValuePair<string, object?> Failed { get; } = new("outcome", "failed");

    public static KeyValuePair<string, object?> Of(BrokerErrorCode value) => Codes[value];

    public static KeyValuePair<string, object?> Of(AckDurability value) => Durabilities[value];

    public static KeyValuePair<string, object?> Of(ReadSource value) => Sources[value];

    public static KeyValuePair<string, object?> Of(ZoneHop value) => Hops[value];

    public static KeyValuePair<string, object?> Of(ObjectStoreOperation value) => Operations[value];

    public static KeyValuePair<string, object?> Of(MetadataOperation value) => MetadataOperations[value];

    public static KeyValuePair<string, object?> Of(BackgroundLoop value) => Loops[value];

    public static KeyValuePair<string, object?> Of(GroupState value) => GroupStates[value];

    public static KeyValuePair<string, object?> Of(TransactionOutcome value) => TransactionOutcomes[value];
}
