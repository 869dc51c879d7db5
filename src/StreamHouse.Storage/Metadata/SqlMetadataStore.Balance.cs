using StreamHouse.Broker.Metadata;

namespace StreamHouse.Storage.Metadata;

/// <content>The port <see cref="IBalanceStore"/>.</content>
public sealed partial class SqlMetadataStore
{
    /// <inheritdoc/>
    public Task ReportLoadAsync(Guid incarnation, MeasuredLoad load, CancellationToken ct) =>
        _sql.WriteAsync(s => BalanceSql.Report(s, incarnation, load), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<ReportedLoad>> ListLoadsAsync(string agentGroup, CancellationToken ct) =>
        _sql.QueryAsync<IReadOnlyList<ReportedLoad>>(s => BalanceSql.ListLoads(s, agentGroup), ct);

    /// <inheritdoc/>
    public Task<IReadOnlyList<StoredStep>> ListStepsAsync(string agentGroup, int count, TimeSpan within, CancellationToken ct) =>
        _sql.QueryAsync<IReadOnlyList<StoredStep>>(s => BalanceSql.ListSteps(s, agentGroup, count, within), ct);

    /// <inheritdoc/>
    public Task<bool> StorePlanAsync(BalancePlan plan, CancellationToken ct) => _sql.WriteAsync(s => BalanceSql.Store(s, plan), ct);
}
