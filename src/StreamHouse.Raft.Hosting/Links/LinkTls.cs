using System.Net.Security;

namespace StreamHouse.Raft.Hosting.Links;

/// <summary>TLS over a <see cref="LinkSocket"/>. Only its asynchronous methods may be used.</summary>
internal sealed class LinkTls(LinkSocket socket) : SslStream(socket)
{
    public LinkSocket Socket => socket;

    /// <summary>Encrypts bytes that may wait for a flush.</summary>
    public ValueTask GatherAsync(ReadOnlyMemory<byte> bytes) => base.WriteAsync(bytes, CancellationToken.None);

    /// <summary>Sends at once, because HTTP's client never flushes.</summary>
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await GatherAsync(buffer).ConfigureAwait(false);
        await socket.FlushAsync(cancellationToken).ConfigureAwait(false);
    }
}
