namespace AppendsByReference;

/// <summary>Records with keys: each API server gets batches for all partitions. Each of three zones has one agent.</summary>
internal sealed record Workload(string Name, int ApiServers, int Partitions, int BatchBytes, int BatchesPerSecond)
{
    public const int Zones = 3;
}

/// <summary>A batch on its way. Only the first copy of a valid batch should be stored.</summary>
internal sealed record Batch(int Partition, byte[] Bytes, long SentAt, bool ShouldBeStored)
{
    public int LeaderZone => Partition % Workload.Zones;

    /// <summary>The offset that the leader has given it. Null for a duplicate or a refused batch.</summary>
    public long? Offset { get; set; }

    /// <summary>Its position in its object.</summary>
    public int Position { get; set; }
}

/// <summary>An object with the batches of each partition together.</summary>
internal sealed record StoredObject(Guid Id, byte[] Bytes, Batch[] Batches);
