using Riok.Mapperly.Abstractions;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Messages;
using static StreamHouse.Rpc.Peer.V1.ReadActivityResponse.Types;

namespace StreamHouse.Hosting.Peers;

/// <summary>Converts the report of a server to its message, and back.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target, AllowNullPropertyAssignment = false)]
[UseStaticMapper(typeof(AnswerMessages))]
internal static partial class ActivityMessages
{
    [MapNestedProperties("Activity")]
    [MapProperty("Health.State", "Health")]
    [MapProperty("Health.Checks", "Checks")]
    [MapProperty("Timeline.Since", "TimelineSinceMs")]
    [MapProperty("Timeline.Events", "Timeline")]
    public static partial ReadActivityResponse Of(ServerReport report);

    public static ServerReport Of(ReadActivityResponse response) => new(
        ActivityOf(response),
        new HealthReport((HealthState)response.Health, [.. response.Checks.Select(c => new HealthCheck(c.Name, NullIfEmpty(c.Error), null))]),
        new Timeline(TimeOf(response.TimelineSinceMs), [.. response.Timeline.Select(Of)]));

    private static ServerActivity ActivityOf(ReadActivityResponse response) => new(
        response.NewestStep, [.. response.Samples.Select(Of)], Of(response.PerSecond),
        [.. response.Topics.Select(t => new TopicRate(t.Topic, Of(t.PerSecond)))],
        [.. response.Groups.Select(g => new LaggingGroup(g.Group, g.Lag))]);

    private static ActivitySample Of(Sample sample) => new(
        sample.Step, Of(sample.PerSecond), sample.HasLag ? sample.Lag : null, [.. sample.Latency.Select(Of)], [.. sample.Slowest.Select(Of)]);

    private static partial Traffic Of(TrafficRate rate);

    private static partial LatencyBucket Of(Bucket bucket);

    [MapProperty("TimeMs", "Time")]
    private static partial SlowAppend Of(Slow append);

    [MapProperty("Time", "TimeMs")]
    private static partial Slow Of(SlowAppend append);

    [MapProperty("TimeMs", "Time")]
    [MapProperty("FromAgent", "From", Use = nameof(NullIfEmpty))]
    private static partial TimelineEvent Of(ClusterChange change);

    [UserMapping(Default = false)]
    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    private static DateTimeOffset TimeOf(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static long ToMs(DateTimeOffset time) => time.ToUnixTimeMilliseconds();
}
