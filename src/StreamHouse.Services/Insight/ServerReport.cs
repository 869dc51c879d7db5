using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Insight;

namespace StreamHouse.Services.Insight;

/// <summary>What one server tells another about itself.</summary>
internal sealed record ServerReport(ServerActivity Activity, HealthReport Health, Timeline Timeline);

/// <summary>Selects what the asking server does not know yet.</summary>
/// <param name="AfterStep">Leaves out the samples up to this step.</param>
/// <param name="TimelineBefore">Asks for the changes of the cluster before this time.</param>
internal readonly record struct ReportQuery(long AfterStep, DateTimeOffset TimelineBefore);

/// <summary>Asks the other servers of a fleet.</summary>
internal interface IReportingPeers
{
    /// <exception cref="BrokerException">The server has not responded within a few seconds.</exception>
    Task<ServerReport> ReadActivityAsync(ClusterNode server, ReportQuery query);
}
