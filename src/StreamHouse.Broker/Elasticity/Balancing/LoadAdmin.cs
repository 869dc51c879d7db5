using StreamHouse.Broker.Metadata;
using StreamHouse.Client;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>Serves requests of operators. Any server can do this, because a plan depends only on the metadata.</summary>
internal sealed class LoadAdmin(LoadBoard board, ITopicCatalog topics, Func<ClusterSettings> settings, BalanceOptions options) : ILoads
{
    private const int AgentsNamedMax = 5;

    public async Task<LoadsInfo> DescribeAsync(CancellationToken ct)
    {
        IReadOnlyList<ReportedLoad> reports = await StorageFaults.TranslateAsync(() => board.ListLoadsAsync(ct));

        // Two agents report a partition that has just moved. The newer report wins.
        IEnumerable<PartitionLoadInfo> partitions =
            from report in reports.Where(LoadPicture.IsFresh).OrderByDescending(r => r.At)
            from load in report.Load.Busiest
            let topic = topics.Find(load.Partition.Topic)
            where topic is not null
            select new PartitionLoadInfo(
                new Client.TopicPartition(topic.Name, load.Partition.Partition), report.Agent, load.BytesPerSecond, report.At - load.Heat?.HotFor,
                load.Heat?.LargestKeyShare);
        return new LoadsInfo(
            options.HotBytesPerSecond,
            [.. reports.OrderBy(r => r.Agent, StringComparer.Ordinal).Select(Show)],
            [.. partitions.DistinctBy(p => p.Partition).OrderByDescending(p => p.BytesPerSecond).ThenBy(p => p.Partition)]);
    }

    public async Task<BalanceInfo> PlanAsync(CancellationToken ct)
    {
        BalanceFacts facts = await StorageFaults.TranslateAsync(() => board.ReadAsync(ct));
        bool isOn = (facts.View?.Settings ?? settings()).BalancesLoad;
        (List<BalanceStep> moves, string summary) = facts.View is { } view
            ? PlanMoves(new LoadPicture(view, facts.Reports, facts.History, options), isOn)
            : ([], "This server runs alone, so its partitions cannot move.");
        List<SplitChoice> splits = SplitChoice.List(facts, options);
        string?[] sentences =
        [
            options.Measures ? null : "This server measures no loads, because Balance:ReportInterval is 0.", summary,
            .. splits.Select(split => split.Obstacle ?? $"Topic '{split.Topic.Name}' is due for a split."),
        ];
        return new BalanceInfo(
            isOn, string.Join(' ', sentences.OfType<string>()),
            [.. moves.Concat(splits.Select(split => split.Step).OfType<BalanceStep>()).Select(step => Show(step, at: null))],
            [.. facts.History.Where(s => s.Step.Refusal is null).Take(LoadBoard.ShownSteps).Select(s => Show(s.Step, s.At))]);
    }

    private static AgentLoadInfo Show(ReportedLoad report)
    {
        long followed = report.Load.FollowedBytesPerSecond;
        long total = report.Load.LedBytesPerSecond + followed;
        return new(report.Agent, total, followed, total - (long)(followed * (1 - ILoads.FollowedWeight)), report.At);
    }

    private static BalanceStepInfo Show(BalanceStep step, DateTimeOffset? at) =>
        new(step.Action, new Client.TopicPartition(step.TopicName, step.Partition.Partition),
            step.From, step.To, step.BytesPerSecond, step.Reason, at);

    private static string Names(List<Site> sites) => string.Join(", ", sites.Take(AgentsNamedMax).Select(site => $"'{site.Name}'"))
        + (sites.Count > AgentsNamedMax ? $" and {sites.Count - AgentsNamedMax} more" : "");

    private (List<BalanceStep> Moves, string Summary) PlanMoves(LoadPicture picture, bool isOn)
    {
        if ((picture.ExplainRest() ?? picture.ExplainWait()) is { } reason)
        {
            return ([], reason);
        }
        ReliefPlan plan = new(picture);
        picture.Overloaded.ForEach(plan.Relieve);
        string summary = $"Over 20 % above the mean: {Names(picture.Overloaded)}.";
        if (plan.Unhelped.Count > 0)
        {
            summary += $" No moves lower the load of {Names(plan.Unhelped)} by a tenth: the partitions are too large or too small, are pinned, "
                + "or have moved within Balance:StayFor.";
        }
        return (plan.Steps, plan.Steps.Count == 0 ? summary
            : isOn ? $"{summary} The balancer acts when an overload has lasted {Wording.Time(options.RelieveAfter)}."
            : $"{summary} The balancer is off. To turn it on: streamctl cluster config set balance=load");
    }
}
