namespace StreamHouse.Broker.Clocks;

/// <summary>The three clocks that a server of a fleet knows: its own, the database's and the bucket's. Thread-safe.</summary>
internal sealed class StoreClocks(TimeProvider own)
{
    public HeardClock Database { get; } = new(own);

    public HeardClock Bucket { get; } = new(own);

    /// <summary>The time that two of the three have reached. Null before the database has answered.</summary>
    public DateTimeOffset? ReadMajority()
    {
        if (Database.Read() is not { } database)
        {
            return null;
        }
        (long first, long second) = (own.GetUtcNow().UtcTicks, database.UtcTicks);
        return new DateTimeOffset(Math.Clamp(Bucket.Read()?.UtcTicks ?? 0, Math.Min(first, second), Math.Max(first, second)), TimeSpan.Zero);
    }
}
