using System.Net;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>The probes of the manifests and the health check of the images.</summary>
public sealed class ProbeTests(S3Gateway gateway)
{
    [Fact]
    public async Task They_pass_with_mutual_TLS_and_their_port_serves_nothing_else()
    {
        CancellationToken ct = TestContext.Current.CancellationToken;
        await using Site site = await Site.CreateAsync(gateway);
        using TestAuthority authority = new(site.Folder, "ca");
        Dictionary<string, string> variables = VariablesOf("streamhouse");
        (variables["STREAMHOUSE_TLS_CERTIFICATE_PATH"], variables["STREAMHOUSE_TLS_KEY_PATH"]) = authority.Issue("server");
        variables["STREAMHOUSE_TLS_AUTHORITY_PATH"] = authority.Path;
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

        ServerProcess server = await site.StartAsync("alone", variables);

        server.Http.Scheme.ShouldBe("https");
        string check = Instructions("streamhouse", "HEALTHCHECK").Single();
        Uri ready = new UriBuilder(JsonNode.Parse(check[check.IndexOf('[', StringComparison.Ordinal)..]).Texts()[^1]) { Host = server.Http.Host }.Uri;
        foreach (Uri url in ProbesOf("agent", server).Concat(ProbesOf("api", server)).Append(ready))
        {
            await Eventually.TrueAsync(async () => (await http.GetAsync(url, ct)).IsSuccessStatusCode, $"{url}");
        }
        foreach (string path in (string[])["/", "/metrics", "/v1/topics"])
        {
            (await http.GetAsync(new Uri(ready, path), ct)).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        }
    }

    private static IEnumerable<Uri> ProbesOf(string file, ServerProcess server) =>
        from resource in KubernetesYaml.LoadAllFromString(Read($"kubernetes/{file}.yaml"))
        from container in ((resource as V1Deployment)?.Spec.Template ?? (resource as V1StatefulSet)?.Spec.Template)?.Spec.Containers ?? []
        from probe in new[] { container.StartupProbe, container.LivenessProbe, container.ReadinessProbe }
        let port = container.Ports.Single(p => p.Name == probe.HttpGet.Port.Value).ContainerPort
        select new Uri($"{probe.HttpGet.Scheme ?? "http"}://{server.Http.Host}:{port}{probe.HttpGet.Path}");
}
