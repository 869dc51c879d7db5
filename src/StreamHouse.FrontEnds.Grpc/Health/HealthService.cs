using Grpc.Core;
using Grpc.Health.V1;
using Grpc.HealthCheck;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Health;

namespace StreamHouse.FrontEnds.Grpc.Health;

/// <summary>The standard gRPC health service. All services are serving while the server is ready.</summary>
internal sealed class HealthService(ReadinessProbe probe, IHostApplicationLifetime lifetime, TimeProvider clock) : HealthServiceImpl
{
    /// <summary>The services with a status. The empty name stands for the whole server.</summary>
    /// <remarks>The descriptors have these names too. But they are built by reflection on all messages, which would delay the first call.</remarks>
    private static readonly string[] Names =
    [
        "",
        .. new[]
        {
            nameof(AdminService), nameof(ClusterService), nameof(ConsumerService), nameof(ReplicaService), nameof(RecoveryService),
            nameof(MirrorService), nameof(GroupService), nameof(ProducerService), nameof(SecurityService), nameof(ElasticityService),
            nameof(QueueService),
        }.Select(name => $"streamhouse.v1.{name}"),
    ];

    private static readonly TimeSpan WatchInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private volatile bool _isStopping;

    /// <summary>Marks all services as not serving from now on, and notifies watchers.</summary>
    public void NoteStopping()
    {
        _isStopping = true;
        Publish(isReady: false);
    }

    public override async Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context)
    {
        await RefreshAsync(request);
        return await base.Check(request, context);
    }

    /// <summary>Like the base class, but also ends when the server stops, and not only when the client does.</summary>
    public override async Task Watch(HealthCheckRequest request, IServerStreamWriter<HealthCheckResponse> responseStream, ServerCallContext context)
    {
        try
        {
            await RefreshAsync(request);
            Task watching = base.Watch(request, responseStream, context).WaitAsync(lifetime.ApplicationStopping);
            using PeriodicTimer timer = new(WatchInterval, clock);
            while (await Task.WhenAny(watching, timer.WaitForNextTickAsync().AsTask()) != watching)
            {
                await RefreshAsync(request);
            }
            await watching;
        }
        catch (OperationCanceledException) when (lifetime.ApplicationStopping.IsCancellationRequested)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "The server is shutting down."));
        }
    }

    // The stores are only checked on request, because each check of a bucket costs money.
    private async Task RefreshAsync(HealthCheckRequest request)
    {
        if (!_isStopping && Names.Contains(request.Service))
        {
            Publish((await probe.CheckAsync()).WantsClients);
        }
    }

    private void Publish(bool isReady)
    {
        lock (_lock)
        {
            bool isServing = isReady && !_isStopping;
            foreach (string name in Names)
            {
                SetStatus(name, isServing ? HealthCheckResponse.Types.ServingStatus.Serving : HealthCheckResponse.Types.ServingStatus.NotServing);
            }
        }
    }
}
