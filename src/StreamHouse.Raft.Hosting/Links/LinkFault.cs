namespace StreamHouse.Raft.Hosting.Links;

/// <summary>Why there is no link. The first five numbers are part of the wire format.</summary>
internal enum LinkFault : byte
{
    None = 0,
    OtherSecret = 1,

    /// <summary>The service is starting or stopping.</summary>
    NotServed = 2,

    Refused = 3,

    /// <summary>See <see cref="Identity.Refusal.IsWiped"/>.</summary>
    Wiped = 4,

    /// <summary>The port refuses connections, so no process listens there.</summary>
    PortClosed,

    /// <summary>Nothing has answered in time.</summary>
    Unreachable,

    /// <summary>The other end has a certificate that this one does not accept.</summary>
    Untrusted,

    /// <summary>The other end has closed the connection, or speaks another protocol.</summary>
    NoLink,
}

/// <summary>A fault, and a sentence about it.</summary>
internal sealed record LinkFailure(LinkFault Fault, string Reason);

/// <summary>What a link carries. The numbers are part of the wire format.</summary>
internal enum LinkService : byte
{
    /// <summary>The frames of a Raft host. In a server, that of the metadata.</summary>
    Raft = 0,

    /// <summary>The frames of the host with a server's quorum partitions.</summary>
    Replicas = 1,

    Calls = 2,

    /// <summary>Only pings.</summary>
    Watch = 3,
}
