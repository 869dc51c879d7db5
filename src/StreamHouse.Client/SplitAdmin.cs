using StreamHouse.Records.Partitioning;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>
/// Doubles the partitions of a topic, and keeps the order of each key. A refused split fails with
/// <see cref="StreamHouseErrorCode.InvalidPartitions"/>, and the message says why.
/// </summary>
public sealed class SplitAdmin
{
    private readonly RetryingCaller _caller;

    internal SplitAdmin(RetryingCaller caller) => _caller = caller;

    /// <summary>Checks that a topic can be split. Changes nothing.</summary>
    /// <inheritdoc cref="StartAsync" path="/param"/>
    public Task<SplitPlanInfo> CheckAsync(string topic, KeyHash? partitioner = null, CancellationToken ct = default) =>
        SplitAsync(topic, partitioner, dryRun: true, ct);

    /// <summary>Begins a split, which cannot be undone. The servers carry it on. Calling again after it has ended splits again.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="partitioner">
    /// The hash by which the topic's producers place keys. Null takes that of an earlier split, or else the one that the sampled keys follow.
    /// </param>
    /// <param name="ct">Cancels the call.</param>
    public Task<SplitPlanInfo> StartAsync(string topic, KeyHash? partitioner = null, CancellationToken ct = default) =>
        SplitAsync(topic, partitioner, dryRun: false, ct);

    private async Task<SplitPlanInfo> SplitAsync(string topic, KeyHash? partitioner, bool dryRun, CancellationToken ct)
    {
        SplitTopicRequest request = new() { Topic = topic, DryRun = dryRun };
        if (partitioner is { } hash)
        {
            request.Partitioner = hash.ToString().ToLowerInvariant();
        }
        SplitTopicResponse plan = await _caller.CallAsync(ElasticityService.SplitTopic, request, isRepeatable: dryRun, ct);
        KeyHash chosen = KeyPartitioner.FindHash(plan.Partitioner)
            ?? throw new StreamHouseException(StreamHouseErrorCode.Protocol, $"The server has chosen the unknown partitioner '{plan.Partitioner}'.");
        return new SplitPlanInfo(topic, plan.PartitionsBefore, chosen, plan.SampledKeys, plan.MovedKeys);
    }
}
