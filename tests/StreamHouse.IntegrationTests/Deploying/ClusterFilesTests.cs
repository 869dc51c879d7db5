using System.Globalization;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Starting;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>deploy/cluster, as systemd, docker-compose, Kubernetes' client and the server's settings read it. ClusterFaultTests start nodes.</summary>
public sealed class ClusterFilesTests
{
    private const string Seeds = "STREAMHOUSE_CLUSTER__SEEDS";
    private const string Host = "STREAMHOUSE_ADVERTISED_HOST";
    private const string SecretPath = "STREAMHOUSE_PEERS__SECRET_PATH";
    private const string DataDir = "STREAMHOUSE_DATA_DIR";

    private static readonly Lazy<Task<JsonNode>> Compose = new(async () =>
        Yaml((await RunAsync("/usr/bin/docker-compose", "-f", PathOf("cluster/compose.yaml"), "config")).Output));

    private readonly List<object> _objects =
    [
        .. Yaml(Read("cluster/kubernetes/kustomization.yaml"))["resources"].Texts()
            .SelectMany(file => KubernetesYaml.LoadAllFromString(Read($"cluster/kubernetes/{file}"), strict: true)),
    ];

    private static Dictionary<string, string> MachineVariables => Assignments(Read("cluster/systemd/node.env").Split('\n'));

    private V1StatefulSet Set => _objects.OfType<V1StatefulSet>().Single();

    [Fact]
    public async Task The_server_accepts_the_settings_of_all_three_ways()
    {
        JsonNode container = (await Compose.Value)["services"]!["node-1"]!;
        foreach (Dictionary<string, string> variables in new[] { MachineVariables, ContainerVariables(container), PodVariables(0) })
        {
            variables[SecretPath] = PathOf("cluster/example-secret");
            SettingValues settings = new(ProgramFeatures.Settings);
            settings.AddEnvironment(variables);

            settings.Failures.Concat(settings.Warnings).ShouldBeEmpty();
            Should.NotThrow(() => settings.Bind(), variables[Host]);
            variables.ShouldNotContainKey("STREAMHOUSE_SECURITY__CREATE_ADMIN", "It would print a password into the log.");
        }
    }

    [Fact]
    public async Task The_unit_is_valid_and_matches_its_settings_and_the_guide()
    {
        string text = Read("cluster/systemd/streamhouse-node.service"), guide = Site.CommandsOf(Site.Deployment, "Nodes with systemd");
        Dictionary<string, string> unit = Assignments(text.Split('\n')), variables = MachineVariables;

        variables[DataDir].ShouldBe($"/var/lib/{unit["StateDirectory"]}");
        variables[Seeds].Split(',')[0].ShouldBe(variables[Host]);
        unit["RestartPreventExitStatus"].ShouldBe($"{ExitCode.InvalidConfiguration} {ExitCode.DataRefused} {ExitCode.Replaced}");
        foreach (string named in (string[])[unit["EnvironmentFile"], variables[SecretPath], $"nologin {unit["User"]}"])
        {
            guide.ShouldContain(named);
        }
        using TempFolder folder = new();
        string copy = Path.Combine(folder.Path, "streamhouse-node.service");
        await File.WriteAllTextAsync(copy, text.Replace(unit["ExecStart"], "/bin/true", StringComparison.Ordinal));
        (await RunAsync("systemd-analyze", "verify", copy)).Error.ShouldNotContain("streamhouse-node.service");
    }

    [Fact]
    public async Task Each_container_is_a_seed_with_its_own_volume_and_ports_on_loopback()
    {
        JsonNode compose = await Compose.Value;
        JsonObject services = compose["services"]!.AsObject();
        foreach ((string name, JsonNode? service) in services)
        {
            Dictionary<string, string> variables = ContainerVariables(service!);
            variables[Seeds].Split(',').ShouldBe(services.Select(s => s.Key));
            (variables["AGENT_ID"], variables[Host]).ShouldBe((name, name));
            service!["volumes"].Texts().ShouldHaveSingleItem().ShouldStartWith($"{name}:{variables[DataDir]}");
            variables[SecretPath].ShouldBe($"/run/secrets/{compose["secrets"]!.AsObject().Single().Key}");
            string outside = variables["STREAMHOUSE_KAFKA__ADVERTISED_LISTENERS"]["host://".Length..];
            service["ports"].Texts()[0].ShouldStartWith($"{outside}:{new Uri(variables["STREAMHOUSE_KAFKA__LISTENERS"]).Port}");
            File.Exists(Path.Combine($"{service["build"]!["context"]}", $"{service["build"]!["dockerfile"]}")).ShouldBeTrue();
        }
        string[] published = [.. services.SelectMany(s => s.Value!["ports"].Texts())];
        published.ShouldAllBe(port => port.StartsWith("127.0.0.1:", StringComparison.Ordinal));
        published.Select(port => port.Split(':')[1]).ShouldBeUnique();
        (await File.ReadAllTextAsync($"{compose["secrets"]!["peer-secret"]!["file"]}")).Trim().Length.ShouldBeGreaterThanOrEqualTo(16);
    }

    [Fact]
    [Quick]
    public void The_pods_find_each_other_before_they_are_ready_and_never_stop_together()
    {
        V1PodSpec pod = Set.Spec.Template.Spec;
        V1Container container = pod.Containers.Single();
        V1Service names = _objects.OfType<V1Service>().Single(s => s.Name() == Set.Spec.ServiceName);
        V1PodDisruptionBudget budget = _objects.OfType<V1PodDisruptionBudget>().Single();
        V1PodAffinityTerm apart = pod.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution.Single();
        Dictionary<string, string> variables = PodVariables(0);

        (Set.Spec.PodManagementPolicy, names.Spec.ClusterIP, names.Spec.PublishNotReadyAddresses).ShouldBe(("Parallel", "None", true));
        variables[Host].ShouldBe($"{Set.Name()}-0.{names.Name()}.test.svc");
        variables[Seeds].Split(',').ShouldBe(Enumerable.Range(0, Set.Spec.Replicas!.Value).Select(i => PodVariables(i)[Host]));
        (budget.Spec.MaxUnavailable.Value, apart.TopologyKey).ShouldBe(("1", "kubernetes.io/hostname"));
        foreach (IDictionary<string, string> labels in _objects.OfType<V1Service>().Select(s => s.Spec.Selector)
            .Concat([Set.Spec.Selector.MatchLabels, budget.Spec.Selector.MatchLabels, apart.LabelSelector.MatchLabels]))
        {
            labels.ShouldBe(Set.Spec.Template.Metadata.Labels);
        }
        _objects.OfType<V1Service>().SelectMany(s => s.Spec.Ports).Select(p => (p.TargetPort.Value, p.Port))
            .ShouldBeSubsetOf(container.Ports.Select(p => (p.Name, p.ContainerPort)));
        (container.StartupProbe.PeriodSeconds * container.StartupProbe.FailureThreshold)!.Value
            .ShouldBeGreaterThan(60 * int.Parse(variables["STREAMHOUSE_START_TIMEOUT"].TrimEnd('m'), CultureInfo.InvariantCulture));
        pod.TerminationGracePeriodSeconds!.Value
            .ShouldBeGreaterThan(int.Parse(variables["STREAMHOUSE_SHUTDOWN_TIMEOUT"].TrimEnd('s'), CultureInfo.InvariantCulture));
    }

    [Fact]
    [Quick]
    public void The_pods_have_a_volume_the_secret_of_the_guide_and_the_image_of_the_fleet()
    {
        V1PodSpec pod = Set.Spec.Template.Spec;
        V1Container container = pod.Containers.Single();
        V1Volume secret = pod.Volumes.Single(v => v.Secret is not null);
        V1SecretKeySelector password = container.Env.Select(v => v.ValueFrom?.SecretKeyRef).OfType<V1SecretKeySelector>().Single();
        string guide = Site.CommandsOf(Site.Deployment, "Nodes in Kubernetes");

        PodVariables(0)[DataDir].ShouldStartWith(PathOfMount(Set.Spec.VolumeClaimTemplates.Single().Name()) + "/");
        PodVariables(0)[SecretPath].ShouldBe($"{PathOfMount(secret.Name)}/{secret.Secret.Items[0].Path}");
        secret.Secret.Items[1].Path.ShouldBe(secret.Secret.Items[0].Path + Hosting.Peers.SecretFile.NextSuffix);
        Instructions(container.Image, "USER").ShouldBe([$"{pod.SecurityContext.FsGroup}"]);
        password.Name.ShouldBe(secret.Secret.SecretName);
        foreach (string named in (string[])[$"generic {password.Name} ", $"={password.Key}=", $"={secret.Secret.Items[0].Key}="])
        {
            guide.ShouldContain(named);
        }
        ImageOf("cluster/kubernetes").ShouldBe(ImageOf("kubernetes"));

        string PathOfMount(string volume) => container.VolumeMounts.Single(m => m.Name == volume).MountPath;

        static string ImageOf(string folder) => Yaml(Read($"{folder}/kustomization.yaml"))["images"]![0]!.ToJsonString();
    }

    private static Dictionary<string, string> ContainerVariables(JsonNode service)
    {
        Dictionary<string, string> variables = VariablesOf($"{service["build"]!["target"]}");
        foreach ((string name, JsonNode? value) in service["environment"]!.AsObject())
        {
            variables[name] = $"{value}";
        }
        return variables;
    }

    // Does what the kubelet does.
    private Dictionary<string, string> PodVariables(int ordinal)
    {
        V1Container container = Set.Spec.Template.Spec.Containers.Single();
        Dictionary<string, string> variables = VariablesOf(container.Image);
        foreach ((string name, string value) in _objects.OfType<V1ConfigMap>().Single(m => m.Name() == container.EnvFrom[0].ConfigMapRef.Name).Data)
        {
            variables[name] = value;
        }
        foreach (V1EnvVar variable in container.Env)
        {
            variables[variable.Name] = variable.ValueFrom switch
            {
                null => variables.Aggregate(variable.Value, (text, v) => text.Replace($"$({v.Key})", v.Value, StringComparison.Ordinal)),
                { SecretKeyRef: not null } => "MY-ADMIN-PASSWORD",
                { ConfigMapKeyRef: { } map } => _objects.OfType<V1ConfigMap>().Single(m => m.Name() == map.Name).Data[map.Key],
                { FieldRef.FieldPath: "metadata.name" } => $"{Set.Name()}-{ordinal}",
                { FieldRef.FieldPath: "metadata.namespace" } => "test",
                { FieldRef.FieldPath: "metadata.labels['topology.kubernetes.io/zone']" } => "",
                _ => throw new NotSupportedException(variable.Name),
            };
        }
        return variables;
    }
}
