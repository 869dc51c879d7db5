using StreamHouse.Raft.Hosting.Identity;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>What the transport reports to its node. The calls come from any thread.</summary>
internal interface ITransportEvents
{
    /// <summary>A peer opens a stream. Returns null to accept it.</summary>
    Task<Refusal?> OnGreetingAsync(Greeting greeting);

    /// <summary>A frame has arrived. Its bytes are valid only during the call. Returns false if the sender is no longer a peer.</summary>
    /// <exception cref="InvalidDataException">The frame is malformed.</exception>
    bool OnFrame(NodeId from, ReadOnlySpan<byte> frame);

    /// <summary>Returns memory of a slab into which the transport can receive a frame, or null. The transport releases it.</summary>
    Memory<byte>? TryRentFrame(NodeId from, int bytes) => null;

    /// <summary>Like <see cref="OnFrame"/>, for memory of <see cref="TryRentFrame"/>. Its entries stay where they are.</summary>
    bool OnRentedFrame(NodeId from, ReadOnlyMemory<byte> frame) => OnFrame(from, frame.Span);

    /// <summary>A peer has accepted a stream of this node. Earlier messages may be lost.</summary>
    void OnAccepted(NodeId peer);

    /// <summary>A peer has refused a stream of this node.</summary>
    void OnRefused(NodeId peer, Refusal refusal);

    /// <summary>The peer's port refuses connections, so its process has ended.</summary>
    void OnPortClosed(NodeId peer);

    /// <summary>A link has ended with an unexpected exception. It does not connect again.</summary>
    void OnFailed(Exception failure);
}
