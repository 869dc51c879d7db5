namespace StreamHouse.Services.Budgets;

/// <summary>
/// Divides the memory of the process among all that clients can fill. The shares add up to no more than the heap, so all can be full at once.
/// See docs/internals/faults.md.
/// </summary>
/// <remarks>
/// The limits for the flow of records rise in a straight line to their usual values at <see cref="AdvisedBytes"/>. The others divide the rest of the
/// heap's growth. So their sum rises no faster than the heap.
/// </remarks>
internal static class MemoryBudget
{
    /// <summary>The heap of a container of 512 MiB.</summary>
    public const long SmallBytes = 384 * MiB;

    /// <summary>The heap of a container of 2 GiB, which the manual asks for.</summary>
    public const long AdvisedBytes = 1536 * MiB;

    private const long KiB = 1 << 10;
    private const long MiB = 1 << 20;

    /// <summary>The arrays of large batches that are being decompressed.</summary>
    public static MemoryShare Unpacking { get; } = new("unpacking", 24 * MiB, 200 * MiB);

    /// <summary>The one request that may pass <c>Kafka:RequestsBytesMax</c>.</summary>
    public static MemoryShare LargeRequest { get; } = new("Kafka:WholeRequestBytesMax", 12 * MiB, 100 * MiB) { RisesFirst = true };

    /// <summary>The JSON of one record. Sending copies it.</summary>
    public static MemoryShare RecordJson { get; } = new("the JSON of one record", 8 * MiB, 128 * MiB, Weight: 2);

    /// <summary>The newer half of the cache of parsed schemas. The older half is as large, and the parser takes as much as both.</summary>
    public static MemoryShare ParsedSchemas { get; } = new("parsed schemas", 4 * MiB, 64 * MiB, Weight: 4);

    /// <summary>The number of gRPC connections.</summary>
    public static MemoryShare GrpcConnections { get; } = new("gRPC connections", 512, 10_000, Weight: 25 * KiB);

    /// <summary>The unsent bytes that Linux keeps for a listener's only connection. They lie beside the heap.</summary>
    public static MemoryShare SendBuffers { get; } = new("send buffers", 2 * MiB, 32 * MiB, Weight: 0);

    /// <summary>All shares.</summary>
    public static IReadOnlyList<MemoryShare> Shares { get; } =
    [
        new("the runtime, garbage and small tables", 32 * MiB, 128 * MiB),

        // Records on their way to objects. A server has the quorum batches that it leads, and those of two partners.
        Flow("Tail:UntieredBytesMax", 32, 144),
        Flow("Tail:RetainedBytesMax", 4, 48),
        Flow("Quorum:UntieredBytesMax", 5, 20, weight: 3),
        Flow("Tail:WaitingBytesMax", 16, 64, weight: 0),
        Flow("Broker:PooledBytesMax", 56, 224, weight: 0),

        // Requests. Kafka's waiting ones have half as much again, and one request at a time may pass the limit.
        Flow("Kafka:RequestsBytesMax", 8, 64, weight: 1.5),
        LargeRequest,
        Traffic("Grpc:BuffersBytesMax", 20, 256) with { Floor = 48 * MiB },
        Traffic("Grpc:RequestsBytesMax", 12, 64),
        new("Grpc:RequestMessageBytesMax", 12 * MiB, 33 * MiB, Weight: 0),
        Traffic("Http:BodiesBytesMax", 12, 128),
        new("Http:BodyBytesMax", 8 * MiB, 16 * MiB, Weight: 0),

        // Responses of all protocols, also those that stalled readers hold.
        Flow("Kafka:FetchesBytesMax", 24, 128),
        RecordJson,
        SendBuffers,
        Unpacking,
        new("Broker:DecompressedBatchBytesMax", 16 * MiB, 64 * MiB, Weight: 0),

        // Work on objects.
        Traffic("SegmentCache:BytesMax", 12, 64),
        Traffic("SegmentCache:TableBytesMax", 2, 16),
        Traffic("Merging:MemoryBytesMax", 8, 32),
        Traffic("Compaction:KeyMapBytesMax", 4, 32),
        new("Manifest:RowsMax", 8192, 131_072, Weight: 256),

        // Connections.
        new("Kafka:ConnectionsMax", 2560, 20_000, Weight: 5 * KiB),
        new("Kafka:FetchSessionPartitionsMax", 20_000, 1_000_000, Weight: 100),
        new("ConnectionsMax", 2560, 10_000, Weight: 9 * KiB),
        GrpcConnections,

        // What clients create. Only what is new is checked, so a store that is past a limit still opens.
        new("Topics:PartitionsMax", 4096, 100_000, Weight: 8 * KiB),
        new("Tail:ProducersMax", 4096, 100_000, Weight: KiB),
        new("Groups:GroupsMax", 1024, 20_000, Weight: 4 * KiB),
        Traffic("Groups:MemoryBytesMax", 4, 64),
        new("Groups:PendingOffsetsMax", 10_000, 100_000, Weight: 200),
        new("Queues:StateBytesMax", 12 * MiB, 256 * MiB),
        new("Regions:StateBytesMax", 4 * MiB, 256 * MiB),
        new("Registry:BytesMax", 6 * MiB, 256 * MiB),
        ParsedSchemas,
    ];

    /// <summary>The heap from which all limits have their usual values.</summary>
    public static long UsualBytes { get; } = (long)Shares.Sum(static share => share.Usual * share.Weight);

    private static double RiseOfFirst { get; } = Shares.Where(static share => share.RisesFirst).Sum(static share => (share.Usual - share.Small) * share.Weight);

    /// <summary>Returns a limit for a process in which .NET may use <paramref name="processBytes"/>.</summary>
    public static long LimitOf(MemoryShare share, long processBytes)
    {
        if (processBytes <= SmallBytes)
        {
            return share.Small * processBytes / SmallBytes;
        }
        double growth = processBytes - SmallBytes;
        double ofFirst = Math.Min(1, growth / (AdvisedBytes - SmallBytes));
        double ofOthers = Math.Min(1, (growth - (ofFirst * RiseOfFirst)) / (UsualBytes - SmallBytes - RiseOfFirst));
        return share.Small + (long)((share.Usual - share.Small) * (share.RisesFirst ? ofFirst : ofOthers));
    }

    private static MemoryShare Flow(string setting, long smallMebibytes, long usualMebibytes, double weight = 1) =>
        Traffic(setting, smallMebibytes, usualMebibytes, weight) with { RisesFirst = true };

    private static MemoryShare Traffic(string setting, long smallMebibytes, long usualMebibytes, double weight = 1) =>
        new(setting, smallMebibytes * MiB, usualMebibytes * MiB, weight) { IsForTraffic = true };
}
