using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;
using StreamHouse.Tests.Client;

namespace StreamHouse.IntegrationTests.Outbox;

/// <summary>A real connection that shows a test each request before it is sent, and each response before it is returned.</summary>
internal sealed class HookedTransport(IClientTransport real, Func<IMessage, Task> hook) : IClientTransport
{
    public static StreamHouseClient Connect(string address, Func<IMessage, Task> hook)
    {
        StreamHouseClientOptions options = PatientClient.Options(address);
        HookedTransport transport = new(new GrpcTransport(address, options, TimeProvider.System, NullLogger.Instance, null), hook);
        return new(options, transport, TimeProvider.System, Random.Shared, NullLoggerFactory.Instance);
    }

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        await hook(request);
        TResponse response = await real.CallAsync(method, request, timeout, ct);
        await hook(response);
        return response;
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call) => real.ProduceAsync(call);

    public IDeliveryStream Subscribe(SubscribeRequest request) => real.Subscribe(request);

    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => real.WatchClusterAsync(ct);

    public ValueTask DisposeAsync() => real.DisposeAsync();
}
