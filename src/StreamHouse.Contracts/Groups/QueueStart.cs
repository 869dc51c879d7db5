namespace StreamHouse.Contracts.Groups;

/// <summary>The starts of a queue that are no times. The numbers are those of Kafka's ListOffsets.</summary>
public static class QueueStart
{
    /// <summary>The oldest record.</summary>
    public const long Earliest = -2;

    /// <summary>The end of the log.</summary>
    public const long Latest = -1;
}
