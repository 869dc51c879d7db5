using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Rpc.Peer.V1;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Insight;
using StreamHouse.Services.Messages;
using static StreamHouse.Rpc.Peer.V1.ReadActivityResponse.Types;
using Check = StreamHouse.Rpc.V1.FleetHealth.Types.Check;

namespace StreamHouse.Hosting.Peers;

/// <summary>Converts the report of a server to its message, and back.</summary>
internal static class ActivityMessages
{
    public static ReadActivityResponse Of(ServerReport report) => new()
    {
        NewestStep = report.Activity.NewestStep,
        Samples = { report.Activity.Samples.Select(Of) },
        PerSecond = AnswerMessages.ToMessage(report.Activity.PerSecond),
        Topics = { report.Activity.Topics.Select(AnswerMessages.ToMessage) },
        Groups = { report.Activity.Groups.Select(AnswerMessages.ToMessage) },
        Health = (int)report.Health.State,
        Checks = { report.Health.Checks.Select(c => new Check { Name = c.Name, Error = c.Error ?? "" }) },
        TimelineSinceMs = report.Timeline.Since.ToUnixTimeMilliseconds(),
        Timeline = { report.Timeline.Events.Select(AnswerMessages.ToMessage) },
    };

    public static ServerReport Of(ReadActivityResponse response) => new(
        new ServerActivity(
            response.NewestStep, [.. response.Samples.Select(Of)], Of(response.PerSecond),
            [.. response.Topics.Select(t => new TopicRate(t.Topic, Of(t.PerSecond)))],
            [.. response.Groups.Select(g => new LaggingGroup(g.Group, g.Lag))]),
        new HealthReport((HealthState)response.Health, [.. response.Checks.Select(c => new HealthCheck(c.Name, NullIfEmpty(c.Error), null))]),
        new Timeline(TimeOf(response.TimelineSinceMs), [.. response.Timeline.Select(Of)]));

    private static string? NullIfEmpty(string text) => text.Length > 0 ? text : null;

    private static DateTimeOffset TimeOf(long ms) => DateTimeOffset.FromUnixTimeMilliseconds(ms);

    private static Traffic Of(TrafficRate rate) => new(rate.RecordsIn, rate.BytesIn, rate.RecordsOut, rate.BytesOut);

    private static Steps Of(AppendSteps s) => new() { Queue = s.Queue, LogSync = s.LogSync, Upload = s.Upload, Commit = s.Commit, Answer = s.Answer };

    private static AppendSteps Of(Steps s) => new(s.Queue, s.LogSync, s.Upload, s.Commit, s.Answer);

    private static TimelineEvent Of(ClusterChange change) => new(TimeOf(change.TimeMs), (TimelineKind)change.Kind, change.Agent)
    {
        From = NullIfEmpty(change.FromAgent),
        Partitions = change.Partitions,
        Examples = [.. change.Examples.Select(p => new Client.TopicPartition(p.Topic, p.Partition))],
    };

    private static Sample Of(ActivitySample sample)
    {
        Sample message = new() { Step = sample.Step, PerSecond = AnswerMessages.ToMessage(sample.PerSecond) };
        message.Latency.AddRange(
            sample.Latency.Select(b => new Bucket { Durability = (int)b.Durability, Index = b.Index, Appends = b.Appends, Sum = Of(b.Sum) }));
        message.Slowest.AddRange(sample.Slowest.Select(a => new Slow
        {
            TimeMs = a.Time.ToUnixTimeMilliseconds(), Agent = a.Agent, Topic = a.Topic, Partition = a.Partition, Offset = a.Offset,
            Records = a.Records, Bytes = a.Bytes, Durability = (int)a.Durability, Steps = Of(a.Steps),
        }));
        if (sample.Lag is { } lag)
        {
            message.Lag = lag;
        }
        return message;
    }

    private static ActivitySample Of(Sample sample) => new(
        sample.Step, Of(sample.PerSecond), sample.HasLag ? sample.Lag : null,
        [.. sample.Latency.Select(b => new LatencyBucket((AckDurability)b.Durability, b.Index, b.Appends, Of(b.Sum)))],
        [
            .. sample.Slowest.Select(a => new SlowAppend(
                TimeOf(a.TimeMs), a.Agent, a.Topic, a.Partition, a.Offset, a.Records, a.Bytes, (AckDurability)a.Durability, Of(a.Steps))),
        ]);
}
