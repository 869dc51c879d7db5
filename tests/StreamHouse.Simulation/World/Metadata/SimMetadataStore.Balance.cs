using StreamHouse.Broker.Metadata;

namespace StreamHouse.Simulation.World.Metadata;

/// <content>Loads, and the steps of the balancer.</content>
internal sealed partial class SimMetadataStore
{
    public Task ReportLoadAsync(Guid incarnation, MeasuredLoad load, CancellationToken ct) =>
        CallAsync(nameof(ReportLoadAsync), s => s.ReportLoadAsync(incarnation, load, ct), ct);

    public Task<IReadOnlyList<ReportedLoad>> ListLoadsAsync(string agentGroup, CancellationToken ct) =>
        CallAsync(nameof(ListLoadsAsync), s => s.ListLoadsAsync(agentGroup, ct), ct);

    public Task<IReadOnlyList<StoredStep>> ListStepsAsync(string agentGroup, int count, TimeSpan within, CancellationToken ct) =>
        CallAsync(nameof(ListStepsAsync), s => s.ListStepsAsync(agentGroup, count, within, ct), ct);

    public Task<bool> StorePlanAsync(BalancePlan plan, CancellationToken ct) =>
        CallAsync(nameof(StorePlanAsync), s => s.StorePlanAsync(plan, ct), ct, plan);
}
