using System.Net;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Loops;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Hosting.Ports;

/// <summary>Everything that a host needs besides its log: threads, time, random numbers and links. A simulation replaces all of it.</summary>
internal interface IHostPorts : IHostLoops
{
    /// <summary>Whether the host's own awaits resume in the context of the caller that started it.</summary>
    bool KeepsContext => false;

    void FillRandom(Span<byte> bytes);

    IPeerLink CreateLink(EndPoint address, Lane lane, Greeting greeting, ITransportEvents events);

    /// <summary>Passes the streams of the peers to <paramref name="events"/>, until the result is disposed.</summary>
    Task<IAsyncDisposable> ListenAsync(RaftHostOptions options, ITransportEvents events, CancellationToken ct);
}
