using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Options;
using StreamHouse.Services.Listening;

namespace StreamHouse.Hosting.Clusters;

/// <summary>
/// Lets two web servers share the peer port if it has TLS. The node's server starts before the engine, and the engine's after it. Nodes offer
/// <see cref="NodeProtocol"/> in their first TLS record, which is not encrypted. Each server then makes its own handshake.
/// </summary>
internal sealed class PortSplitter : IAsyncDisposable
{
    private const int RecordHeaderBytes = 5;

    private static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(5);

    private readonly IConnectionListener _listener;
    private readonly Share _node;
    private readonly Share _engine;
    private readonly Task _accepting;

    private PortSplitter(IConnectionListener listener)
    {
        (_listener, _node, _engine) = (listener, new(listener.EndPoint), new(listener.EndPoint));
        _accepting = AcceptAsync();
    }

    public static SslApplicationProtocol NodeProtocol { get; } = new("streamhouse-node");

    public IConnectionListenerFactory Node => _node;

    public IConnectionListenerFactory Engine => _engine;

    /// <exception cref="Services.Starting.StartupException">The address cannot be bound.</exception>
    public static async Task<PortSplitter> OpenAsync(WebEndpoint endpoint, ILoggerFactory logs)
    {
        SocketTransportFactory sockets = new(Options.Create(new SocketTransportOptions()), logs);
        try
        {
            return new(await new BoundedTransport(endpoint.Name, endpoint.ConnectionsMax, sockets, logs).BindAsync(endpoint.Address));
        }
        catch (Exception e) when (e is IOException or SocketException or AddressInUseException)
        {
            throw BindFailures.Explain(endpoint.Name, endpoint.Setting, endpoint.Address, e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _listener.UnbindAsync();
        await _accepting;
        await _listener.DisposeAsync();
    }

    /// <summary>Looks at the first record, and leaves it in the connection.</summary>
    private static async Task<bool> IsOfNodeAsync(PipeReader input)
    {
        using CancellationTokenSource late = new(HelloTimeout);
        for (long seen = 0; ;)
        {
            ReadResult read = await input.ReadAsync(late.Token);
            ReadOnlySequence<byte> buffer = read.Buffer;
            byte[] bytes = buffer.Slice(0, Math.Min(buffer.Length, RecordHeaderBytes + ushort.MaxValue)).ToArray();
            bool isTls = bytes is [0x16, ..];
            if (read.IsCompleted || !isTls || (bytes.Length >= RecordHeaderBytes && bytes.Length >= RecordHeaderBytes + (bytes[3] << 8) + bytes[4]))
            {
                input.AdvanceTo(buffer.Start, buffer.GetPosition(seen));

                // The node's server runs first, so it also gets the clear text of a node without a certificate, and logs that.
                return !isTls || bytes.AsSpan().IndexOf(NodeProtocol.Protocol.Span) >= 0;
            }
            seen = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
        }
    }

    private async Task AcceptAsync()
    {
        while (await _listener.AcceptAsync() is { } connection)
        {
            _ = SortAsync(connection);
        }
    }

    private async Task SortAsync(ConnectionContext connection)
    {
        try
        {
            if ((await IsOfNodeAsync(connection.Transport.Input) ? _node : _engine).TryTake(connection))
            {
                return;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or SocketException)
        {
            // The other end has sent no greeting.
        }
        await connection.DisposeAsync();
    }

    /// <summary>The connections of one server. It takes none before that server has started.</summary>
    private sealed class Share(EndPoint address) : IConnectionListenerFactory, IConnectionListener
    {
        private readonly Channel<ConnectionContext> _waiting = Channel.CreateUnbounded<ConnectionContext>();
        private volatile bool _isBound;

        public EndPoint EndPoint => address;

        public bool TryTake(ConnectionContext connection) => _isBound && _waiting.Writer.TryWrite(connection);

        public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
        {
            _isBound = true;
            return new(this);
        }

        public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
            await _waiting.Reader.WaitToReadAsync(cancellationToken) && _waiting.Reader.TryRead(out ConnectionContext? next) ? next : null;

        public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

        public ValueTask DisposeAsync()
        {
            _waiting.Writer.TryComplete();
            return ValueTask.CompletedTask;
        }
    }
}
