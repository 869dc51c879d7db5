using StreamHouse.Broker;
using StreamHouse.Broker.Segments;
using StreamHouse.Raft;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Replication.Nodes;

/// <summary>Makes a folder the only voter of a new group. Each step is safe to repeat after a crash.</summary>
internal sealed class Founding(INodeFolder folder, RosterBook book)
{
    private const int FounderId = 1;
    private const int PageObjects = 1000;

    /// <summary>What a process tells the metadata about itself.</summary>
    public static RosterEntry EntryOf(RosterBook book) => new(book.Id, book.Record.Folder, book.Options.Name, book.Options.Address)
    {
        Zone = book.Options.Zone,
        Version = book.Options.Version,
        Schema = book.Options.Schema,
        Starts = book.Record.Starts,
        Run = book.Run,
    };

    /// <summary>Founds a cluster. The folder is empty, or has the drained data of a single server, which the cluster takes over.</summary>
    public async Task FoundAsync(IRandomSource random, CancellationToken ct)
    {
        await using ReplicatedTables tables = MetadataReplica.OpenTables(folder);
        SqlTransactions sql = new(tables.File.Writer);
        Guid cluster = sql.Write(session =>
        {
            book.Options.Migrate(session);
            RefuseAgentGroups(session);
            return ClusterSql.GetOrCreate(session, random.NextGuid()).ClusterId;
        });

        // The shape lets the next start notice a changed bucket, if this process ends halfway.
        Roster planned = new(0, book.Options.Shape, ClusterPhase.Forming, []);
        book.Change(record => record with { Stage = FolderStage.Founding, Id = FounderId, Roster = planned });
        if (!book.Options.Shape.HasBucket)
        {
            await RegisterObjectsAsync(sql, cluster, ct);
        }
        tables.Restart(session =>
        {
            session.Execute("UPDATE topics SET durability = 'quorum' WHERE durability = 'local'");
            FleetMigration.ForgetUnifiedServer(session);
            RosterSql.Found(session, EntryOf(book), book.Options.Shape);
        });
        book.Change(record => record with { Cluster = new(cluster, 0, 0), Stage = FolderStage.Recovered });
        BeginLog(tables);
    }

    /// <summary>Replaces the log by one that begins with a snapshot. Otherwise a newcomer would replay it onto an empty file.</summary>
    public void BeginLog(ReplicatedTables tables)
    {
        const long Term = 1;
        folder.SetAside(withMetadata: false);
        var snapshot = Snapshot.Create(tables.Applied, Term, new Membership([new NodeId(book.Id).Replica]), MetadataMachine.SnapshotOf(tables.Applied));
        using (IRaftLog log = folder.OpenLog())
        {
            log.Recover();
            log.Write(
            [
                GroupRecords.Of(MetadataMachine.Group, snapshot, replacesLog: true),
                GroupRecords.Of(MetadataMachine.Group, new HardState(Term, ReplicaId.None, snapshot.Index)),
            ]);
        }
        Roster roster = new SqlTransactions(tables.File.Writer).ReadAlone(RosterSql.Read);
        book.Change(record => record with { Stage = FolderStage.Ready, HasLog = true, Roster = roster });
    }

    private static void RefuseAgentGroups(SqlSession session)
    {
        if (TopicSql.List(session).Find(topic => topic.AgentGroup.Length > 0) is { } pooled)
        {
            throw new NodeRefusedException(
                NodeRefusal.Folder,
                $"Topic '{pooled.Name}' names an agent group. In a cluster, its consumers would not find their committed offsets. "
                + "Start the single server, and remove the topic's setting streamhouse.agent.group first.");
        }
    }

    // Reading terabytes would keep the cluster from starting. So the rows get their checksums when repair copies the files.
    private async Task RegisterObjectsAsync(SqlTransactions sql, Guid cluster, CancellationToken ct)
    {
        string? after = null;
        while (await folder.Objects.ListAsync($"{cluster:D}/", after, PageObjects, ct) is [.., StoredObject last] page)
        {
            ILookup<bool, StoredObject> files = page.Where(file => ObjectKey.IsValid(file.Key)).ToLookup(file => ControlObjects.Contains(cluster, file.Key));
            foreach (StoredObject control in files[true])
            {
                byte[] content = new byte[control.Bytes];
                await folder.Objects.ReadAsync(control.Key, 0, content, ct);
                sql.Write(session => CopySql.TryStoreControl(session, control.Key, content, control.LastModified.ToUnixTimeMilliseconds()));
            }
            sql.Write(session =>
            {
                foreach (StoredObject file in files[false])
                {
                    CopySql.Insert(session, new(file.Key, FounderId, 0, null, file.Bytes) { StoredAt = file.LastModified.ToUnixTimeMilliseconds() });
                }
                return true;
            });
            after = last.Key;
        }
    }
}
