using StreamHouse.IntegrationTests.Fleet;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser.Places;

/// <summary>Two agents behind the guide's nginx.</summary>
public sealed class BalancedFleet(S3Gateway gateway) : ConsolePlace
{
    private TestFleet? _fleet;
    private LoadBalancer? _nginx;

    public override async ValueTask InitializeAsync()
    {
        S3Server s3 = new(gateway);
        await s3.InitializeAsync();
        _fleet = await TestSite.Busy.With(Settings).StartFleetAsync(s3, nodes: 2);
        _nginx = await LoadBalancer.StartNginxAsync(_fleet);
        (Http, Grpc, Servers) = (_nginx.Http, new Uri(_fleet.Nodes[0].Grpc), [.. _fleet.Nodes.Select(node => node.Http)]);
    }

    protected override async ValueTask StopAsync()
    {
        await (_nginx?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_fleet?.DisposeAsync() ?? ValueTask.CompletedTask);
    }
}
