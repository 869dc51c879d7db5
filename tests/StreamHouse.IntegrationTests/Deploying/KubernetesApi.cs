using System.Diagnostics;
using System.Net;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>A real kube-apiserver and its etcd on loopback. No controller and no kubelet runs, so it only judges and stores objects.</summary>
public sealed class KubernetesApi : IAsyncDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<Process> _processes = [];
    private Task? _start;

    /// <summary>Runs commands in a folder that has <c>deploy</c>. Their helm and kubectl know only this server.</summary>
    internal async Task<ToolRun> TryAsync(string commands)
    {
        await (_start ??= StartAsync());
        return await ShellAsync(commands);
    }

    /// <summary>Runs commands that must succeed without a warning of the server. Returns their output.</summary>
    internal async Task<string> RunAsync(string commands)
    {
        ToolRun run = await TryAsync(commands);
        run.ExitCode.ShouldBe(0, $"{commands}\n{run.Error}");
        run.Error.ShouldNotContain("Warning");
        return run.Output;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (Process process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync(CancellationToken.None);
            process.Dispose();
        }
        _folder.Dispose();
    }

    // The Operator's own definitions are in no package. These accept any content.
    private static string DefinitionOf(string kind, string plural) => $$"""
        ---
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: { name: {{plural}}.monitoring.coreos.com }
        spec:
          group: monitoring.coreos.com
          scope: Namespaced
          names: { kind: {{kind}}, plural: {{plural}} }
          versions:
            - { name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }
        """;

    private async Task StartAsync()
    {
        RequiredTools.Require("jq", "openssl", "curl");
        (int port, string etcd, string peer) = (FreePorts.Next(), $"http://127.0.0.1:{FreePorts.Next()}", $"http://127.0.0.1:{FreePorts.Next()}");
        using TestAuthority authority = new(_folder.Path, "ca") { Address = IPAddress.Loopback };
        authority.Issue("server");
        authority.Issue("user");
        Directory.CreateSymbolicLink(Path.Combine(_folder.Path, "deploy"), DeployFiles.PathOf(""));
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "kubeconfig"), $$"""
            clusters: [{ name: test, cluster: { server: "https://127.0.0.1:{{port}}", certificate-authority: ca.pem } }]
            users: [{ name: test, user: { client-certificate: user.pem, client-key: user.key } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            current-context: test
            """, Ct);
        await LaunchAsync(
            $"etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}",
            $"--initial-advertise-peer-urls {peer} --initial-cluster default={peer}");
        await LaunchAsync(
            $"kube-apiserver --etcd-servers {etcd} --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port {port}",
            "--tls-cert-file server.pem --tls-private-key-file server.key --client-ca-file ca.pem --anonymous-auth=false",
            "--service-account-issuer test --service-account-key-file server.pem --service-account-signing-key-file server.key",
            "--service-cluster-ip-range 10.96.0.0/24 --endpoint-reconciler-type none --watch-cache=false");
        await Eventually.TrueAsync(
            async () => (await ShellAsync($"curl -f --cacert ca.pem --cert user.pem --key user.key https://127.0.0.1:{port}/readyz")).ExitCode == 0,
            "The API server is ready",
            () => File.ReadAllText(Path.Combine(_folder.Path, "log")));
        ToolRun defined = await ShellAsync($"""
            kubectl create -f - <<END
            {DefinitionOf("PodMonitor", "podmonitors")}
            {DefinitionOf("PrometheusRule", "prometheusrules")}
            END
            """);
        defined.ExitCode.ShouldBe(0, defined.Error);
        await Eventually.TrueAsync(async () => (await ShellAsync("kubectl get podmonitors,prometheusrules")).ExitCode == 0);
    }

    private async Task LaunchAsync(params string[] command)
    {
        ProcessStartInfo start = new("env", await ArgumentsAsync($"exec {string.Join(' ', command)} >>log 2>&1")) { WorkingDirectory = _folder.Path };
        _processes.Add(Process.Start(start)!);
    }

    private async Task<ToolRun> ShellAsync(string commands) => await Tool.RunAsync("env", await ArgumentsAsync(commands), "", _folder.Path);

    // An empty environment keeps the tools away from the developer's own clusters.
    private async Task<string[]> ArgumentsAsync(string commands) =>
    [
        "-i", $"PATH={await Chart.ToolsAsync()}:/usr/bin:/bin", $"HOME={_folder.Path}", $"KUBECONFIG={_folder.Path}/kubeconfig",
        "bash", "-euo", "pipefail", "-c", commands,
    ];
}
