using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Nodes;

/// <summary>Finds out which node a folder is, and writes nothing.</summary>
internal static class FolderIdentity
{
    /// <summary>Returns the record that a process begins with. It counts this start. Otherwise the last run would pass for that of a copy.</summary>
    /// <exception cref="NodeRefusedException">The folder is another node's, or has lost its record.</exception>
    public static NodeRecord Read(NodeOptions options, NodePorts ports, Guid run)
    {
        INodeFolder? folder = ports.Folder;
        NodeRecord record = (folder is null ? null : ReadStored(options, folder)) ?? new(ports.Random.NextGuid(), options.Name, FolderStage.Ready);
        NodeRecord started = record with { Starts = record.Starts + 1, Past = record.Past.Add(run) };
        return record.Id == 0 || record.Name == options.Name ? started : throw new NodeRefusedException(
            NodeRefusal.Folder,
            $"The folder {folder!.Path} belongs to node '{record.Name}', not to '{options.Name}'. Correct DataDir or Cluster:AgentId. "
            + "A new node needs an empty folder, never a copy.");
    }

    /// <summary>Returns null for a folder that has never been a node.</summary>
    private static NodeRecord? ReadStored(NodeOptions options, INodeFolder folder)
    {
        byte[]? bytes = folder.ReadRecord();
        if (bytes is not null && NodeRecord.Decode(bytes, folder.Path) is { } record)
        {
            return record;
        }
        (ClusterStamp Cluster, Roster Roster)? replica = folder.HasMetadata ? ReadReplica(folder) : null;
        string? problem = bytes is not null ? $"node.json in {folder.Path} is damaged, or was edited."
            : folder.HasLog ? $"{folder.Path} has a Raft log, but no node.json."
            : replica is not null ? $"{folder.Path} has the metadata of a cluster, but no node.json."
            : null;
        if (problem is null)
        {
            return null;
        }

        // Only a recovery may rebuild the record, because the folder may have lost a verdict with it. The new verdict ends with that recovery.
        string refusal = $"{problem} {Advise(replica?.Roster, options.Name)}";
        return options.Recovers && replica is var (cluster, roster) && roster.Find(options.Name) is { IsSeated: true } me
            ? new(me.Folder, me.Name, FolderStage.Ready) { Cluster = cluster, Id = me.Id, Starts = me.Starts, Roster = roster, Verdict = refusal }
            : throw new NodeRefusedException(NodeRefusal.Folder, refusal);
    }

    private static string Advise(Roster? roster, string name) => roster?.Nodes.Where(n => roster.IsOnlyVoter(n.Id)).ToArray() switch
    {
        null or [] => NodeRefusedException.StartAnew,
        { } voters when voters.Any(n => n.Name == name) => NodeRefusedException.RecoverAlone,
        [RosterEntry voter, ..] =>
            $"Its metadata names '{voter.Name}' as the only voter. If this is the folder of that node, do not empty it, but correct Cluster:AgentId. "
            + NodeRefusedException.StartAnew,
    };

    /// <summary>Returns null if the file is not a readable replica.</summary>
    private static (ClusterStamp, Roster)? ReadReplica(INodeFolder folder)
    {
        ReplicatedTables? tables = null;
        try
        {
            tables = MetadataReplica.OpenTables(folder);
            return tables.Applied == 0
                ? null
                : new SqlTransactions(tables.File.Writer).ReadAlone(session => (RosterSql.ReadStamp(session), RosterSql.Read(session)));
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged)
        {
            return null;
        }
        finally
        {
            tables?.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }
}
