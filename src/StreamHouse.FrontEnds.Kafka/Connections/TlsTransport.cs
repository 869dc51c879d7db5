using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>A TLS connection after its handshake.</summary>
internal sealed class TlsTransport(ClientStream connection, SslStream stream) : Transport
{
    // The payload of one TLS record.
    private const int RecordBytes = 16 * 1024;

    /// <summary>The client's certificate, which the handshake has verified. Null if it has shown none.</summary>
    public X509Certificate2? Certificate => stream.RemoteCertificate as X509Certificate2;

    /// <summary>Performs the handshake.</summary>
    /// <param name="connection">The connection, which the transport owns from now on.</param>
    /// <param name="options">The server's handshake options.</param>
    /// <param name="ct">Cancels the handshake.</param>
    public static async Task<TlsTransport> AcceptAsync(ClientStream connection, SslServerAuthenticationOptions options, CancellationToken ct)
    {
        SslStream stream = new(connection);
        try
        {
            await stream.AuthenticateAsServerAsync(options, ct);
            return new TlsTransport(connection, stream);
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    public override ValueTask<int> ReceiveAsync(Memory<byte> buffer, bool isRest) => stream.ReadAsync(buffer, CancellationToken.None);

    public override async ValueTask SendAsync(ReplyBuffer pieces)
    {
        if (pieces.Bytes <= RecordBytes)
        {
            await SendJoinedAsync(pieces).ConfigureAwait(false);
            return;
        }
        await CurrentWork.MayBeLongAsync();
        foreach (ArraySegment<byte> piece in pieces.Pieces)
        {
            await stream.WriteAsync(piece, CancellationToken.None);
            pieces.NoteProgress(piece.Count);
        }
    }

    public override void StopReceiving() => connection.StopReceiving();

    public override ValueTask<int> ReceiveLateAsync(Memory<byte> buffer) => connection.ReceiveLateAsync(buffer);

    public override async ValueTask FinishAsync()
    {
        await stream.ShutdownAsync();
        Shutdown(connection.Socket, SocketShutdown.Send);
    }

    // Dispose the socket, not the stream. The stream must not be disposed during a read, and garbage collection suffices for it.
    public override void Dispose() => connection.Abort();

    private async ValueTask SendJoinedAsync(ReplyBuffer pieces)
    {
        byte[] joined = ArrayPool<byte>.Shared.Rent((int)pieces.Bytes);
        int length = 0;
        for (int i = 0; i < pieces.Pieces.Count; i++)
        {
            pieces.Pieces[i].CopyTo(joined, length);
            length += pieces.Pieces[i].Count;
        }
        await stream.WriteAsync(joined.AsMemory(0, length), CancellationToken.None).ConfigureAwait(false);
        ArrayPool<byte>.Shared.Return(joined);
    }
}
