using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>A real API server judges the chart and the plain files, under the Pod Security level "restricted".</summary>
public sealed class ChartAdmissionTests(KubernetesApi api) : IClassFixture<KubernetesApi>
{
    /// <summary>Release 0.5.0, whose files did not come from the chart.</summary>
    private const string FormerFiles = "bb10816b";

    private const string Additions = """
        image: { registry: "registry.example.org:5000/team", tag: "1", pullSecrets: [pull] }
        serviceAccount: { annotations: { example.org/role: streams } }
        pods:
          labels: { team: a }
          annotations: { example.org/note: "a: b" }
          nodeSelector: { pool: streams }
          tolerations: [{ key: streams, operator: Exists, effect: NoExecute, tolerationSeconds: 10000000 }]
          envFrom: [{ secretRef: { name: links } }]
          volumes: [{ name: links, secret: { secretName: links } }]
          volumeMounts: [{ name: links, mountPath: /etc/links }]
        """;

    [Theory]
    [InlineData("single", "server", "server backup")]
    [InlineData("cluster", "node", "node api backup")]
    [InlineData("fleet", "agent api", "agent cold api backup")]
    public async Task Each_mode_installs_and_upgrades_to_all_features(string mode, string podsAtFirst, string podsAtLast)
    {
        string helm = $"helm upgrade --install streamhouse deploy/helm/streamhouse -n {mode} --set mode={mode},storageClass=fast";
        await CreateNamespaceAsync(mode);

        await api.RunAsync(helm);
        await ShouldAdmitAsync(mode, podsAtFirst);

        await api.RunAsync($"{helm} --set cold.enabled={mode == "fleet"} -f - <<END\n{Chart.Example}{Additions}\nEND");
        await ShouldAdmitAsync(mode, podsAtLast);
    }

    [Fact]
    public async Task The_guide_works_and_its_release_refuses_a_bad_pod_and_another_mode()
    {
        await api.RunAsync($"REGISTRY=registry.example.org\n{string.Concat(GuidePages.BlocksOf(Site.Helm).Select(block => block.Text))}");

        ToolRun bad = await api.TryAsync(SubmitPods("streamhouse", change: "del(.spec.securityContext.runAsNonRoot)"));
        (bad.ExitCode, bad.Output).ShouldBe((1, ""));
        bad.Error.ShouldContain("violates PodSecurity \"restricted:latest\": runAsNonRoot");

        ToolRun forgetful = await api.TryAsync("helm upgrade streamhouse deploy/helm/streamhouse -n streamhouse --set image.tag=next");
        forgetful.ExitCode.ShouldBe(1);
        forgetful.Error.ShouldContain("mode: set it");

        const string Upgrade = "helm upgrade streamhouse deploy/helm/streamhouse -n streamhouse --reset-then-reuse-values --set";
        (await api.TryAsync($"{Upgrade} mode=single")).Error.ShouldContain("this release runs with mode=cluster");
        (await api.TryAsync($"{Upgrade} settings.STREAMHOUSE_DATA_DIR=/data/other")).Error.ShouldContain("the records are at cluster.data.node");

        await api.RunAsync(
            """kubectl -n streamhouse patch statefulset streamhouse-node --subresource status -p '{"status":{"replicas":3,"readyReplicas":2}}'""");
        (await api.TryAsync($"{Upgrade} image.tag=next")).Error.ShouldContain("Only 2 of 3 nodes are ready");
        await api.RunAsync($"{Upgrade} image.tag=next,node.upgradeWhileDown=true");
    }

    // Argo CD renders like this, without a look at the cluster.
    [Theory]
    [InlineData("changed-mode", "mode=single")]
    [InlineData("changed-folder", "mode=cluster,settings.STREAMHOUSE_DATA_DIR=/data/other")]
    public async Task Without_lookups_no_pod_can_start_with_another_mode_or_folder(string space, string values)
    {
        await CreateNamespaceAsync(space);
        await api.RunAsync(Sync("mode=cluster"));

        (await api.TryAsync(Sync(values))).Error.ShouldContain("immutable");

        string needed = await api.RunAsync($"{Render(values)} | grep -o 'name: streamhouse-mode, key: [a-z.]*' | cut -d' ' -f4");
        string present = await api.RunAsync($"kubectl -n {space} get configmap streamhouse-mode -o json | jq -r '.data | keys[]'");
        needed.ShouldNotBeOneOf("", present);

        string Render(string set) => $"helm template streamhouse deploy/helm/streamhouse -n {space} --set {set}";

        string Sync(string set) => $"{Render(set)} | kubectl -n {space} apply -f -";
    }

    [Theory]
    [InlineData("kubernetes", "plain-fleet", "agent cold api backup")]
    [InlineData("cluster/kubernetes", "plain-cluster", "node backup")]
    [Long("The other tests submit the same templates.")]
    public async Task The_plain_files_update_every_object_of_a_former_installation(string folder, string space, string pods)
    {
        await CreateNamespaceAsync(space);

        string[] former = await ApplyAsync($"git -C '{GuidePages.Root}' archive {FormerFiles} deploy");
        string[] present = await ApplyAsync($"tar -C '{GuidePages.Root}' -c deploy");

        former.ShouldBeSubsetOf(present);
        await ShouldAdmitAsync(space, pods);

        async Task<string[]> ApplyAsync(string archive) => (await api.RunAsync($"""
            cd "$(mktemp -dp .)"
            {archive} | tar -x
            cd deploy
            cp backup/cronjob.yaml {folder}
            sed -i 's/^namespace: .*/namespace: {space}/; s/api.yaml/&, cold.yaml/; s/^resources: ./&cronjob.yaml, /' {folder}/kustomization.yaml
            kubectl apply -k {folder} -o name
            """)).Split('\n');
    }

    // Pod Security is enforced only on pods, so this makes one from each template, as the controllers would.
    private static string SubmitPods(string space, string change = ".") => $$"""
        kubectl -n {{space}} get statefulsets,deployments,cronjobs -o json | jq '
          .items[] as $owner
          | ($owner.spec.jobTemplate // $owner).spec.template + { apiVersion: "v1", kind: "Pod" }
          | .metadata.name = $owner.metadata.name
          | .spec.volumes += [$owner.spec.volumeClaimTemplates[]?.metadata | { name, persistentVolumeClaim: { claimName: .name } }]
          | {{change}}' | kubectl -n {{space}} create --dry-run=server -o name -f -
        """;

    private async Task ShouldAdmitAsync(string space, string pods) =>
        (await api.RunAsync(SubmitPods(space))).TrimEnd().Split('\n').ShouldBe(pods.Split(' ').Select(kind => $"pod/streamhouse-{kind}"));

    private Task<string> CreateNamespaceAsync(string name) => api.RunAsync($$"""
        kubectl create -f - <<END
        ---
        { apiVersion: v1, kind: Namespace, metadata: { name: {{name}}, labels: { pod-security.kubernetes.io/enforce: restricted } } }
        ---
        { apiVersion: v1, kind: ServiceAccount, metadata: { name: default, namespace: {{name}} } }
        END
        """);
}
