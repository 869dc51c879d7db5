using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Nodes;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.Clusters.Machines;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Clusters.Checks;

/// <summary>Stores, reads and deletes objects from every node, and knows what each disk may hold.</summary>
internal sealed class ObjectClients(SimCluster cluster)
{
    private static readonly CancellationToken Ct = CancellationToken.None;

    private readonly List<Known> _objects = [];
    private readonly Dictionary<string, Known> _byKey = [];

    private enum Fate
    {
        Writing,
        Acknowledged,

        /// <summary>A deletion has begun, or the PUT has failed.</summary>
        Unwanted,
    }

    public int Acknowledged => _objects.Count(o => o.Fate == Fate.Acknowledged);

    private string Prefix => field ??= $"{cluster.Leader!.Node!.Inside.Book.Cluster.Id:D}/data/";

    /// <summary>Call it once, when the cluster has a leader.</summary>
    public void Watch()
    {
        foreach (SimMachine machine in cluster.Machines)
        {
            machine.Wrote = (key, bytes) =>
            {
                _byKey[key].Writes++;
                if (!bytes.SequenceEqual(_byKey[key].Content))
                {
                    cluster.Kernel.Fail(new InvariantException($"{machine.Name} has written a damaged copy of {key}."));
                }
            };
        }
        _ = Prefix;
    }

    public async Task StepAsync(SimMachine machine, ReplicatedNode node)
    {
        SimRandom random = machine.Process.Random;
        Known? known = _objects.Count > 0 && random.Pick(_objects) is { Fate: Fate.Acknowledged } picked ? picked : null;
        try
        {
            await (random.Next(10) switch
            {
                < 5 when known is not null => ReadAsync(node.Objects, known),
                5 when known is not null => DeleteAsync(node.Objects, known),
                _ => PutAsync(node.Objects, Create(random)),
            });
        }
        catch (ObjectStoreException e) when (e.IsTransient)
        {
            // A node or the metadata is away.
        }
    }

    public Task PutNewAsync(IObjectStore store, SimRandom random) => PutAsync(store, Create(random));

    /// <summary>Puts a file into a folder, as if the metadata had lost its row. The cluster must keep it.</summary>
    public string Plant(SimMachine machine, SimRandom random)
    {
        Known planted = Create(random);
        machine.Folder.Files.Stored[planted.Key] = planted.Content;
        return planted.Key;
    }

    /// <summary>Expects a planted file to be an object from now on.</summary>
    public void Expect(string key) => _byKey[key].Fate = Fate.Acknowledged;

    /// <summary>Whether each object has this many sound, registered copies on other members than this one.</summary>
    public bool HasCopiesBesides(SimMachine machine, int least) =>
        _objects.TrueForAll(o => o.Fate == Fate.Unwanted || !machine.Folder.Files.Stored.ContainsKey(o.Key) || CountSound(o, machine) >= least);

    /// <summary>Flips a bit in each of a machine's files that has two sound copies elsewhere.</summary>
    public void FlipBits(SimMachine machine)
    {
        SortedDictionary<string, byte[]> files = machine.Folder.Files.Stored;
        foreach (Known known in _objects.Where(o => files.ContainsKey(o.Key) && CountSound(o, machine) >= 2))
        {
            files[known.Key] = [(byte)(known.Content[0] ^ 1), .. known.Content[1..]];
            known.WasFlipped = true;
        }
    }

    /// <summary>Reads every object, and deletes the others as the collector would. Returns what is not in order yet, or null.</summary>
    public async Task<string?> AuditAsync(IObjectStore store)
    {
        foreach (StoredObject listed in await store.ListAsync(Prefix, null, 1000, Ct))
        {
            await (_byKey[listed.Key].Fate == Fate.Acknowledged ? Task.CompletedTask : DeleteAsync(store, _byKey[listed.Key]));
        }
        SimMachine[] members = [.. cluster.Machines.Where(m => m.Serves)];
        string? problem = null;
        foreach (Known known in _objects.Where(o => !o.IsAudited))
        {
            SimMachine[] holders = [.. members.Where(m => m.Folder.Files.Stored.ContainsKey(known.Key))];
            bool isWanted = known.Fate == Fate.Acknowledged;
            int zones = Math.Min(cluster.Shape.Copies, members.DistinctBy(m => m.Options.Zone).Count());
            if (holders.Any(m => !m.Folder.Files.Stored[known.Key].SequenceEqual(known.Content)))
            {
                store.ReportDamage(known.Key);
                problem = $"{known.Key} has a damaged copy";
            }
            else if (holders.Length != (isWanted ? cluster.Shape.Copies : 0) || (isWanted && CountSound(known, null) != holders.Length)
                || (isWanted && holders.DistinctBy(m => m.Options.Zone).Count() < zones))
            {
                problem = $"{known.Key} ({known.Fate}) has files on {string.Join(", ", holders.Select(m => m.Name))}";
            }
            else if (isWanted)
            {
                await ReadAsync(store, known);
                known.IsAudited = true;
            }
        }
        return problem;
    }

    private static Task DeleteAsync(IObjectStore store, Known known)
    {
        known.Fate = Fate.Unwanted;
        return store.DeleteAsync(known.Key, Ct);
    }

    private static async Task ReadAsync(IObjectStore store, Known known)
    {
        byte[] read = new byte[known.Content.Length];
        try
        {
            await store.ReadAsync(known.Key, 0, read, Ct);
        }
        catch (ObjectNotFoundException)
        {
            if (known.Fate == Fate.Acknowledged)
            {
                throw new InvariantException($"The acknowledged object {known.Key} is reported as missing.");
            }
            return;
        }
        if (!read.SequenceEqual(known.Content))
        {
            store.ReportDamage(known.WasFlipped ? known.Key : throw new InvariantException($"A read of {known.Key} has returned wrong bytes."));
        }
    }

    private Known Create(SimRandom random)
    {
        Known known = new($"{Prefix}{_objects.Count}", new byte[random.Between(1, 200)]);
        random.Fill(known.Content);
        _objects.Add(_byKey[known.Key] = known);
        return known;
    }

    private async Task PutAsync(IObjectStore store, Known known)
    {
        await store.PutAsync(known.Key, [known.Content], Ct);
        known.Fate = known.Writes >= cluster.Shape.CopiesMin
            ? Fate.Acknowledged
            : throw new InvariantException($"The PUT of {known.Key} has returned with {known.Writes} copies.");
    }

    private int CountSound(Known known, SimMachine? besides)
    {
        int[] members = [.. cluster.Roster.Nodes.Where(n => n.State == NodeState.Member).Select(n => n.Id)];
        int[] registered = [.. CopySql.Find(cluster.Truth, known.Key).Where(c => c.State == CopyState.Sound).Select(c => c.Node).Intersect(members)];
        return cluster.Machines.Count(m => m != besides && m.Folder.Files.Stored.GetValueOrDefault(known.Key)?.SequenceEqual(known.Content) == true
            && registered.Contains(SimCluster.RecordOf(m)?.Id ?? 0));
    }

    private sealed record Known(string Key, byte[] Content)
    {
        public Fate Fate { get; set; }

        public int Writes { get; set; }

        public bool WasFlipped { get; set; }

        public bool IsAudited { get; set; }
    }
}
