using System.Text.RegularExpressions;
using Npgsql;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Objects;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>docs/operate/deployment.md and deploy/systemd.</summary>
public sealed class DeploymentGuideTests(S3Gateway gateway)
{
    [Fact]
    public async Task Three_machines_are_deployed_by_the_guide()
    {
        // The user "streamhouse" is the administrator of the tests' PostgreSQL. The guide's user gets another name, and has no special rights.
        await using Site administrator = await Site.CreateAsync(gateway);
        NpgsqlConnectionStringBuilder server = new(administrator.Database);
        await administrator.ShellAsync(
            $"sudo() {{ \"${{@:3}}\" -h {server.Host} -p {server.Port} -U {server.Username} -d postgres; }}\n"
            + Commands("Database and bucket").Replace("streamhouse", "deployed", StringComparison.Ordinal));
        await using Site site = new(administrator.Bucket, $"postgres://deployed:CHANGE-ME@{server.Host}:{server.Port}/deployed");
        Dictionary<string, string> unit = Assignments(Read("systemd/streamhouse.service").Split('\n'));
        foreach (string node in (string[])["node-1", "node-2", "node-3"])
        {
            await File.WriteAllTextAsync(Path.Combine(site.Folder, node), site.Fill(Read("systemd/streamhouse.env")
                .Replace("=*", "=node-1.example.org", StringComparison.Ordinal).Replace("node-1", node, StringComparison.Ordinal)
                .Replace("#AWS_", "AWS_", StringComparison.Ordinal).Replace(
                    "PASSWORD=''", "PASSWORD='MY-ADMIN-PASSWORD'", StringComparison.Ordinal)));
        }

        string output = await site.ShellAsync($$"""
            unset AWS_ENDPOINT_URL AWS_ALLOW_HTTP ${!STREAMHOUSE_TEST_*}
            trap 'set +e; kill -KILL $(jobs -p); wait; cat *.log >&2' EXIT
            sudo() { "$@"; }
            sudoedit() { cat $node >"$1"; }
            systemctl() { [ $1 != enable ] || { (set -a; . {{unit["EnvironmentFile"]}}; exec {{unit["ExecStart"]}}) >$node.log 2>&1 & }; }
            journalctl() { until grep -s 'Ready ' $node.log; do kill -0 $!; sleep 0.05; done; }
            for node in node-1 node-2; do
            {{Commands("Install")}}{{Commands("Start")}}
            done
            node=node-3
            {{Commands("Install")}}{{Commands("Without systemd")}}
            node=streamhouse journalctl
            until curl -fs http://node-3.example.org:8080/health/ready; do sleep 0.05; done
            curl() { command curl --retry 10 --retry-delay 1 "$@"; } # On a busy machine, a health check can time out.
            {{Commands("Check it")}}
            if grep Ignoring *.log; then exit 1; fi
            """);

        foreach (string expected in (string[])["hello", "node-1", "node-2", "node-3"])
        {
            output.ShouldContain(expected);
        }
        Read("systemd/streamhouse.env").ShouldNotContain("CREATE_ADMIN", customMessage: "It would print a password into the journal.");
        string installed = site.Fill("/etc/systemd/system/streamhouse.service");
        await File.WriteAllTextAsync(installed, site.Fill(await File.ReadAllTextAsync(installed)));
        (await RunAsync("systemd-analyze", "verify", installed)).Error.ShouldNotContain("streamhouse.service");
        unit["RestartPreventExitStatus"].Split(' ').ShouldContain($"{StreamHouse.Services.Starting.ExitCode.Replaced}");
    }

    /// <summary>No test has a container engine or a cluster, so their commands are only parsed.</summary>
    [Fact]
    public async Task All_commands_parse_and_name_what_exists()
    {
        string commands = string.Concat(Site.Pages.SelectMany(GuidePages.BlocksOf).Select(block => block.Text));
        Terminal terminal = new() { Input = Stream.Null, Output = Stream.Null, Error = TextWriter.Null };

        (await Tool.RunAsync("bash", ["-n"], commands)).ShouldBe(new ToolRun(0, "", ""));
        Find(@"(?<=\bdeploy/)[\w./-]+").ShouldAllBe(path => Path.Exists(PathOf(path)));
        Find(@"(?<=--target )\S+").ShouldAllBe(image => Instructions(image, "ENTRYPOINT").Length == 1);
        foreach (string file in (string[])["compose.yaml", "cluster/compose.yaml"])
        {
            Find($@"(?<=deploy/{file} (exec|kill|start|logs) )\S+").ShouldBeSubsetOf(Yaml(Read(file))["services"]!.AsObject().Select(s => s.Key));
        }
        Find(@"(?<=push \$REGISTRY/)\S+")
            .ShouldBe(Yaml(Read("kubernetes/kustomization.yaml"))["images"]!.AsArray().Select(image => $"{image!["name"]}:{image["newTag"]}"));
        Find("(?<= streamctl ).+").SelectMany(line => Streamctl.Build(terminal).Parse(line).Errors).ShouldBeEmpty();

        string[] Find(string pattern)
        {
            string[] found = [.. Regex.Matches(commands, pattern).Select(match => match.Value)];
            found.ShouldNotBeEmpty(pattern);
            return found;
        }
    }

    private static string Commands(string heading) => Site.CommandsOf(Site.Deployment, heading);
}
