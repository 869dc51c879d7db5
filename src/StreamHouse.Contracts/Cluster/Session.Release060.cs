namespace StreamHouse.Contracts.Cluster;

#pragma warning disable CS1591

// Nodes of 0.6.0 send these fields in their calls, and turn features off if a reply lacks them. This release never reads them.
public sealed partial record Session
{
    public bool ReadsReferences { get; init; } = true;

    public bool SendsSecret { get; init; } = true;

    public bool KnowsTransactions { get; init; } = true;

    public bool KnowsQuorums { get; init; } = true;

    public bool KnowsCheckpoints { get; init; } = true;

    public bool KnowsRegions { get; init; } = true;

    public bool KnowsElasticity { get; init; } = true;

    public bool KnowsQueues { get; init; } = true;
}
