using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>A rendering of the Helm chart, as the release "events" in the namespace "team".</summary>
internal sealed class Chart
{
    public const string Namespace = "team";

    private static readonly Lazy<Task<string>> Tools = new(() =>
        PackageInstaller.InstallAsync(Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Deploying/tools"), "environment.yml"));

    private static readonly string SingleMode = Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Deploying/single.yaml");

    private readonly List<object> _objects;

    private Chart(string text)
    {
        ILookup<bool, string> byOperator = text.Split("\n---\n").ToLookup(d => d.Contains("apiVersion: monitoring.", StringComparison.Ordinal));
        _objects = KubernetesYaml.LoadAllFromString(string.Join("\n---\n", byOperator[false]), strict: true);
        Monitoring = [.. byOperator[true].Select(DeployFiles.Yaml)];
    }

    /// <summary>The values of the guide, which turn every feature on.</summary>
    public static string Example => Site.CommandsOf(Site.Helm, "Choose values").Split("END\n")[1];

    /// <summary>The objects of the Prometheus Operator.</summary>
    public IReadOnlyList<JsonNode> Monitoring { get; }

    /// <summary>The folder with helm, kubectl, kube-apiserver and etcd.</summary>
    public static async Task<string> ToolsAsync()
    {
        RequiredTools.Require("micromamba");
        return Path.Combine(await Tools.Value, "bin");
    }

    public static async Task<ToolRun> TryRenderAsync(string values, params string[] options) => await Tool.RunAsync(
        Path.Combine(await ToolsAsync(), "helm"),
        ["template", "events", DeployFiles.PathOf("helm/streamhouse"), "-n", Namespace, "-f", SingleMode, "-f", "-", .. options],
        values);

    public static async Task<Chart> RenderAsync(string values, params string[] options)
    {
        ToolRun run = await TryRenderAsync(values, options);
        run.ExitCode.ShouldBe(0, run.Error);
        return new Chart(run.Output);
    }

    public IEnumerable<T> All<T>() => _objects.OfType<T>();

    public T Named<T>(string name) where T : IMetadata<V1ObjectMeta> => All<T>().Single(o => o.Name() == name);
}
