using System.IO.Pipelines;
using Grpc.Core;

namespace StreamHouse.FrontEnds.Grpc;

/// <summary>Collects the responses of a stream and sends them together. The gRPC library would send each one separately. For one writer.</summary>
internal sealed class ResponseBuffer<T>
{
    private readonly IServerStreamWriter<T> _responses;
    private readonly PipeWriter _output;
    private readonly CancellationToken _cancelled;

    public ResponseBuffer(IServerStreamWriter<T> responses, ServerCallContext context, PipeWriter? output = null)
    {
        _responses = responses;
        _responses.WriteOptions = new WriteOptions(WriteFlags.BufferHint);
        _output = output ?? context.GetHttpContext().Response.BodyWriter;
        _cancelled = context.CancellationToken;
    }

    /// <summary>Bytes that wait for <see cref="FlushAsync"/>.</summary>
    public long PendingBytes => _output.UnflushedBytes;

    /// <summary>Encodes a response. The next <see cref="FlushAsync"/> sends it.</summary>
    public Task AddAsync(T response) => _responses.WriteAsync(response);

    /// <summary>Sends the responses. Waits while the client's window is full.</summary>
    /// <exception cref="OperationCanceledException">The client is gone, or the deadline has passed.</exception>
    public async ValueTask FlushAsync()
    {
        await _output.FlushAsync(CancellationToken.None);
        _cancelled.ThrowIfCancellationRequested();
    }
}
