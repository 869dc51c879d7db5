namespace StreamHouse.Replication.Rosters;

/// <summary>The last <see cref="ClusterNews.Mark"/> that a process has heard.</summary>
/// <param name="Value">The mark.</param>
/// <param name="AskedAt">When the process sent its signal. The reply may have waited in a socket during a pause.</param>
internal sealed record HeardMark(long? Value, long AskedAt)
{
    /// <summary>Covers the waits for this reply and for the next one.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(2.5);

    /// <summary>Returns null once the next reply is overdue.</summary>
    public long? Read(TimeProvider clock) => clock.GetElapsedTime(AskedAt) < Lifetime ? Value : null;
}
