using StreamHouse.Broker.Clocks;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;

namespace StreamHouse.Replication.Nodes;

/// <summary>The parts that every process of a cluster has, with or without a folder.</summary>
internal sealed class NodeParts
{
    public NodeParts(NodePorts ports, RosterBook book, INodeService self, NodeTasks tasks, Task<Exception> failed)
    {
        (Ports, Book, Tasks) = (ports, book, tasks);
        MajorityTime = new(ports.Clock);
        Calls = new(ports.Links, self, book, ports.Clock);
        Greeter = new(Calls, ports.Links, book, tasks);
        Finder = new(Greeter, book, tasks);
        Leader = new(Calls, Finder, ports.Clock);
        Metadata = RemoteMetadataStore.Create(Leader, new OrderedWrites(Leader, Finder, book, tasks), failed, ports.Clock);
        CopyHolder? holder = ports.Folder is null ? null : new(ports.Folder, Metadata.Store, book, tasks.Logger);
        Copies = new(Calls, Metadata.Store, holder, book);
        Keeper = holder is null ? null : new(holder, Metadata.Store, book, tasks);
        Objects = new(new(Copies, book, ports.Random, tasks), new(Copies, Metadata.Store, book, tasks), holder, Metadata.Store, book);
    }

    public NodePorts Ports { get; }

    public RosterBook Book { get; }

    public NodeTasks Tasks { get; }

    /// <summary>See <see cref="ClusterNews.MajorityTime"/>.</summary>
    public HeardClock MajorityTime { get; }

    public HeardMark Mark { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new(null, 0);

    public NodeCalls Calls { get; }

    public Greeter Greeter { get; }

    public LeaderFinder Finder { get; }

    public LeaderCalls Leader { get; }

    public RemoteMetadataStore Metadata { get; }

    public CopyCalls Copies { get; }

    /// <summary>Null if this process holds no copies.</summary>
    public FolderKeeper? Keeper { get; }

    public ReplicatedObjectStore Objects { get; }
}
