using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.Async;

namespace StreamHouse.Client;

/// <summary>Adds the registration of a service's instance to a service collection.</summary>
public static class StreamHouseDiscoveryServices
{
    /// <summary>
    /// Registers an instance after the host has started, and unregisters it before the host stops. The host does not wait for StreamHouse. The health
    /// check <c>streamhouse:service:NAME:ADDRESS</c> is degraded while the registration fails.
    /// </summary>
    /// <param name="sessionTimeout">See <see cref="ServiceDirectory.RegisterAsync"/>.</param>
    /// <param name="clientName">The name that <c>AddStreamHouse</c> has given the client, or null.</param>
    public static IServiceCollection AddServiceInstance(
        this IServiceCollection services, ServiceInstance instance, TimeSpan? sessionTimeout = null, string? clientName = null)
    {
        ArgumentNullException.ThrowIfNull(instance);
        string name = $"{clientName ?? "streamhouse"}:service:{instance.Service}:{instance.Address}";
        StreamHouseConsumerServices.WorkerOf(
            services, name, clientName, instance, (_, client, _) => new HostedInstance(client.Services.Prepare(instance, sessionTimeout)));
        return services;
    }

    private sealed class HostedInstance(ServiceRegistration registration) : IHostedLifecycleService, IHealthCheck, IAsyncDisposable, IDisposable
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken)
        {
            registration.Start();
            return Task.CompletedTask;
        }

        public Task StoppingAsync(CancellationToken cancellationToken) => registration.UnregisterAsync();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(registration.Problem is { } problem ? HealthCheckResult.Degraded(problem) : HealthCheckResult.Healthy());

        public ValueTask DisposeAsync() => registration.DisposeAsync();

        public void Dispose() => BlockingDispose.Run(this);
    }
}
