namespace StreamHouse.Broker.Reading;

/// <summary>
/// Ends a fetch that reads many small objects. Without this limit, the fetch could take longer than its client waits. The client would then ask for
/// the same records again, and never get any.
/// </summary>
/// <param name="Clock">Measures the time.</param>
/// <param name="Begun">The timestamp at which the read began.</param>
/// <param name="BytesMin">The number of bytes that the client waits for.</param>
/// <param name="WaitMax">How long the client waits for them.</param>
internal readonly record struct ReadLimit(TimeProvider Clock, long Begun, int BytesMin, TimeSpan WaitMax)
{
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(1);

    /// <summary>Whether to answer now.</summary>
    /// <param name="total">The number of bytes read, at least one.</param>
    public bool IsReached(long total)
    {
        TimeSpan elapsed = Clock.GetElapsedTime(Begun);
        return elapsed >= TimeMax && (total >= BytesMin || elapsed >= WaitMax);
    }
}
