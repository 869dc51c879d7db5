using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Services.Inspection;

/// <summary>
/// The bytes of each topic, in objects and in memory. Measuring reads all slices, so all callers share a result for two seconds, and a slow one for
/// twenty times its duration.
/// </summary>
internal sealed class TopicSizes(IBroker broker, TimeProvider clock)
{
    private const int RestFactor = 20;

    private static readonly TimeSpan RestMin = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan RestMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private Task<Measurement>? _newest;
    private volatile IReadOnlyDictionary<TopicId, long>? _known;

    /// <summary>Returns the sizes. If the metadata is slow or fails, it returns the last ones or null, so that lists still work.</summary>
    public async Task<IReadOnlyDictionary<TopicId, long>?> ReadAsync(CancellationToken ct)
    {
        Task<Measurement> newest;
        lock (_lock)
        {
            if (_newest is null || (_newest.IsCompleted && !IsFresh(_newest)))
            {
                _newest = Task.Run(MeasureAsync, CancellationToken.None);
            }
            newest = _newest;
        }
        try
        {
            await newest.WaitAsync(WaitMax, clock, ct);
        }
        catch (Exception e) when (e is BrokerException or TimeoutException)
        {
            // The health checks report the metadata's failure.
        }
        return _known;
    }

    private bool IsFresh(Task<Measurement> ended) => ended.IsCompletedSuccessfully && clock.GetElapsedTime(ended.Result.EndedAt) < ended.Result.Rest;

    private async Task<Measurement> MeasureAsync()
    {
        long began = clock.GetTimestamp();
        Dictionary<TopicId, long> sizes = (await broker.Partitions.ReadTieredBytesAsync(CancellationToken.None))
            .AggregateBy(p => p.Key.Topic, 0L, (sum, p) => sum + p.Value).ToDictionary();

        // In a fleet, every record that consumers can read is in an object.
        if (broker.Cluster.View is null)
        {
            foreach (TopicDescription topic in broker.Topics.List())
            {
                sizes[topic.Id] = sizes.GetValueOrDefault(topic.Id) + broker.Partitions.Describe(topic.Id).Sum(p => p.TailBytes);
            }
        }
        _known = sizes;
        long rest = Math.Clamp(clock.GetElapsedTime(began).Ticks * RestFactor, RestMin.Ticks, RestMax.Ticks);
        return new Measurement(clock.GetTimestamp(), TimeSpan.FromTicks(rest));
    }

    private sealed record Measurement(long EndedAt, TimeSpan Rest);
}
