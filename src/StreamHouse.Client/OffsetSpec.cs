using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>The kind of offset to look up.</summary>
public readonly record struct OffsetSpec
{
    private OffsetSpec(ListOffsetsRequest.Types.Kind kind, long timestampMs = 0) => (Kind, TimestampMs) = (kind, timestampMs);

    /// <summary>The first offset that can be read.</summary>
    public static OffsetSpec Earliest { get; } = new(ListOffsetsRequest.Types.Kind.Earliest);

    /// <summary>The offset after the last acknowledged record.</summary>
    public static OffsetSpec Latest { get; } = new(ListOffsetsRequest.Types.Kind.Latest);

    /// <summary>The offset up to which consumers can read: the start of the oldest open transaction, or else <see cref="Latest"/>.</summary>
    public static OffsetSpec LatestStable { get; } = new(ListOffsetsRequest.Types.Kind.Latest) { IsStable = true };

    /// <summary>The record with the largest timestamp.</summary>
    public static OffsetSpec MaxTimestamp { get; } = new(ListOffsetsRequest.Types.Kind.MaxTimestamp);

    /// <summary>How fresh the result must be. Default strong.</summary>
    public ReadConsistency Consistency { get; init; }

    internal ListOffsetsRequest.Types.Kind Kind { get; }

    internal long TimestampMs { get; }

    internal bool IsStable { get; private init; }

    /// <summary>The first record with a timestamp at or after <paramref name="time"/>.</summary>
    public static OffsetSpec At(DateTimeOffset time) => new(ListOffsetsRequest.Types.Kind.Timestamp, time.ToUnixTimeMilliseconds());
}
