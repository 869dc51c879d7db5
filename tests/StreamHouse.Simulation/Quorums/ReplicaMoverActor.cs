using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Quorums;

/// <summary>An operator who moves replicas, cancels and rolls back moves, changes factors and elects leaders.</summary>
/// <param name="factors">The factors that the operator chooses from.</param>
internal sealed class ReplicaMoverActor(SimWorld world, QuorumFleet fleet, IReadOnlyList<TopicPartition> partitions, int[] factors)
    : Actor(world, "mover")
{
    /// <summary>Whether the operator also restarts agents, one at a time.</summary>
    public bool Restarts { get; init; }

    protected override async Task RunAsync()
    {
        await PauseAsync();
        for (; !Finishing; await PauseAsync())
        {
            if (Restarts && Random.Chance(0.3))
            {
                await fleet.SettleAsync();
                await Random.Pick(fleet.Machines).Engine!.StopAsync(TimeSpan.FromSeconds(40));
                await fleet.SettleAsync();
                continue;
            }
            TopicPartition partition = Random.Pick(partitions);
            (string what, Func<IReplicaAdmin, Task> change) = Draw(partition);
            World.Kernel.Trace.Add(Name, $"{what}, group {fleet.View.FindLease(partition)!.GroupId}");
            try
            {
                await Link.Connection.CallAsync(
                    async b =>
                    {
                        await change(b.Cluster.Replicas!);
                        return true;
                    },
                    TimeSpan.FromSeconds(2));
            }
            catch (Exception e) when (ClientLink.IsFailure(e) || e is BrokerException
            {
                Code: BrokerErrorCode.NoMoveInProgress or BrokerErrorCode.InvalidReplicaAssignment or BrokerErrorCode.InvalidReplicationFactor,
            })
            {
                World.Kernel.Trace.Add(Name, $"is refused: {e.Message}");
            }
        }
    }

    private Task PauseAsync() => PauseAsync(TimeSpan.FromMilliseconds(5), TimeSpan.FromSeconds(4));

    private (string What, Func<IReplicaAdmin, Task> Change) Draw(TopicPartition partition)
    {
        (int kind, int factor) = (Random.Next(7), Random.Pick(factors));
        int[] nodes = [.. fleet.View.Holders.Select(h => h.NodeId).OrderBy(_ => Random.NextUInt64()).Take(factor)];
        foreach (TopicPartition changed in partitions.Where(p => kind == 3 ? p.Topic == partition.Topic : kind > 3 && p == partition))
        {
            fleet.Watch.Expect(changed, nodes.Length);
        }
        return kind switch
        {
            0 => ("cancels", admin => admin.MoveAsync([new(partition, Nodes: null)], CancellationToken.None)),
            1 => ("rolls back", admin => admin.RollBackAsync(partition, CancellationToken.None)),
            2 => ("elects", admin => admin.ElectPreferredAsync([partition], CancellationToken.None)),
            3 => ($"sets the factor {factor}", admin => admin.SetFactorAsync(partition.Topic, factor, CancellationToken.None)),
            _ => ($"moves to {string.Join(' ', nodes)}", admin => admin.MoveAsync([new(partition, nodes)], CancellationToken.None)),
        };
    }
}
