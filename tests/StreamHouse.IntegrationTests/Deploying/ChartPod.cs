using k8s.Models;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>A pod of a <see cref="ChartSite"/>.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Its own loopback address.</param>
/// <param name="Template">What the chart has rendered.</param>
/// <param name="Subdomain">The Service that gives it a name. Null outside a StatefulSet.</param>
internal sealed record ChartPod(string Name, string Address, V1PodTemplateSpec Template, string? Subdomain)
{
    public V1Container Container => Template.Spec.Containers.Single();

    /// <summary>Its latest server. Null before the first start.</summary>
    public ServerProcess? Process { get; set; }

    public int PortOf(string name) => Container.Ports.Single(port => port.Name == name).ContainerPort;
}
