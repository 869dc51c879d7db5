using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>
/// Founds a new group for a partition whose group has lost its majority before its first lease. Such a group has acknowledged nothing, so this
/// needs no operator.
/// </summary>
internal sealed class UnopenedPartitions(IReplicaStore store, ReplicaSurvey survey, Func<Task> announce, ILogger logger, FailureLatch latch)
{
    /// <summary>Returns false if the caller must try again.</summary>
    public async Task<bool> TryRefoundAsync(ClusterView view, CancellationToken ct)
    {
        ClusterNode[] nodes = [.. view.Nodes.Where(n => n.Session.Holder != 0)];
        bool hasChanged = false;
        try
        {
            foreach ((Lease row, ReplicaSet replicas) in MovePlan.Refound(view))
            {
                SurveyAnswer?[] answers = await survey.AskForLogsAsync(nodes, row, ct);
                if (answers.Contains(null))
                {
                    return false;
                }

                // Restored metadata can have forgotten a lease. An operator must then decide about the records.
                bool wasOpen = answers.Any(answer => answer!.Logs.Any(log => log.EndOffset > row.EndOffset || log.Status.LeadsTerm != 0));
                hasChanged |= !wasOpen && await RefoundAsync(view, row, replicas, ct);
            }
            return true;
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.InvalidRequest)
        {
            // The leader of the metadata is not upgraded yet.
            return false;
        }
        finally
        {
            await (hasChanged ? announce() : Task.CompletedTask);
        }
    }

    private async Task<bool> RefoundAsync(ClusterView view, Lease row, ReplicaSet replicas, CancellationToken ct)
    {
        Invariant.Check(replicas.HasDistinctHolders(), "A new group has distinct holders.", latch);
        Refounding plan = new(new HeldLease(row.Partition, row.Epoch), row.EndOffset, row.EndOffset, replicas, []) { IsLossless = true };
        bool isDone = await store.RefoundAsync(plan, ct);
        if (isDone)
        {
            Log.Refounded(logger, view.Topics[row.Partition.Topic].Name, row.Partition.Partition);
        }
        return isDone;
    }
}
