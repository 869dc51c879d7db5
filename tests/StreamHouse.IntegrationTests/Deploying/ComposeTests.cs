using System.Text.Json.Nodes;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;
using static StreamHouse.IntegrationTests.Deploying.DeployFiles;

namespace StreamHouse.IntegrationTests.Deploying;

/// <summary>deploy/compose.yaml as docker-compose reads it, and the images that it builds.</summary>
public sealed class ComposeTests(S3Gateway gateway)
{
    private static readonly Lazy<Task<JsonObject>> Services = new(async () =>
        Yaml((await RunAsync("/usr/bin/docker-compose", "-f", PathOf("compose.yaml"), "config")).Output)["services"]!.AsObject());

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task The_servers_create_the_bucket_and_serve_clients_of_the_host()
    {
        JsonObject services = await Services.Value;
        await using Site site = await Site.CreateAsync(gateway);
        string bucket = gateway.NextBucket();

        ServerProcess[] servers = await Task.WhenAll(Servers(services).Select(name => site.StartAsync(name, Variables(name))));

        string check = Instructions("streamhouse", "HEALTHCHECK").Single();
        string path = new Uri(JsonNode.Parse(check[check.IndexOf('[', StringComparison.Ordinal)..]).Texts()[^1]).ToString();
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false });
        foreach (ServerProcess server in servers)
        {
            await Eventually.TrueAsync(
                async () => (await http.GetAsync(new UriBuilder(path) { Host = server.Http.Host }.Uri)).IsSuccessStatusCode, path);
        }
        await Site.StreamctlAsync(servers[^1], "topic create orders --partitions 6");
        await Site.StreamctlAsync(servers[^1], "produce orders hello");
        (await RunAsync("kcat", "-b", servers[^2].KafkaListeners["host"], "-m", "60", "-C", "-t", "orders", "-c", "1")).Output.ShouldBe("hello\n");

        Dictionary<string, string> Variables(string name)
        {
            Dictionary<string, string> variables = VariablesOf($"{services[name]!["build"]!["target"]}");
            foreach ((string key, JsonNode? value) in services[name]!["environment"]!.AsObject())
            {
                // A published port leads to the container's port.
                variables[key] = site.Stores.GetValueOrDefault(key) ?? Ports(services[name]).Aggregate(
                    $"{value}", (text, port) => text.Replace(port.Outside, $"{site.AddressOf(name)}:{port.Inside}", StringComparison.Ordinal));
            }
            variables["STREAMHOUSE_BUCKET"] = bucket;
            variables["STREAMHOUSE_ADVERTISED_HOST"] = site.AddressOf(variables["STREAMHOUSE_ADVERTISED_HOST"]);
            return variables;
        }
    }

    [Fact]
    public async Task The_image_streamhouse_is_a_unified_server()
    {
        await using Site site = await Site.CreateAsync(gateway);

        ServerProcess server = await site.StartAsync("alone", VariablesOf("streamhouse"));

        (await Site.StreamctlAsync(server, "agent list")).ShouldContain("unified");
        Instructions("streamhouse", "EXPOSE").ShouldBe([$"{server.Http.Port} {server.Kafka.Split(':')[1]} {server.Grpc.Port}"]);
    }

    [Fact]
    public async Task Every_published_port_is_on_loopback_and_is_printed()
    {
        JsonObject services = await Services.Value;
        string[] command = services["addresses"]!["command"].Texts();
        string printed = (await RunAsync(command[0], command[1..])).Output;
        string[] published = [.. services.SelectMany(s => Ports(s.Value)).Select(p => p.Outside)];

        published.ShouldNotBeEmpty();
        published.ShouldBeUnique();
        published.ShouldAllBe(p => p.StartsWith("127.0.0.1:", StringComparison.Ordinal) && printed.Contains(p, StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_servers_have_the_passwords_of_the_stores()
    {
        JsonObject services = await Services.Value;
        string user = Of("postgres", "POSTGRES_USER");

        Of("api-1", "DATABASE_URL").ShouldBe($"postgres://{user}:{Of("postgres", "POSTGRES_PASSWORD")}@postgres:5432/{user}");
        Of("api-1", "AWS_ACCESS_KEY_ID").ShouldBe(Of("s3", "AWS_ACCESS_KEY_ID"));
        Of("api-1", "AWS_SECRET_ACCESS_KEY").ShouldBe(Of("s3", "AWS_SECRET_ACCESS_KEY"));

        string Of(string service, string name) => services[service]!["environment"]![name]!.ToString();
    }

    [Fact]
    public async Task Prometheus_and_Grafana_find_the_servers_the_alerts_and_the_dashboards()
    {
        JsonObject services = await Services.Value;
        Dictionary<string, string> mounted = services.SelectMany(s => s.Value!["volumes"].Texts()).Where(v => v.StartsWith('/'))
            .Select(v => v.Split(':')).ToDictionary(v => v[1], v => v[0]);
        string file = mounted["/etc/prometheus/prometheus.yml"];
        JsonNode prometheus = Yaml(await File.ReadAllTextAsync(file));
        string dashboards = mounted[$"{Yaml(Read("compose/grafana-dashboards.yaml"))["providers"]![0]!["options"]!["path"]}"];
        string uid = $"\"uid\": \"{Yaml(Read("compose/grafana-datasources.yaml"))["datasources"]![0]!["uid"]}\"";

        await RunAsync("promtool", "check", "config", "--syntax-only", file);
        prometheus["scrape_configs"]![0]!["static_configs"]![0]!["targets"].Texts().ShouldBe(Servers(services).Select(s => $"{s}:8080"));
        prometheus["rule_files"].Texts().Select(name => mounted[$"/etc/prometheus/{name}"]).ShouldContain(PathOf("prometheus/short-names.yaml"));
        mounted.Values.ShouldAllBe(path => Path.Exists(path));
        (await File.ReadAllTextAsync(mounted[$"/etc/prometheus/{prometheus["rule_files"]![0]}"]))
            .ShouldContain($"job=\"{prometheus["scrape_configs"]![0]!["job_name"]}\"");
        Directory.GetFiles(dashboards, "*.json").ShouldContain(path => File.ReadAllText(path).Contains(uid, StringComparison.Ordinal));
    }

    private static string[] Servers(JsonObject services) => [.. services.Where(s => s.Value!["build"] is not null).Select(s => s.Key)];

    private static IEnumerable<(string Outside, string Inside)> Ports(JsonNode? service) =>
        service!["ports"].Texts().Select(port => port.Split(':', '/')).Select(parts => ($"{parts[0]}:{parts[1]}", parts[2]));
}
