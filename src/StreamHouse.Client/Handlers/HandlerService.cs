using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client.Async;

namespace StreamHouse.Client.Handlers;

/// <summary>Runs a consumer's handlers while the host runs. The topic and its redriven letters share the runners.</summary>
internal sealed class HandlerService : BackgroundService, IHealthCheck
{
    private readonly RecordRunners _runners;
    private readonly HandlerMember[] _members;
    private readonly CancellationToken _hostStopping;

    public HandlerService(IServiceProvider services, StreamHouseClient client, HandlerSet handlers)
    {
        Pipeline = new Pipeline(services, client, handlers);
        _runners = new RecordRunners(Pipeline);
        _members = [new(Pipeline, _runners, handlers.Topic), new(Pipeline, _runners, Redrives.TopicOf(handlers.Topic, handlers.Group))];
        _hostStopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
    }

    public Pipeline Pipeline { get; }

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        string.Join(' ', _members.SelectMany(member => member.Failures).Append(Pipeline.Trouble).OfType<string>().Distinct())
            is { Length: > 0 } failures ? HealthCheckResult.Degraded(failures) : HealthCheckResult.Healthy());

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // A host stops its services one after the other, but has only 30 s for all of them.
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, _hostStopping);
        Task[] running = Array.ConvertAll(_members, member => member.RunAsync(ending.Token));
        // An unexpected error of one member must reach the host.
        await Task.WhenAny(running).OffContext();
        await ending.CancelAsync().OffContext();
        await Task.WhenAll(running).EndOffContext();
        _runners.Complete();
        await Pipeline.CloseAsync().OffContext();
        await Task.WhenAll(running).OffContext();
    }
}
