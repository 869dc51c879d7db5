using k8s.Models;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>
/// Stands in for the kubelet and for DNS. A pod is a process with a loopback address, a folder for its volumes, and a private /etc/hosts. The name
/// of a Service resolves to its pods. A Deployment gets one pod, and an autoscaled StatefulSet its minimum.
/// </summary>
internal sealed class ChartSite : IAsyncDisposable
{
    /// <summary>The name of the LoadBalancer in <see cref="Chart.Example"/>.</summary>
    public const string OutsideHost = "streams.example.org";

    private readonly string _network = $"127.{Random.Shared.Next(100, 250)}.{Random.Shared.Next(250)}";
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly Chart _chart;
    private readonly string _folder;
    private readonly Dictionary<string, Dictionary<string, string>> _secrets;

    public ChartSite(Chart chart, string folder, Dictionary<string, Dictionary<string, string>> secrets)
    {
        RequiredTools.Require("unshare");
        (_chart, _folder, _secrets) = (chart, folder, secrets);
        foreach (V1StatefulSet set in chart.All<V1StatefulSet>())
        {
            for (int i = 0; i < (set.Spec.Replicas ?? chart.Named<V2HorizontalPodAutoscaler>(set.Name()).Spec.MinReplicas); i++)
            {
                Pods.Add(new($"{set.Name()}-{i}", $"{_network}.{Pods.Count + 1}", set.Spec.Template, set.Spec.ServiceName));
            }
        }
        foreach (V1Deployment deployment in chart.All<V1Deployment>())
        {
            Pods.Add(new($"{deployment.Name()}-x", $"{_network}.{Pods.Count + 1}", deployment.Spec.Template, null));
        }
        File.WriteAllLines($"{folder}/inside", chart.All<V1Service>().SelectMany(HostsOf));
        File.WriteAllLines(
            $"{folder}/outside",
            chart.All<V1Service>().Where(s => s.Spec.Type == "LoadBalancer").SelectMany(PodsOf).Select(pod => $"{pod.Address} {OutsideHost}"));
        File.WriteAllText($"{folder}/nsswitch.conf", "hosts: files\n");
    }

    public List<ChartPod> Pods { get; } = [];

    /// <summary>Starts pods together, and waits until they pass all their probes.</summary>
    public async Task StartAsync(params IReadOnlyList<ChartPod> pods)
    {
        foreach (ChartPod pod in pods)
        {
            (pod.Container.Command, pod.Container.Args).ShouldBe((null, null));
            await (pod.Process?.DisposeAsync() ?? ValueTask.CompletedTask);
            WriteVolumes(pod, pod.Container);
            Dictionary<string, string> variables = VariablesOf(pod, pod.Container);
            variables["STREAMHOUSE_BIND"].ShouldBe("*");
            pod.Process = ServerProcess.Launch(
                variables.GetValueOrDefault("STREAMHOUSE_DATA_DIR"), ["--bind", pod.Address], variables, WithHosts("inside"));
        }
        foreach (ChartPod pod in pods)
        {
            foreach (V1Probe probe in (V1Probe[])[pod.Container.StartupProbe, pod.Container.LivenessProbe, pod.Container.ReadinessProbe])
            {
                await Eventually.TrueAsync(() => PassesAsync(pod, probe.HttpGet), $"{pod.Name}{probe.HttpGet.Path}", () => pod.Process!.Log);
            }
            pod.Process!.Log.ShouldNotContain("Ignoring the environment variable");
        }
    }

    /// <summary>Runs a command with a pod's variables, like a hook.</summary>
    public Task<ToolRun> ExecAsync(ChartPod pod, params IEnumerable<string> command) => RunAsync("inside", VariablesOf(pod, pod.Container), command);

    /// <summary>Runs the containers of a job in their order. All must succeed. Returns their output.</summary>
    public async Task<string> RunJobAsync(V1CronJob job)
    {
        ChartPod pod = new(job.Name(), $"{_network}.200", job.Spec.JobTemplate.Spec.Template, null);
        string output = "";
        foreach (V1Container container in pod.Template.Spec.InitContainers.Append(pod.Container))
        {
            WriteVolumes(pod, container);
            Dictionary<string, string> variables = VariablesOf(pod, container);
            ToolRun run = await RunAsync("inside", variables, container.Command.Select(word => Expand(word, variables)));
            run.ExitCode.ShouldBe(0, run.Output + run.Error);
            output += run.Output;
        }
        return output;
    }

    /// <summary>Runs a client that resolves the names "inside" Kubernetes, or only the one "outside".</summary>
    public Task<ToolRun> RunAsync(string place, Dictionary<string, string> variables, IEnumerable<string> command)
    {
        string[] environment =
        [
            $"PATH={Path.GetDirectoryName(Path.GetFullPath(CliRun.Executable))}:/usr/bin:/bin", $"HOME={_folder}",
            $"DOTNET_ROOT={Environment.GetEnvironmentVariable("DOTNET_ROOT")}", .. variables.Select(v => $"{v.Key}={v.Value}"),
        ];
        return Tool.RunAsync("env", ["-i", .. environment, "sh", "-c", WithHosts(place), .. command], "", _folder, TimeSpan.FromMinutes(6));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ChartPod pod in Pods)
        {
            await (pod.Process?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
        _http.Dispose();
    }

    private static string Expand(string text, Dictionary<string, string> variables) =>
        variables.Aggregate(text, (result, v) => result.Replace($"$({v.Key})", v.Value, StringComparison.Ordinal));

    private string WithHosts(string file) =>
        $"exec unshare --mount sh -c 'mount --bind {_folder}/{file} /etc/hosts && mount --bind {_folder}/nsswitch.conf /etc/nsswitch.conf "
        + "&& exec \"$0\" \"$@\"' \"$0\" \"$@\"";

    private IEnumerable<ChartPod> PodsOf(V1Service service) => Pods.Where(pod => service.Spec.Selector.All(pod.Template.Metadata.Labels.Contains));

    private IEnumerable<string> HostsOf(V1Service service)
    {
        string name = $"{service.Name()}.{Chart.Namespace}.svc";
        foreach (ChartPod pod in PodsOf(service))
        {
            service.Spec.Ports.ShouldAllBe(port => port.Port == pod.PortOf(port.TargetPort.Value), "Nothing translates ports here.");
            yield return $"{pod.Address} {name} {service.Name()}";
            if (pod.Subdomain == service.Name() && service.Spec is { ClusterIP: "None", PublishNotReadyAddresses: true })
            {
                yield return $"{pod.Address} {pod.Name}.{name}";
            }
        }
    }

    private async Task<bool> PassesAsync(ChartPod pod, V1HTTPGetAction probe)
    {
        pod.Process!.HasEnded.ShouldBeFalse(pod.Process.Log);
        try
        {
            using HttpResponseMessage response = await _http.GetAsync($"http://{pod.Address}:{pod.PortOf(probe.Port.Value)}{probe.Path}", Ct);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private IDictionary<string, string> DataOf(string? secret, string? configMap) =>
        secret is not null ? _secrets[secret]
        : configMap is not null ? _chart.Named<V1ConfigMap>(configMap).Data
        : new Dictionary<string, string>();

    private void WriteVolumes(ChartPod pod, V1Container container)
    {
        foreach (V1VolumeMount mount in container.VolumeMounts)
        {
            string folder = Directory.CreateDirectory($"{_folder}/{pod.Name}{mount.MountPath}").FullName;
            V1Volume? volume = pod.Template.Spec.Volumes.SingleOrDefault(v => v.Name == mount.Name);
            IDictionary<string, string> data = DataOf(volume?.Secret?.SecretName, volume?.ConfigMap?.Name);
            foreach (V1KeyToPath item in volume?.Secret?.Items?.Where(item => volume.Secret.Optional != true || data.ContainsKey(item.Key))
                ?? data.Keys.Select(key => new V1KeyToPath { Key = key, Path = key }))
            {
                File.WriteAllText(Path.Combine(folder, item.Path), data[item.Key]);
            }
        }
    }

    // Paths move into the pod's folder, and listeners to its address.
    private Dictionary<string, string> VariablesOf(ChartPod pod, V1Container container)
    {
        Dictionary<string, string> variables = new(DeployFiles.VariablesOf(container.Image.Split(':')[0]))
        {
            ["no_proxy"] = "*", ["AWS_EC2_METADATA_DISABLED"] = "true",
        };
        foreach ((string name, string value) in container.EnvFrom.SelectMany(source => DataOf(source.SecretRef?.Name, source.ConfigMapRef?.Name)))
        {
            variables[name] = value;
        }
        foreach (V1EnvVar variable in container.Env ?? [])
        {
            variables[variable.Name] = variable.ValueFrom switch
            {
                null => Expand(variable.Value, variables).Replace("0.0.0.0", pod.Address, StringComparison.Ordinal),
                { SecretKeyRef: { } secret } => _secrets[secret.Name][secret.Key],
                { ConfigMapKeyRef: { } map } => DataOf(secret: null, map.Name)[map.Key],
                { FieldRef.FieldPath: "status.podIP" } => pod.Address,
                { FieldRef.FieldPath: "metadata.name" } => pod.Name,
                { FieldRef.FieldPath: "metadata.namespace" } => Chart.Namespace,
                { FieldRef.FieldPath: "metadata.labels['topology.kubernetes.io/zone']" } => "",
                _ => throw new NotSupportedException(variable.Name),
            };
        }
        return variables.ToDictionary(v => v.Key, v => v.Value.StartsWith('/') ? $"{_folder}/{pod.Name}{v.Value}" : v.Value);
    }
}
