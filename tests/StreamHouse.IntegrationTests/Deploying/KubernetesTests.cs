using System.Globalization;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>deploy/kubernetes as Kubernetes' client reads it. Unknown fields are errors.</summary>
public sealed partial class KubernetesTests(S3Gateway gateway)
{
    private readonly List<object> _all =
    [
        .. Yaml(Read("kubernetes/kustomization.yaml"))["resources"].Texts().Append("cold.yaml")
            .SelectMany(file => KubernetesYaml.LoadAllFromString(Read($"kubernetes/{file}"), strict: true)),
    ];

    private V1StatefulSet Agents => _all.OfType<V1StatefulSet>().Single(s => s.Name() == "streamhouse-agent");

    private V1StatefulSet Colds => _all.OfType<V1StatefulSet>().Single(s => s.Name() == "streamhouse-cold");

    private V1Deployment Apis => _all.OfType<V1Deployment>().Single();

    [Fact]
    public void A_misspelled_field_is_noticed() => Should.Throw<YamlDotNet.Core.YamlException>(() =>
        KubernetesYaml.LoadAllFromString(Read("kubernetes/api.yaml").Replace("livenessProbe", "liveProbe", StringComparison.Ordinal), strict: true));

    [Fact]
    [Quick]
    public void Each_kind_of_server_has_a_service_a_budget_an_autoscaler_and_time_to_stop()
    {
        Check(Agents.Kind, Agents.Name(), Agents.Spec.Selector, Agents.Spec.Template).ShouldBe(Agents.Spec.ServiceName);
        Check(Colds.Kind, Colds.Name(), Colds.Spec.Selector, Colds.Spec.Template).ShouldBe(Colds.Spec.ServiceName);
        Check(Apis.Kind, Apis.Name(), Apis.Spec.Selector, Apis.Spec.Template).ShouldBe("streamhouse");

        string Check(string kind, string name, V1LabelSelector selector, V1PodTemplateSpec pod)
        {
            Selects(selector.MatchLabels).ShouldBeTrue();
            _all.OfType<V1PodDisruptionBudget>().Count(b => Selects(b.Spec.Selector.MatchLabels)).ShouldBe(1);
            _all.OfType<V2HorizontalPodAutoscaler>().Select(a => (a.Spec.ScaleTargetRef.Kind, a.Spec.ScaleTargetRef.Name))
                .ShouldContain((kind, name));
            _all.OfType<V1ServiceAccount>().Single().Name().ShouldBe(pod.Spec.ServiceAccountName);
            string stop = _all.OfType<V1ConfigMap>().Single(m => m.Name() == "streamhouse").Data["STREAMHOUSE_SHUTDOWN_TIMEOUT"];
            pod.Spec.TerminationGracePeriodSeconds!.Value.ShouldBeGreaterThan(5 + int.Parse(stop.TrimEnd('s'), CultureInfo.InvariantCulture));
            V1Service service = _all.OfType<V1Service>().Single(s => Selects(s.Spec.Selector));
            service.Spec.Ports.Select(p => (p.TargetPort.Value, p.Port))
                .ShouldBe(pod.Spec.Containers[0].Ports.Where(p => p.Name != "health").Select(p => (p.Name, p.ContainerPort)));
            return service.Name();

            bool Selects(IDictionary<string, string> labels) => labels.All(pod.Metadata.Labels.Contains);
        }
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task The_pods_pass_their_probes_serve_clients_and_report_the_metric_of_the_autoscalers()
    {
        await using Site site = await Site.CreateAsync(gateway);
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });

        ServerProcess[] pods = await Task.WhenAll(
            StartAsync("agent-0", Agents.Spec.Template), StartAsync("api-x", Apis.Spec.Template), StartAsync("cold-0", Colds.Spec.Template));

        const string Password = "MY-ADMIN-PASSWORD";
        (await http.GetAsync(new Uri(pods[1].Http, "/metrics"))).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        http.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{Password}")));
        await Site.StreamctlAsync(pods[1], $"topic create orders --user admin --password {Password}");
        await Site.StreamctlAsync(pods[1], $"produce orders hello --user admin --password {Password}");
        ToolRun read = await RunAsync(
            "kcat", "-b", pods[1].Kafka, "-m", "60", "-C", "-t", "orders", "-c", "1", "-X", "security.protocol=sasl_plaintext",
            "-X", "sasl.mechanism=SCRAM-SHA-512", "-X", "sasl.username=admin", "-X", $"sasl.password={Password}");
        read.Output.ShouldBe("hello\n");
        string metric = _all.OfType<V2HorizontalPodAutoscaler>().Select(a => a.Spec.Metrics.Single().Pods.Metric.Name).Distinct().Single();
        $"{Yaml(Read("kubernetes/monitoring/adapter-values.yaml"))["rules"]!["custom"]![0]!["seriesQuery"]}".ShouldStartWith(metric + "{");
        foreach (ServerProcess pod in pods)
        {
            (await http.GetStringAsync(new Uri(pod.Http, "/metrics"))).ShouldContain($"\n{metric} ");
        }
        (await http.GetStringAsync(new Uri(pods[2].Http, "/metrics"))).ShouldContain("\nstreamhouse_disk_cache_limit_bytes 96636764160\n");

        async Task<ServerProcess> StartAsync(string name, V1PodTemplateSpec pod)
        {
            V1Container container = pod.Spec.Containers.Single();
            ServerProcess server = await site.StartAsync(name, Variables(site, name, container));
            foreach (V1Probe probe in (V1Probe[])[container.StartupProbe, container.LivenessProbe, container.ReadinessProbe])
            {
                int port = container.Ports.Single(p => p.Name == probe.HttpGet.Port.Value).ContainerPort;
                Uri url = new($"http://{server.Http.Host}:{port}{probe.HttpGet.Path}");
                await Eventually.TrueAsync(async () => (await http.GetAsync(url)).IsSuccessStatusCode, $"{url}");
            }
            return server;
        }
    }

    [Fact]
    public async Task Prometheus_accepts_the_scrape_job()
    {
        // Debian builds Prometheus without the discovery of pods.
        RequiredTools.Require("promtool");
        JsonNode file = Yaml(Read("kubernetes/monitoring/prometheus.yaml"));
        file["scrape_configs"]![0]!.AsObject().Remove("kubernetes_sd_configs").ShouldBeTrue();

        ToolRun run = await Tool.RunAsync("promtool", ["check", "config", "/dev/stdin"], file.ToJsonString());

        run.ExitCode.ShouldBe(0, run.Output + run.Error);
    }

    // Does what the kubelet does. The secret is that of the guide, and the Service leads to this pod.
    private Dictionary<string, string> Variables(Site site, string pod, V1Container container)
    {
        (container.Command, container.Args).ShouldBe((null, null));
        string commands = site.Fill(Site.CommandsOf(Site.Deployment, "Kubernetes"));
        commands.ShouldContain($"create secret generic {container.EnvFrom[1].SecretRef.Name} ");
        Dictionary<string, string> variables = new(VariablesOf(container.Image)
            .Concat(_all.OfType<V1ConfigMap>().Single(m => m.Name() == container.EnvFrom[0].ConfigMapRef.Name).Data)
            .Concat(Assignments(Literal().Matches(commands).Select(m => m.Value))))
        {
            ["AWS_ENDPOINT_URL"] = site.Bucket.Endpoint, ["AWS_ALLOW_HTTP"] = "true",
        };
        foreach (V1EnvVar variable in container.Env.Where(v => v.ValueFrom?.ConfigMapKeyRef is null))
        {
            variables[variable.Name] = variable.ValueFrom?.FieldRef.FieldPath switch
            {
                null when container.VolumeMounts.Any(mount => mount.MountPath == variable.Value) => site.Folder + variable.Value,
                null => variables.Aggregate(variable.Value, (text, v) => text.Replace($"$({v.Key})", v.Value, StringComparison.Ordinal))
                    .Replace("streamhouse.test.svc", site.AddressOf(pod), StringComparison.Ordinal),
                "metadata.name" => pod,
                "metadata.namespace" => "test",
                "status.podIP" => site.AddressOf(pod),
                "metadata.labels['topology.kubernetes.io/zone']" => "",
                string other => throw new NotSupportedException(other),
            };
        }
        return variables;
    }

    [GeneratedRegex(@"(?<=--from-literal=)\S+")]
    private static partial Regex Literal();
}
