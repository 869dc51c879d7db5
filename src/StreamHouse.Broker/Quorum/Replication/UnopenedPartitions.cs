using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>
/// Founds a new group for a partition whose group has lost its majority before its first lease. Such a group has acknowledged nothing, so this
/// needs no operator.
/// </summary>
internal sealed class UnopenedPartitions(IReplicaStore store, ReplicaSurvey survey, Func<Task> announce, ILogger logger, FailureLatch latch)
{
    /// <summary>Returns false if a server has not answered. The caller then tries again.</summary>
    public async Task<bool> TryRefoundAsync(ClusterView view, CancellationToken ct)
    {
        ClusterNode[] nodes = [.. view.Nodes.Where(n => n.Session.Holder != 0)];
        bool hasChanged = false;
        foreach ((Lease row, ReplicaSet replicas) in MovePlan.Refound(view))
        {
            SurveyAnswer?[] answers = await survey.AskForLogsAsync(nodes, row, ct);
            if (answers.Contains(null))
            {
                return false;
            }

            // Restored metadata can have forgotten a lease. An operator must then decide about the records.
            if (answers.Any(answer => answer!.Logs.Any(log => log.EndOffset > row.EndOffset || log.Status.LeadsTerm != 0)))
            {
                continue;
            }
            Invariant.Check(replicas.HasDistinctHolders(), "A new group has distinct holders.", latch);
            Refounding plan = new(new HeldLease(row.Partition, row.Epoch), row.EndOffset, row.EndOffset, replicas, []) { IsLossless = true };
            if (await store.RefoundAsync(plan, ct))
            {
                Log.Refounded(logger, view.Topics[row.Partition.Topic].Name, row.Partition.Partition);
                hasChanged = true;
            }
        }
        if (hasChanged)
        {
            await announce();
        }
        return true;
    }
}
