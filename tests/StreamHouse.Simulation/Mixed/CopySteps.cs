using StreamHouse.Broker;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Mixed;

/// <summary>The operator copies a data folder, and later puts it back. See docs/operate/recovery.md.</summary>
internal sealed class CopySteps(Stage stage, MirrorSteps mirrors, Counters counters) : IDisposable
{
    private readonly FolderCopy _copies = new();
    private (Func<bool> Fits, Func<Task> PutBack)? _copy;

    /// <summary>Whether a copy exists, and its machine still has the same role.</summary>
    public bool MayPutBack => _copy?.Fits() == true;

    /// <summary>Clusters are rare, so most runs that have one copy a node.</summary>
    public Task CopyAsync(Site site) =>
        stage.Sites.Find(other => other.Cluster is not null) is { } cluster && (!site.IsSingle || stage.Random.Chance(0.5))
            ? CopyNodeAsync(cluster)
            : CopySingleAsync(site);

    public Task PutBackAsync()
    {
        (Func<Task> putBack, _copy) = (_copy!.Value.PutBack, null);
        return putBack();
    }

    public void Dispose() => _copies.Dispose();

    // The guide says that the region loses what it has acknowledged since the copy. The other region must notice, and lose nothing.
    private async Task CopySingleAsync(Site site)
    {
        SimNode node = site.Nodes[0];
        await StopAsync(site, node);
        (Func<Task> putBack, int era, int records, int increments) =
            (await FolderCopy.OfSingleAsync(site.World, node), stage.Era, stage.Ledger.Records.Count, counters.Count);
        TimeSpan copiedAt = stage.Kernel.Now;
        stage.Story.Note($"copies the folder of {node.Name}");
        site.Held.Remove(node);
        stage.StartApplications();
        _copy = (() => site.IsSingle && (era == stage.Era || site != stage.Home), PutBackAsync);

        async Task PutBackAsync()
        {
            await StopAsync(site, node);
            await counters.ExcuseAsync(site, increments);
            bool isCut = stage.Sites.Count > 1 && stage.Random.Chance(0.6);
            if (isCut)
            {
                stage.Regions.Isolate(site.Region);
            }
            await putBack();
            stage.Story.Note(Feature.PutBack, $"puts the folder of {node.Name} back{(isCut ? ", while the regions are cut apart" : "")}");
            site.Held.Remove(node);
            if (site == stage.Home)
            {
                stage.HasNewHistory = true;
                stage.Workers?.ExcuseSince(copiedAt);
                await stage.AuditAsync("After the folder was put back", missing => missing.Where(record => record.Number >= records));
                await stage.FillOffsetsAsync(site);
                stage.StartApplications();

                // The new log passes the end of the lost one, so that only its records tell them apart.
                await stage.Writer.HurryAsync(stage.Random.Chance(0.5) || isCut ? Math.Min(30, 2 * (stage.Ledger.Records.Count - records)) : 0);
            }
            await counters.WorkAsync(site);
            stage.Regions.Reconnect();
            if (site != stage.Home)
            {
                await mirrors.ReturnAsync();
            }
            stage.StartApplications();
        }
    }

    private async Task StopAsync(Site site, SimNode node)
    {
        await stage.StopApplicationsAsync(site);
        await site.OrderAsync(static _ => Task.CompletedTask);
        await site.HoldAsync(node);

        // An upload of the stopped process may still be on its way.
        await stage.WaitAsync(0.3);
    }

    // The guide forbids this, but snapshots of machines are common. So the cluster must lose nothing, or say so.
    private async Task CopyNodeAsync(Site site)
    {
        SimNode node = stage.Random.Pick(site.Nodes);
        await NodeSteps.AwaitPermissionAsync(site, node);
        await site.UntilAsync(() => Task.FromResult(node.Broker is null ? $"{node.Name} does not serve." : null));
        SimMachine machine = site.MachineOf(node)!;
        Action putBack = _copies.OfNode(machine);
        stage.Story.Note($"takes a snapshot of {node.Name}");
        _copy = (() => site.Nodes.Contains(node), PutBackAsync);

        async Task PutBackAsync()
        {
            SimNode[] others = [.. site.Nodes.Where(other => other != node)];
            bool isOutvoted = site == stage.Home && stage.Random.Chance(0.5);
            await NodeSteps.AwaitPermissionAsync(site, isOutvoted ? others[0] : node);
            if (isOutvoted)
            {
                await LeaveOneWitnessAsync(site, stale: others[0], witness: others[1]);
            }
            putBack();
            site.OnCopies.Add(node);
            stage.Story.Note(Feature.PutBack, $"puts the snapshot of {node.Name} back");
            await (isOutvoted ? ReturnWitnessAsync(site, stale: others[0], witness: others[1]) : NodeSteps.AwaitPermissionAsync(site, others[0]));
        }
    }

    private async Task LeaveOneWitnessAsync(Site site, SimNode stale, SimNode witness)
    {
        stage.Story.Note($"stops {stale.Name}, and later {witness.Name} crashes");
        await site.HoldAsync(stale);
        await stage.Writer.HurryAsync(4);
        await stage.StopApplicationsAsync(site);
        site.Held.Add(witness);
        site.MachineOf(witness)!.Kill();
    }

    // Two nodes that lack the last records may have formed a majority. That must be plain to see when the third is back.
    private async Task ReturnWitnessAsync(Site site, SimNode stale, SimNode witness)
    {
        site.MayDisagree = true;
        site.Held.Remove(stale);
        await stage.WaitAsync(5);
        site.Held.Remove(witness);
        await stage.WaitAsync(4);
        for (int look = 0; (site.Alarm ?? await FindAlarmAsync(site)) is { } alarm; look++)
        {
            if (look == 15 || site.Alarm is not null)
            {
                stage.Story.Note($"sees that {site.Name} is damaged. {alarm}");
                stage.IsDamaged = true;
                return;
            }
            await stage.WaitAsync(1);
        }
        site.MayDisagree = false;
        await stage.AuditAsync("After a node was rolled back");
        stage.StartApplications();
    }

    // As in 'streamctl health', a partition without a leader makes the cluster unavailable, although each server is ready.
    private static async Task<HealthState> CheckHealthAsync(LocalBroker broker)
    {
        HealthReport own = await broker.Server.CheckHealthAsync(default);
        return broker.Cluster.Admin.Summarize().Offline > 0 ? HealthState.Unavailable : own.State;
    }

    private async Task<string?> FindAlarmAsync(Site site)
    {
        foreach (SimNode node in site.Nodes)
        {
            try
            {
                HealthState health = await new SimConnection(site.World.Network, stage.Kernel.World, node)
                    .CallAsync(CheckHealthAsync, TimeSpan.FromSeconds(3));
                if (health != HealthState.Ready)
                {
                    return $"{node.Name} is {health}";
                }
            }
            catch (Exception e) when (Site.IsPassing(e))
            {
                return e.Message;
            }
        }
        return null;
    }
}
