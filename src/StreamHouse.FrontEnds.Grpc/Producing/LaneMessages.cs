using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Grpc.Limits;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.FrontEnds.Grpc.Producing;

/// <summary>Reads and writes the messages of a lane in place of the gRPC library. For one reader and one writer.</summary>
internal sealed class LaneMessages(ConnectionContext lane, BufferPool buffers, int requestBytesMax)
    : IAsyncStreamReader<IncomingProduce>, IServerStreamWriter<ProduceStreamResponse>, IAsyncDisposable
{
    private static readonly TimeSpan CloseWait = TimeSpan.FromSeconds(1);

    private readonly ConnectionPool _memory = lane.Features.GetRequiredFeature<ConnectionPool>();
    private readonly PipeReader _input = lane.Transport.Input;
    private readonly byte[] _prefix = new byte[LaneFormat.PrefixBytes];

    /// <summary>Writes to the socket itself, unless TLS lies in between. Kestrel's pipe would wake another thread for that.</summary>
    public PipeWriter Output { get; } = !LaneTickets.UsesTls(lane.Features) && lane.Features.Get<IConnectionSocketFeature>() is { } own
        ? PipeWriter.Create(new NetworkStream(own.Socket))
        : lane.Transport.Output;

    /// <summary>The caller must dispose of each request.</summary>
    public IncomingProduce Current { get; private set; } = null!;

    public WriteOptions? WriteOptions { get; set; }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        await ReadExactlyAsync(_prefix, cancellationToken);
        uint bytes = BinaryPrimitives.ReadUInt32BigEndian(_prefix);
        if (bytes > Math.Min(requestBytesMax, BufferPool.RentBytesMax))
        {
            throw new RpcException(new Status(
                StatusCode.ResourceExhausted, $"The request has {bytes} bytes, but Grpc:RequestMessageBytesMax is {requestBytesMax}."));
        }
        BufferSlice encoded = new(buffers.Rent((int)bytes), 0, (int)bytes);
        _memory.Add(encoded.Length);
        try
        {
            await ReadExactlyAsync(encoded.Memory, cancellationToken);
            Current = IncomingProduce.Decode(encoded);
            return true;
        }
        finally
        {
            _memory.Add(-encoded.Length);
            encoded.Owner.Release();
        }
    }

    public Task WriteAsync(ProduceStreamResponse message)
    {
        LaneFormat.Write(Output, message);
        return Task.CompletedTask;
    }

    /// <summary>Lets the client close first. Unread requests would otherwise reset the connection, and destroy the last responses.</summary>
    public async ValueTask DisposeAsync()
    {
        using CancellationTokenSource wait = new(CloseWait);
        try
        {
            await Output.WriteAsync(LaneFormat.End.ToArray(), wait.Token);
            await _input.CopyToAsync(Stream.Null, wait.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or IOException)
        {
            // Kestrel closes the connection when the ticket ends.
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask ReadExactlyAsync(Memory<byte> target, CancellationToken ct)
    {
        while (!target.IsEmpty)
        {
            ReadResult read = await _input.ReadAsync(ct);
            ReadOnlySequence<byte> part = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, target.Length));
            part.CopyTo(target.Span);
            target = target[(int)part.Length..];
            _input.AdvanceTo(part.End);
            if (read.IsCompleted && !target.IsEmpty)
            {
                throw new EndOfStreamException("The client has closed its lane.");
            }
        }
    }
}
