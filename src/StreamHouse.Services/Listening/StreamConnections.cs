using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace StreamHouse.Services.Listening;

/// <summary>Gives a web server the connections that another listener has accepted. It takes none unless that server runs. Thread-safe.</summary>
internal sealed class StreamConnections : IConnectionListenerFactory, IConnectionListener, IMemoryPoolFeature
{
    private const int BufferBytes = 32 << 10;

    private readonly Channel<Connection> _waiting = Channel.CreateUnbounded<Connection>();
    private volatile bool _isBound;

    /// <summary>The address of the other listener.</summary>
    public IPEndPoint Address { get; set; } = new(IPAddress.Loopback, 0);

    /// <summary>The web server sets this before it binds.</summary>
    public MemoryPool<byte> MemoryPool { get; set; } = MemoryPool<byte>.Shared;

    public EndPoint EndPoint => Address;

    /// <summary>Completes when the web server is done with the stream. The caller then disposes it.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="abort">Ends its reads and writes.</param>
    /// <param name="local">This end.</param>
    /// <param name="remote">The other end.</param>
    public Task ServeAsync(Stream stream, Action abort, EndPoint local, EndPoint remote)
    {
        Connection connection = new(stream, abort) { LocalEndPoint = local, RemoteEndPoint = remote };
        connection.Features.Set<IMemoryPoolFeature>(this);
        return _isBound && _waiting.Writer.TryWrite(connection) ? connection.Ended : Task.CompletedTask;
    }

    public ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _isBound = true;
        return new(this);
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _waiting.Reader.WaitToReadAsync(cancellationToken) && _waiting.Reader.TryRead(out Connection? next) ? next : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _waiting.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    private sealed class Connection : ConnectionContext, IDuplexPipe
    {
        private readonly Action _abort;
        private readonly CancellationTokenSource _closed = new();
        private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Connection(Stream stream, Action abort)
        {
            Input = PipeReader.Create(stream, new(bufferSize: BufferBytes, leaveOpen: true, useZeroByteReads: true));
            Output = PipeWriter.Create(stream, new(minimumBufferSize: BufferBytes, leaveOpen: true));
            (_abort, Transport, ConnectionClosed) = (abort, this, _closed.Token);
        }

        public Task Ended => _ended.Task;

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override string ConnectionId { get; set; } = Guid.NewGuid().ToString("N");

        public override IFeatureCollection Features { get; } = new FeatureCollection();

        public override IDictionary<object, object?> Items { get; set; } = new Dictionary<object, object?>();

        public override IDuplexPipe Transport { get; set; }

        public override void Abort(ConnectionAbortedException abortReason)
        {
            _abort();
            _ = _closed.CancelAsync();
        }

        public override ValueTask DisposeAsync()
        {
            Abort();
            _ended.TrySetResult();
            return base.DisposeAsync();
        }
    }
}
