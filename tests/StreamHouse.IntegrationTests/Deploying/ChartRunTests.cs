using System.Text.Json.Nodes;
using k8s.Models;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>The real programs run with the variables, files, probes and commands that the chart renders from the guide's values.</summary>
public sealed class ChartRunTests(S3Gateway gateway) : FolderTest
{
    private const string Password = "it's \"a\" $password";
    private const string InsideHost = "events.team.svc";
    private const string AskToStop = "curl -s -w '%{http_code}' http://$STREAMHOUSE_ADVERTISED_HOST:8079/health/stoppable";

    private Chart _chart = null!;

    private bool HasTls => _chart.All<V1StatefulSet>().First().Spec.Template.Spec.Volumes.Any(volume => volume.Name == "tls");

    [Fact]
    public async Task One_server_serves_outside_clients_its_monitor_and_its_backup()
    {
        await using ChartSite site = await StartAsync("mode=single");

        await ShouldServeAsync(site, "outside");
        await ShouldBeScrapedAsync(site);
        await ShouldBackUpAsync(site);
    }

    [Fact]
    public async Task Nodes_form_a_cluster_and_one_may_stop_only_when_another_is_back()
    {
        await using ChartSite site = await StartAsync("mode=cluster,external.host=");
        await ShouldServeAsync(site, "inside");
        await ShouldBeScrapedAsync(site);
        await site.Pods[2].Process!.KillAsync();

        ServerProcess node = site.Pods[1].Process!;
        await Eventually.TrueAsync(async () => (await site.ExecAsync(site.Pods[1], "sh", "-c", AskToStop)).Output == "503");
        Task<ToolRun> hook = site.ExecAsync(site.Pods[1], HookOf(site.Pods[1]));
        node.Log.ShouldNotContain(Password);
        await node.WaitForLogAsync("This node may not stop yet");

        // The hook of a node that does not answer gives up after ten attempts. The other one has asked as often by then.
        (await site.ExecAsync(site.Pods[2], HookOf(site.Pods[2]))).ExitCode.ShouldBe(1);
        hook.IsCompleted.ShouldBeFalse(node.Log);
        await site.StartAsync(site.Pods[2]);

        (await hook).ExitCode.ShouldBe(0, node.Log);
        site.Pods[1].Template.Spec.TerminationGracePeriodSeconds!.Value.ShouldBeGreaterThan(365 * 24 * 3600);
    }

    [Fact]
    [Long("It starts each node three times.")]
    public async Task A_cluster_keeps_its_records_when_it_gets_TLS_and_outside_clients_and_through_a_rolling_restart()
    {
        await using (ChartSite first = await StartAsync("mode=cluster,tls.secret=,tls.peerSecret=,external.host="))
        {
            await ShouldServeAsync(first, "inside");
            (await first.ExecAsync(first.Pods[0], HookOf(first.Pods[0]))).ExitCode.ShouldBe(0);
        }
        await using ChartSite site = await StartAsync("mode=cluster");
        await ShouldServeAsync(site, "outside");

        foreach (ChartPod pod in Enumerable.Reverse(site.Pods))
        {
            ToolRun hook = await site.ExecAsync(pod, HookOf(pod));
            hook.ExitCode.ShouldBe(0, hook.Output + hook.Error);
            (await pod.Process!.StopAsync()).ShouldBe(0, pod.Process.Log);
            await site.StartAsync(pod);
        }

        foreach (string place in (string[])["inside", "outside"])
        {
            (await ClientAsync(site, place, $"streamctl consume {place} --group {place} --timeout 1m")).ShouldContain("hello");
        }
        await ShouldBackUpAsync(site);
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task A_fleet_serves_all_clients_its_monitor_and_its_backup()
    {
        await using Site stores = await Site.CreateAsync(gateway);
        await using ChartSite site = await StartAsync(
            "mode=fleet,cold.enabled=true,agent.minReplicas=2", new(stores.Stores) { ["STREAMHOUSE_SECURITY__ADMIN_PASSWORD"] = Password });

        await ShouldServeAsync(site, "inside");
        await ShouldServeAsync(site, "outside");
        string servers = await ClientAsync(site, "inside", "streamctl agent list --addr https://events-cold-0.events-cold.team.svc:50051");
        site.Pods.ShouldAllBe(pod => servers.Contains(pod.Name, StringComparison.Ordinal));
        await ShouldBeScrapedAsync(site);
        await ShouldBackUpAsync(site);
    }

    private static IList<string> HookOf(ChartPod pod) => pod.Container.Lifecycle.PreStop.Exec.Command;

    private async Task<ChartSite> StartAsync(string values, Dictionary<string, string>? secret = null)
    {
        RequiredTools.Require("kcat", "curl");
        _chart = await Chart.RenderAsync(Chart.Example, "--set", values);
        ChartSite site = new(_chart, Folder, new()
        {
            ["events"] = secret ?? new() { ["admin-password"] = Password, ["peer-secret"] = new('s', 64) },
            ["streamhouse-tls"] = Issue("clients", InsideHost, ChartSite.OutsideHost, "*.events-node.team.svc", "*.events-cold.team.svc"),
            ["streamhouse-peers"] = Issue("peers"),
            ["streamhouse-recovery"] = new() { ["recovery-key"] = string.Concat(Enumerable.Repeat("0123456789abcdef", 4)) },
            ["events-backup"] = new()
            {
                ["BACKUP_TO"] = "/vault", ["BACKUP_KEEP"] = "1", ["STREAMHOUSE_USER"] = "admin", ["STREAMHOUSE_PASSWORD"] = Password,
            },
        });
        try
        {
            await site.StartAsync(site.Pods);
            await ShouldHaveAppliedAsync(site);
            return site;
        }
        catch
        {
            await site.DisposeAsync();
            throw;
        }
    }

    private Dictionary<string, string> Issue(string name, params string[] hosts)
    {
        using TestAuthority authority = new(Folder, name);
        authority.Hosts.AddRange(hosts);
        (string certificate, string key) = authority.Issue($"{name}-server");
        return new()
        {
            ["tls.crt"] = File.ReadAllText(certificate), ["tls.key"] = File.ReadAllText(key), ["ca.crt"] = File.ReadAllText(authority.Path),
        };
    }

    private async Task ShouldHaveAppliedAsync(ChartSite site)
    {
        const string Read = """curl -sS --cacert clients.pem -u "admin:$STREAMHOUSE_PASSWORD" $HTTP/v1/topics/orders""";
        const string ThreeDays = "259200000";
        await Eventually.ValueAsync(() => ClientAsync(site, "inside", Read), topic => topic.Contains(ThreeDays, StringComparison.Ordinal));
    }

    // Writes over gRPC, reads over Kafka's protocol, and asks HTTP without a login.
    private async Task ShouldServeAsync(ChartSite site, string place)
    {
        string output = await ClientAsync(site, place, $$"""
            streamctl topic create {{place}} --partitions 3 --timeout 1m >&2
            streamctl produce {{place}} hello --timeout 1m >&2
            kcat -b "$KAFKA" -m 60 -C -t {{place}} -c 1 -X security.protocol={{(HasTls ? "sasl_ssl" : "sasl_plaintext")}} \
              -X ssl.ca.location=clients.pem -X sasl.mechanism=SCRAM-SHA-512 -X sasl.username=admin -X "sasl.password=$STREAMHOUSE_PASSWORD"
            curl -sS --cacert clients.pem -o /dev/null -w '%{http_code}' "$HTTP/v1/topics"
            """);

        output.ShouldBe("hello\n401");
    }

    private async Task ShouldBeScrapedAsync(ChartSite site)
    {
        JsonNode endpoint = _chart.Monitoring.Single(o => $"{o["kind"]}" == "PodMonitor")["spec"]!["podMetricsEndpoints"]![0]!;
        foreach (ChartPod pod in site.Pods)
        {
            string target = $"{endpoint["tlsConfig"]!["serverName"]}:{pod.PortOf($"{endpoint["port"]}")}";
            string page = await ClientAsync(site, "inside", $"""
                curl -fsS --cacert clients.pem -u "admin:$STREAMHOUSE_PASSWORD" --resolve {target}:{pod.Address} \
                  {endpoint["scheme"]}://{target}{endpoint["path"]}
                """);
            page.ShouldContain("\nstreamhouse_load_ratio ");
        }
    }

    private async Task ShouldBackUpAsync(ChartSite site) =>
        (await site.RunJobAsync(_chart.Named<V1CronJob>("events-backup"))).ShouldMatch("(?s)Backed up.*can be restored.*Freed");

    private async Task<string> ClientAsync(ChartSite site, string place, string commands)
    {
        (string host, int kafkaPort) = place == "inside" ? (InsideHost, 9092) : (ChartSite.OutsideHost, 9094);
        string url = $"{(HasTls ? "https" : "http")}://{host}";
        Dictionary<string, string> variables = new()
        {
            ["STREAMHOUSE_ADDR"] = $"{url}:50051", ["HTTP"] = $"{url}:8080", ["KAFKA"] = $"{host}:{kafkaPort}",
            ["STREAMHOUSE_USER"] = "admin", ["STREAMHOUSE_PASSWORD"] = Password, ["STREAMCTL_TLS_CA"] = HasTls ? "clients.pem" : "",
            ["STREAMCTL_ALLOW_CLEAR_TEXT_LOGIN"] = $"{!HasTls}",
        };
        ToolRun run = await site.RunAsync(place, variables, ["sh", "-ec", commands]);
        run.ExitCode.ShouldBe(0, $"{commands}\n{run.Output}\n{run.Error}");
        return run.Output;
    }
}
