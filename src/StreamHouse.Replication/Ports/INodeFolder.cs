using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Replication.Ports;

/// <summary>The data folder of a node. Its failures are <see cref="IOException"/>s.</summary>
internal interface INodeFolder
{
    string Path { get; }

    /// <summary>The node's copies of objects.</summary>
    IObjectStore Objects { get; }

    long FreeBytes { get; }

    /// <summary>Whether the metadata file exists.</summary>
    bool HasMetadata { get; }

    /// <summary>Whether the Raft log has a file.</summary>
    bool HasLog { get; }

    /// <summary>Reads the file that says who the node is. Null if there is none.</summary>
    byte[]? ReadRecord();

    /// <summary>Replaces that file durably, in one step.</summary>
    void WriteRecord(ReadOnlySpan<byte> record);

    IRaftLog OpenLog();

    /// <summary>Opens or creates the metadata file.</summary>
    IMetadataFile OpenMetadata();

    /// <summary>Moves the closed log out of the way, and with <paramref name="withMetadata"/> the closed metadata file. Safe to repeat.</summary>
    void SetAside(bool withMetadata);
}
