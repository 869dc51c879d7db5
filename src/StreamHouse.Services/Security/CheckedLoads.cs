using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Elasticity;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security;

/// <summary>Shows loads and the balancer's plan to a caller, without the topics that it may not describe. See <see cref="ILoads"/>.</summary>
internal sealed class CheckedLoads(IBroker broker, Caller caller)
{
    private const string Withheld = "The explanation is left out, because it names a topic that you may not describe.";

    /// <summary>Returns the loads. The agents' totals include all topics.</summary>
    /// <param name="topic">Selects the partitions of one topic.</param>
    /// <param name="onlyHot">Selects the hot partitions.</param>
    /// <param name="ct">Cancels the wait.</param>
    public async Task<LoadsInfo> DescribeAsync(string? topic, bool onlyHot, CancellationToken ct)
    {
        caller.Demand(RightTo.DescribeLoads);
        if (topic is not null)
        {
            caller.Demand(RightTo.FilterByTopic, topic);
            await broker.LearnAsync(topic);
            _ = broker.Topics.Find(topic) ?? throw new BrokerException(BrokerErrorCode.UnknownTopic, $"Topic '{topic}' does not exist.");
        }
        LoadsInfo all = broker.Loads is { } loads ? await loads.DescribeAsync(ct) : new LoadsInfo(0, [], []);
        return all with { Partitions = [.. all.Partitions.Where(IsSelected)] };

        bool IsSelected(PartitionLoadInfo load) =>
            (topic is null ? MaySee(load.Partition.Topic) : load.Partition.Topic == topic) && (!onlyHot || load.HotSince is not null);
    }

    public async Task<BalanceInfo> PlanAsync(CancellationToken ct)
    {
        caller.Demand(RightTo.DescribeLoads);
        if (broker.Loads is not { } loads)
        {
            return new BalanceInfo(IsOn: false, "This server measures no loads.", [], []);
        }
        BalanceInfo all = await loads.PlanAsync(ct);
        string[] hidden = [.. broker.Topics.List().Select(topic => topic.Name).Where(name => !MaySee(name))];
        return all with { Summary = Censor(all.Summary), Planned = Visible(all.Planned), Made = Visible(all.Made) };

        string Censor(string text) => hidden.Any(name => text.Contains(name, StringComparison.Ordinal)) ? Withheld : text;

        BalanceStepInfo[] Visible(IEnumerable<BalanceStepInfo> moves) =>
            [.. moves.Where(move => MaySee(move.Partition.Topic)).Select(move => move with { Reason = Censor(move.Reason) })];
    }

    private bool MaySee(string topic) => caller.May(Right.DescribeTopic, topic);
}
