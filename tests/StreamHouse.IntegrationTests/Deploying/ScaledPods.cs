using System.Globalization;
using k8s;
using k8s.Models;
using StreamHouse.IntegrationTests.Cold;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>
/// One or two servers of a file in deploy/kubernetes, with the formula of a HorizontalPodAutoscaler and without its delays. The servers see a folder
/// in the place of their cgroup, so that the test sets their CPU limit, and nothing throttles them.
/// </summary>
internal sealed class ScaledPods : IAsyncDisposable
{
    private const int ReplicasMax = 2;
    private const double Tolerance = 0.1;

    private readonly Site _site;
    private readonly string _kind;
    private readonly string _cgroup;
    private readonly V1Container _container;
    private readonly V2PodsMetricSource _metric;

    /// <param name="site">The stores.</param>
    /// <param name="kind">The name of the file, without its extension.</param>
    public ScaledPods(Site site, string kind)
    {
        List<object> all = KubernetesYaml.LoadAllFromString(Read($"kubernetes/{kind}.yaml"));
        (_site, _kind, _cgroup) = (site, kind, Path.Combine(site.Folder, $"{kind}-cgroup"));
        V1PodTemplateSpec pod = all.OfType<V1StatefulSet>().SingleOrDefault()?.Spec.Template ?? all.OfType<V1Deployment>().Single().Spec.Template;
        _container = pod.Spec.Containers.Single();
        _metric = all.OfType<V2HorizontalPodAutoscaler>().Single().Spec.Metrics.Single().Pods;
        Limit(null);
    }

    public List<ServerProcess> Pods { get; } = [];

    /// <summary>Sets the CPU limit of the pods. Null for that of the file.</summary>
    public void Limit(double? cores)
    {
        double limit = cores ?? _container.Resources.Limits["cpu"].ToDouble();

        // The folders of cgroups 2 and 1.
        foreach (string folder in (string[])[_cgroup, Path.Combine(_cgroup, "cpu")])
        {
            string file = Path.Combine(Directory.CreateDirectory(folder).FullName, "cpu.max");
            File.WriteAllText(file + ".new", string.Create(CultureInfo.InvariantCulture, $"{limit * 100_000:F0} 100000"));
            File.Move(file + ".new", file, overwrite: true);
        }
    }

    /// <summary>Reads the metric of all pods, and starts or stops one if the formula says so. Returns the number of pods.</summary>
    public async Task<int> ScaleAsync()
    {
        double[] loads = await Task.WhenAll(Pods.Select(pod => NumberedTopic.MetricAsync(pod.Http, _metric.Metric.Name["streamhouse_".Length..])));

        // A pod reports 0 until it has two samples.
        double ratio = loads.Length == 0 || loads.Contains(0) ? 1 : loads.Average() / _metric.Target.AverageValue.ToDouble();
        int wanted = Math.Clamp(Math.Abs(ratio - 1) <= Tolerance ? Pods.Count : (int)Math.Ceiling(Pods.Count * ratio), 1, ReplicasMax);
        if (wanted != Pods.Count)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"{_kind}: {wanted} pods for the loads [{string.Join(", ", loads.Select(l => $"{l:F2}"))}]");
            await (wanted > Pods.Count ? StartAsync() : StopAsync());
        }
        return Pods.Count;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(Pods.Select(pod => pod.DisposeAsync().AsTask()));

    private async Task StartAsync()
    {
        string name = $"{_kind}-{Pods.Count}", folder = Directory.CreateDirectory(Path.Combine(_site.Folder, name)).FullName;
        Dictionary<string, string> variables = new(_site.Stores)
        {
            ["AGENT_ID"] = name,
            ["STREAMHOUSE_ROLE"] = _container.Env.SingleOrDefault(v => v.Name == "STREAMHOUSE_ROLE")?.Value
                ?? VariablesOf(_container.Image)["STREAMHOUSE_ROLE"],
        };
        string[] settings =
        [
            "Mode=Distributed", "Kafka:Leaders=Api", "ShutdownTimeout=25s", "Fetch:ColdAfter=2s", $"EndpointsFile={folder}/endpoints.json",
            .. _container.Env.Any(v => v.Name == "STREAMHOUSE_CACHE__FOLDER") ? [$"Cache:Folder={folder}/cache"] : Array.Empty<string>(),
        ];
        Pods.Add(await TestSite.Busy.In(folder)
            .With(settings)
            .StartProcessAsync(
                variables, shell: $"exec unshare --mount sh -c 'mount --bind {_cgroup} /sys/fs/cgroup && exec \"$0\" \"$@\"' \"$0\" \"$@\""));
    }

    private async Task StopAsync()
    {
        await using ServerProcess last = Pods[^1];
        Pods.Remove(last);
        (await last.StopAsync()).ShouldBe(0, last.Log);
    }
}
