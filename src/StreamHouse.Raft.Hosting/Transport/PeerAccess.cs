using System.Net;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>How a node proves itself to a port that its application guards.</summary>
/// <param name="Header">The name of a request header.</param>
/// <param name="Secret">Its value.</param>
internal sealed record PeerAccess(string Header, string Secret)
{
    /// <summary>The gRPC service. Hosts that share a port have different ones.</summary>
    public string Service { get; init; } = PeerProtocol.Service;

    /// <summary>The host's number at a port that takes <see cref="PlainStreams"/>, or null. They are never encrypted.</summary>
    public byte? PlainHost { get; init; }

    /// <summary>See <see cref="PeerProtocol.QueueBytesMax"/>.</summary>
    public long QueueBytesMax { get; init; } = PeerProtocol.QueueBytesMax;

    /// <summary>Encrypts a new connection, or throws <see cref="IOException"/>. Null for clear text.</summary>
    public Func<Stream, EndPoint, CancellationToken, Task<Stream>>? Encrypt { get; init; }
}
