namespace StreamHouse.Races.Workloads;

/// <summary>The loads that run through the rewritten product.</summary>
public enum Workload
{
    Kafka,
    Grpc,
    NodeLog,
    RaftHost,
    Client,
    Quorum,
    Link,
    Regions,
    DiskCache,
    Splits,
    Registry,
    Queues,
    Shares,
    Unpacking,
    /// <summary>One forced order instead of random pauses. See <see cref="Workloads.WriterChange"/>.</summary>
    WriterChange,
}
