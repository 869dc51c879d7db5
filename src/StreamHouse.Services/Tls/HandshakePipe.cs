using System.IO.Pipelines;

namespace StreamHouse.Services.Tls;

/// <summary>Notices when the other end leaves during a TLS handshake. Kestrel does not say why a handshake has failed.</summary>
internal sealed class HandshakePipe(IDuplexPipe connection) : PipeReader, IDuplexPipe
{
    private readonly PipeReader _input = connection.Input;
    private bool _isWatching = true;

    /// <summary>Whether the handshake waited for bytes that never came. A client that refuses the certificate sends an alert instead.</summary>
    public bool WasAbandoned { get; private set; }

    public PipeReader Input => this;

    public PipeWriter Output => connection.Output;

    public void StopWatching() => _isWatching = false;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        _isWatching ? WatchAsync(cancellationToken) : _input.ReadAsync(cancellationToken);

    public override bool TryRead(out ReadResult result) => _input.TryRead(out result);

    public override void AdvanceTo(SequencePosition consumed) => _input.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => _input.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private async ValueTask<ReadResult> WatchAsync(CancellationToken ct)
    {
        // A reset or a timeout throws, and leaves this set.
        WasAbandoned = true;
        ReadResult result = await _input.ReadAsync(ct);
        WasAbandoned = result.Buffer.IsEmpty;
        return result;
    }
}
