using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

/// <summary>Runs a test's code in the middle of the client's work, where another thread could run.</summary>
internal sealed class InterruptedTransport(IClientTransport inner) : IClientTransport
{
    /// <summary>Sees each request after its response has arrived. It can lose that response by throwing.</summary>
    public Action<object>? AfterEachCall { get; set; }

    /// <summary>Holds back the response to each request until its task completes.</summary>
    public Func<object, Task>? DelayOf { get; set; }

    /// <summary>Runs once, when the server has answered the next look-up of a topic. The client gets that answer when the task completes.</summary>
    public Func<Task>? AfterNextLookUp { get; set; }

    /// <summary>Runs once, before the server gets the next commit of offsets. The server gets it when the task completes.</summary>
    public Func<Task>? BeforeNextCommit { get; set; }

    /// <summary>Runs once, when the client frees the next message of a subscription.</summary>
    public Action? OnNextFree { get; set; }

    /// <summary>Takes the place of the server's answer to the next batch.</summary>
    public Task<ProduceOutcome>? NextAnswer { get; set; }

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        if (request is CommitGroupOffsetsRequest && BeforeNextCommit is { } delay)
        {
            BeforeNextCommit = null;
            await delay();
        }
        TResponse response = await inner.CallAsync(method, request, timeout, ct);
        AfterEachCall?.Invoke(request);
        await (DelayOf?.Invoke(request) ?? Task.CompletedTask);
        if (request is GetTopicRequest && AfterNextLookUp is { } interruption)
        {
            AfterNextLookUp = null;
            await interruption();
        }
        return response;
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call)
    {
        Task<ProduceOutcome> real = inner.ProduceAsync(call);
        Task<ProduceOutcome> answer = NextAnswer ?? real;
        NextAnswer = null;
        return answer;
    }

    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => inner.WatchClusterAsync(ct);

    public IDeliveryStream Subscribe(SubscribeRequest request) => new Subscription(this, inner.Subscribe(request));

    public ValueTask DisposeAsync() => default;

    private sealed class Subscription(InterruptedTransport transport, IDeliveryStream inner) : IDeliveryStream
    {
        public bool IsAccepted => inner.IsAccepted;

        public async ValueTask<Delivery?> ReadAsync(CancellationToken ct) => await inner.ReadAsync(ct) is { } read
            ? new Delivery(new Owner(transport)) { Partition = read.Partition, NextOffset = read.NextOffset, Batches = read.Batches }
            : null;

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }

    private sealed class Owner(InterruptedTransport transport) : IDisposable
    {
        public void Dispose()
        {
            Action? interruption = transport.OnNextFree;
            transport.OnNextFree = null;
            interruption?.Invoke();
        }
    }
}
