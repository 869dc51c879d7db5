using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Elasticity.Balancing;

/// <summary>Publishes and reads the reports of an agent group. A unified server keeps its own in memory. Thread-safe.</summary>
/// <param name="cluster">Null for a unified server.</param>
/// <param name="meter">Null if this server leads nothing.</param>
internal sealed class LoadBoard(
    IBalanceStore store, ClusterFollower? cluster, ITopicCatalog topics, LoadMeter? meter, Leadership leadership, BalanceOptions options)
{
    /// <summary>How many of the last steps operators see.</summary>
    public const int ShownSteps = 100;

    public string AgentGroup => cluster?.Scope.Name ?? "";

    /// <summary>Measures an interval, and publishes the result.</summary>
    public async Task ReportAsync(CancellationToken ct)
    {
        MeasuredLoad load = await meter!.MeasureAsync(ct);
        if (cluster?.View.Find(leadership.Incarnation) is not null)
        {
            await store.ReportLoadAsync(leadership.Incarnation, load, ct);
        }
    }

    public async Task<IReadOnlyList<ReportedLoad>> ListLoadsAsync(CancellationToken ct)
    {
        if (cluster is not null)
        {
            return await store.ListLoadsAsync(AgentGroup, ct);
        }
        return meter?.Last is { } last ? [new(leadership.Incarnation, ClusterNode.UnifiedId, last.Load, last.At, Age: TimeSpan.Zero)] : [];
    }

    public async Task<BalanceFacts> ReadAsync(CancellationToken ct)
    {
        TimeSpan within = options.StayFor > options.SplitAfter ? options.StayFor : options.SplitAfter;
        IReadOnlyList<StoredStep> history = await store.ListStepsAsync(AgentGroup, ShownSteps, within, ct);
        IReadOnlyList<ReportedLoad> reports = await ListLoadsAsync(ct);
        if (cluster is null)
        {
            return new BalanceFacts(null, reports, history, topics.Find);
        }
        Task read = cluster.ReadAsync();
        await read.EndsAsync(ct);
        ct.ThrowIfCancellationRequested();
        await read;
        ClusterView view = cluster.View;
        return new BalanceFacts(view, reports, history, id => view.Topics.GetValueOrDefault(id));
    }
}
