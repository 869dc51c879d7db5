using System.Net;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Browser.Places;

/// <summary>A Raft cluster of real processes, with TLS on all ports. The browser goes to node a.</summary>
public sealed class ThreeNodes : ConsolePlace
{
    private readonly ClusterSite _site = TestSite.Busy.CreateClusterSite(voters: 3);
    private ServerProcess[] _nodes = [];

    public override async ValueTask InitializeAsync()
    {
        using TestAuthority authority = new(_site.PathOf(), "authority") { Address = IPAddress.Loopback };
        (string certificate, string key) = authority.Issue("node");
        _site.Shared.AddRange([.. Settings, $"TlsCertificatePath={certificate}", $"TlsKeyPath={key}", "Cluster:Tick", "StartTimeout=2m"]);
        _nodes = [.. _site.Seeds.Select(name => _site.NodeOf(name).LaunchProcess())];
        await Task.WhenAll(_nodes.Select(node => node.WaitUntilReadyAsync()));
        (Http, Grpc, Servers, Authority) = (_nodes[0].Http, _nodes[0].Grpc, [.. _nodes.Select(node => node.Http)], authority.Path);
        await RunAsync("node check a --wait");
    }

    public Task KillOthersAsync() => Task.WhenAll(_nodes.Skip(1).Select(node => node.KillAsync()));

    protected override async ValueTask StopAsync()
    {
        foreach (ServerProcess node in _nodes)
        {
            await node.DisposeAsync();
        }
        _site.Dispose();
    }
}
