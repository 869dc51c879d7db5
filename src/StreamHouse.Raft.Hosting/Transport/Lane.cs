namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>The two streams to a peer. Each has its own link, so that data never delays votes.</summary>
internal enum Lane
{
    Control,
    Bulk,
}
