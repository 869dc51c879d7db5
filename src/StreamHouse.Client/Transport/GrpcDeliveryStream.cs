using System.Buffers;
using Grpc.Core;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Client.Transport;

/// <summary>A subscription over gRPC.</summary>
internal sealed class GrpcDeliveryStream(CallInvoker server, SubscribeRequest request) : IDeliveryStream
{
    private static readonly Method<SubscribeRequest, Delivery> Subscribe = ConsumerService.Subscribe.WithResponses(
        new Marshaller<Delivery>(static (_, _) => throw new NotSupportedException("Only servers send deliveries."), Read));

    private AsyncServerStreamingCall<Delivery>? _call;

    public bool IsAccepted => _call?.ResponseHeadersAsync.IsCompletedSuccessfully == true;

    public async ValueTask<Delivery?> ReadAsync(CancellationToken ct)
    {
        try
        {
            _call ??= server.AsyncServerStreamingCall(Subscribe, null, default, request);
            return await _call.ResponseStream.MoveNext(ct).OffContext() ? _call.ResponseStream.Current : null;
        }
        catch (Exception e) when (ErrorMapping.IsOfCall(e))
        {
            ct.ThrowIfCancellationRequested();
            throw ErrorMapping.ToException(e);
        }
    }

    public ValueTask DisposeAsync()
    {
        _call?.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Copies a message once, to pooled memory. The generated parser would allocate an array for the batches.</summary>
    private static Delivery Read(DeserializationContext context)
    {
        IMemoryOwner<byte> owner = MemoryPool<byte>.Shared.Rent(context.PayloadLength);
        try
        {
            Memory<byte> encoded = owner.Memory[..context.PayloadLength];
            context.PayloadAsReadOnlySequence().CopyTo(encoded.Span);
            SubscribeResponse message = new();
            Range batches = LargeField.MergeOthers(message, SubscribeResponse.BatchesFieldNumber, encoded.Span) ?? ..0;
            return new Delivery(owner)
            {
                Partition = message.Partition,
                TopicId = message.TopicId,
                IsHeartbeat = message.Heartbeat,
                HighWatermark = message.HighWatermark,
                NextOffset = message.NextOffset,
                History = message.History,
                OtherHistories = message.OtherHistories.Count > 0 ? message.OtherHistories : null,
                IsReplaced = message.Replaced,
                SplitPartitions = message.SplitPartitions,
                Ancestors = message.Ancestors.Count > 0 ? message.Ancestors : null,
                Error = message.Error is { } error ? ErrorMapping.ToException(error) : null,
                ColdServers = message.ColdServers.Count > 0 ? message.ColdServers : null,
                Batches = encoded[batches],
            };
        }
        catch
        {
            owner.Dispose();
            throw;
        }
    }
}
