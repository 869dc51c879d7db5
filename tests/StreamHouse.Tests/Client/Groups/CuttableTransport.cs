using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client.Groups;

/// <summary>One client's connection to a cluster. While it is cut, requests fail and the server receives nothing.</summary>
internal sealed class CuttableTransport(IClientTransport inner) : IClientTransport
{
    public bool IsCut { get; set; }

    /// <summary>Holds back the responses to joins until it completes.</summary>
    public Task JoinDelay { get; set; } = Task.CompletedTask;

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        ThrowIfCut();
        TResponse response = await inner.CallAsync(method, request, timeout, ct);
        await (request is JoinGroupRequest ? JoinDelay.WaitAsync(ct) : Task.CompletedTask);
        ThrowIfCut();
        return response;
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call) => inner.ProduceAsync(call);

    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => inner.WatchClusterAsync(ct);

    public IDeliveryStream Subscribe(SubscribeRequest request) => inner.Subscribe(request);

    public ValueTask DisposeAsync() => default;

    private void ThrowIfCut()
    {
        if (IsCut)
        {
            throw new StreamHouseException(StreamHouseErrorCode.Unavailable, "The network is cut.", isRetriable: true, isOutcomeUnknown: true);
        }
    }
}
