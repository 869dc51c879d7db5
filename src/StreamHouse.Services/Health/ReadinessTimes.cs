namespace StreamHouse.Services.Health;

/// <summary>The times of the readiness check. All front ends use the same.</summary>
/// <param name="Timeout">After this time the server counts as not ready.</param>
/// <param name="CacheTime">Probes reuse a result for this time.</param>
internal sealed record ReadinessTimes(TimeSpan Timeout, TimeSpan CacheTime)
{
    public static ReadinessTimes Default { get; } = new(TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(1));
}
