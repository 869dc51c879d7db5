using System.Text.Json.Nodes;
using k8s.Models;
using StreamHouse.IntegrationTests.Guides;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>What Helm renders, and what it refuses.</summary>
public sealed class ChartTests : FolderTest
{
    [Fact]
    public async Task The_plain_files_are_current()
    {
        await Chart.ToolsAsync();
        await RunAsync(Path.Combine(GuidePages.Root, "eng/render-kubernetes.sh"), "--check");

        string version = $"{Yaml(Read("helm/streamhouse/Chart.yaml"))["appVersion"]}";
        $"{Yaml(Read("kubernetes/kustomization.yaml"))["images"]![0]!["newTag"]}".ShouldBe(version);
        Read("../Directory.Build.props").ShouldContain($"<Version>{version}");
    }

    [Theory]
    [InlineData("mod: cluster", "'mod' not allowed")]
    [InlineData("mode: ''", "It has no default")]
    [InlineData("settings: { STREAMHOUSE_MODE: Cluster }", "the value 'mode' decides")]
    [InlineData("pods: { fsGroup: root }", "/pods/fsGroup")]
    [InlineData("mode: raft", "'single', 'cluster', 'fleet'")]
    [InlineData("tls: { secert: a }", "'secert' not allowed")]
    [InlineData("node: { resources: { limits: { memroy: 1Gi } } }", "memroy")]
    [InlineData("node: { replicas: 2 }", "/node/replicas")]
    [InlineData("settings: { 'Recovery:Window': 1h }", "Recovery:Window")]
    [InlineData("settings: { STREAMHOUSE_SECURITY__ADMIN_PASSWORD: a }", "the chart sets this variable itself")]
    [InlineData("apply: { topics: [{ settings: { retention.ms: 9223372036854775807 } }] }", "/apply/topics/0/settings/retention.ms")]
    [InlineData("apply: topics.yaml", "--set-file")]
    [InlineData("apply: '# none yet'", "the file is empty")]
    [InlineData("apply: { schemas: [{ subject: a, file: a.avsc }] }", "do not have the file a.avsc")]
    [InlineData("apply: 'schemas: [{ subject: a, file: a.avsc }]'", "do not have the file a.avsc")]
    [InlineData("external: { host: 'https://a' }", "/external/host")]
    [InlineData("external: { host: a }", "clear text")]
    [InlineData("{ mode: fleet, tls: { secret: a, peerSecret: a } }", "an authority of its own")]
    [InlineData("node: { replicas: 5 }", "mode=cluster")]
    [InlineData("{ mode: cluster, server: { storageGiB: 500 } }", "server.storageGiB")]
    [InlineData("{ mode: fleet, node: { storageGiB: 500 } }", "node.storageGiB")]
    [InlineData("image: { registry: 'https://r.example' }", "/image/registry")]
    [InlineData("external: { sourceRanges: [10.0.0.1] }", "/external/sourceRanges/0")]
    [InlineData("apply: { topic: [{ name: a }] }", "no section 'topic'")]
    [InlineData("apply: 'topic: [{ name: a }]'", "no section 'topic'")]
    [InlineData("apply: \"t\\0:\\0\"", "UTF-16")]
    [InlineData("backup: { schedule: daily }", "/backup/schedule")]
    [InlineData("cold: { enabled: true }", "only for mode=fleet")]
    [InlineData("agent: { minReplicas: 10 }", "agent.minReplicas")]
    public async Task Wrong_values_are_refused_with_their_cause(string values, string cause)
    {
        ToolRun run = await Chart.TryRenderAsync(values);

        run.ExitCode.ShouldBe(1);
        run.Error.ShouldContain(cause);
    }

    [Fact]
    public async Task Large_numbers_keep_their_digits()
    {
        Chart chart = await Chart.RenderAsync("""
            settings: { STREAMHOUSE_MEMORY_BYTES_MAX: 1000000000, STREAMHOUSE_SECURITY__CREATE_ADMIN: false }
            apply: { topics: [{ name: a, settings: { retention.ms: 604800000, retention.bytes: 9007199254740991 } }] }
            """);

        IDictionary<string, string> variables = chart.Named<V1ConfigMap>("events").Data;
        (variables["STREAMHOUSE_MEMORY_BYTES_MAX"], variables["STREAMHOUSE_SECURITY__CREATE_ADMIN"]).ShouldBe(("1000000000", "false"));
        FileOf(chart).ShouldContain("retention.ms: 604800000\n");
        FileOf(chart).ShouldContain("retention.bytes: 9007199254740991\n");
    }

    [Fact]
    public async Task A_file_arrives_unchanged()
    {
        const string Text = "\uFEFF---\r\n# {{ .Release.Name }}\t\"ä\" \\ $(A)\r\ntopics: [{name: no, partitions: 010}]\n\n";
        string file = Path.Combine(Folder, "topics.yaml");
        await File.WriteAllTextAsync(file, Text, Ct);

        FileOf(await Chart.RenderAsync("", "--set-file", $"apply={file}")).ShouldBe(Text);
    }

    [Theory]
    [InlineData("settings.STREAMHOUSE_LOG_LEVEL=Debug", true)]
    [InlineData("apply.topics[0].partitions=4", true)]
    [InlineData("node.replicas=4", false)]
    public async Task Only_a_change_that_the_servers_read_restarts_them(string change, bool restarts)
    {
        (await PodAsync("mode=cluster") != await PodAsync($"mode=cluster,{change}")).ShouldBe(restarts);

        static async Task<string> PodAsync(string values) =>
            k8s.KubernetesYaml.Serialize((await Chart.RenderAsync(Chart.Example, "--set", values)).Named<V1StatefulSet>("events-node").Spec.Template);
    }

    [Fact]
    public async Task Monitoring_has_all_rules_and_dashboards()
    {
        Chart chart = await Chart.RenderAsync(Chart.Example);

        foreach (string name in (string[])["alerts", "short-names"])
        {
            JsonNode rules = chart.Monitoring.Single(o => $"{o["metadata"]!["name"]}" == $"events-{name}")["spec"]!;
            rules.ToJsonString().ShouldBe(Yaml(Read($"prometheus/{name}.yaml")).ToJsonString());
        }
        chart.Named<V1ConfigMap>("events-dashboards").Data.Values
            .ShouldBe(Directory.GetFiles(PathOf("grafana")).Select(File.ReadAllText), ignoreOrder: true);
    }

    [Fact]
    public async Task The_mode_has_no_default_and_no_server_prints_a_password()
    {
        $"{Yaml(Read("helm/streamhouse/values.yaml"))["mode"]}".ShouldBeEmpty();
        (await Chart.TryRenderAsync("mode: fleet")).Output.ShouldNotContain("CREATE_ADMIN");
    }

    [Fact]
    public async Task A_file_can_have_a_name() => FileOf(await Chart.RenderAsync("apply: { name: shop, topics: [] }")).ShouldContain("name: shop");

    [Theory]
    [InlineData("auto", "v1", 1654L)]
    [InlineData("auto", "security.openshift.io/v1", null)]
    [InlineData("none", "v1", null)]
    [InlineData("1000680000", "security.openshift.io/v1", 1000680000L)]
    public async Task OpenShift_assigns_the_group_of_the_volumes(string value, string api, long? group)
    {
        Chart chart = await Chart.RenderAsync($"{Chart.Example}pods: {{ fsGroup: {value} }}", "--api-versions", api);

        chart.Named<V1StatefulSet>("events-server").Spec.Template.Spec.SecurityContext.FsGroup.ShouldBe(group);
        chart.Named<V1CronJob>("events-backup").Spec.JobTemplate.Spec.Template.Spec.SecurityContext.FsGroup.ShouldBe(group);
    }

    [Fact]
    public async Task The_backup_has_a_cloud_role_that_the_servers_lack()
    {
        Chart chart = await Chart.RenderAsync("backup: { enabled: true, serviceAccount: { annotations: { role: vault } }, podLabels: { use: a } }");

        V1PodTemplateSpec job = chart.Named<V1CronJob>("events-backup").Spec.JobTemplate.Spec.Template;
        (chart.Named<V1ServiceAccount>(job.Spec.ServiceAccountName).Annotations()["role"], job.Metadata.Labels["use"]).ShouldBe(("vault", "a"));
        chart.Named<V1StatefulSet>("events-server").Spec.Template.Spec.ServiceAccountName.ShouldNotBe(job.Spec.ServiceAccountName);
    }

    [Theory]
    [InlineData("mode=cluster")]
    [InlineData("mode=fleet,cold.enabled=true")]
    public async Task Only_servers_reach_the_peer_port_and_everybody_the_others(string values)
    {
        Chart chart = await Chart.RenderAsync(Chart.Example, "--set", values);

        V1NetworkPolicySpec policy = chart.Named<V1NetworkPolicy>("events-peers").Spec;
        V1PodTemplateSpec api = chart.Named<V1Deployment>("events-api").Spec.Template;
        foreach (V1PodTemplateSpec pod in chart.All<V1StatefulSet>().Select(s => s.Spec.Template).Append(api))
        {
            Selects(policy.PodSelector).ShouldBeTrue();
            foreach (V1ContainerPort port in pod.Spec.Containers[0].Ports)
            {
                V1NetworkPolicyIngressRule rule = policy.Ingress.Single(r => r.Ports.Any(p => Covers(p, port.ContainerPort)));
                (port.Name == "peers" ? Selects(rule.FromProperty.Single().PodSelector) : rule.FromProperty is null).ShouldBeTrue(port.Name);
            }

            bool Selects(V1LabelSelector selector) => selector.MatchLabels.All(pod.Metadata.Labels.Contains)
                && selector.MatchExpressions.All(term => term.Values.Contains(pod.Metadata.Labels[term.Key]));
        }

        static bool Covers(V1NetworkPolicyPort range, int port) => range.Port.ToInt() <= port && port <= (range.EndPort ?? range.Port.ToInt());
    }

    private static string FileOf(Chart chart) => chart.Named<V1ConfigMap>("events-apply").Data["apply.yaml"];
}
