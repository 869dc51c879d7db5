using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>What a running server has shown.</summary>
/// <param name="Answers">Exit codes, statuses and JSON fields.</param>
/// <param name="Unknown">Wildcards for the fields that this run could not show.</param>
/// <param name="Surprises">The probes that ended otherwise than probes.txt says. They add no answers.</param>
/// <param name="OpenApi">The OpenAPI document.</param>
/// <param name="MetricsPage">The metrics after all probes.</param>
public sealed record ProbeResults(
    IReadOnlyList<string> Answers, IReadOnlyList<string> Unknown, IReadOnlyList<string> Surprises, JsonNode OpenApi, string MetricsPage);

/// <summary>Runs the commands and requests of probes.txt against a new server.</summary>
public static class Probes
{
    public static async Task<ProbeResults> RunAsync(Programs programs)
    {
        using TemporaryFolder folder = new();
        using TemporaryFolder spare = new();
        string[] first = RunningServer.FirstSettings;
        await using RunningServer east = await new ClusterNodes(IPAddress.Loopback, 1).StartAsync(programs, Features.All, spare.Path, first);

        // endpoints.json and the exit code are promises of the process.
        await using RunningServer server =
            await RunningServer.StartAsync(programs with { Embed = null }, Features.All, folder.Path, [.. first, .. east.LinkSettings("east")]);
        List<string> answers = [.. JsonPaths.Types(server.Endpoints.ToJsonString()).Select(field => $"endpoints.json => {field}")];
        List<string> unknown = [];
        List<string> surprises = [];
        using (await LeaveTransactionOpenAsync(east))
        using (await PrepareAsync(server))
        {
            foreach (string[] line in ReadScript())
            {
                string probe = line[1].Replace("EAST", (string)east.Endpoints["grpc"]!, StringComparison.Ordinal);
                (int code, string output, string error) = await RunOneAsync(programs, server, spare.Path, probe);
                if (code != int.Parse(line[0].TrimEnd('~'), CultureInfo.InvariantCulture))
                {
                    surprises.Add($"{line[1]} => {code}: {error.Split('\n')[0]}");
                    continue;
                }
                IEnumerable<string> fields = output is ['{' or '[', ..] ? JsonPaths.Types(output) : [];
                answers.AddRange(fields.Prepend($"{code}").Select(fact => $"{line[1]} => {fact}"));
                unknown.AddRange(line[0].EndsWith('~') ? JsonPaths.Vacant(output).Select(path => $"{line[1]} => {path}*") : []);
            }
        }
        JsonNode openApi = JsonNode.Parse(await server.CallAsync("GET", "/openapi/v1.json"))!;
        string metrics = await server.CallAsync("GET", "/metrics");
        answers.Add($"streamhouse after SIGTERM => {await server.StopAsync()}");
        return new ProbeResults(answers, unknown, surprises, openApi, metrics);
    }

    /// <summary>Returns each probe as its expected code and its command.</summary>
    private static IEnumerable<string[]> ReadScript()
    {
        using StreamReader script = new(typeof(Probes).Assembly.GetManifestResourceStream("probes.txt")!);
        return script.ReadToEnd().Split('\n').Where(line => line is not ("" or ['#', ..])).Select(line => line.Split(' ', 2));
    }

    // Creates what streamctl cannot: a group with a member that stays, a transaction, and the files that probes read.
    private static async Task<IDisposable> PrepareAsync(RunningServer server)
    {
        (await server.StreamctlAsync("topic create stored --partitions 1 --durability object")).Succeeded();
        using IProducer<string?, string?> producer = server.BeginTransaction("writer");
        await producer.ProduceAsync("stored", new Message<string?, string?> { Key = "k", Value = "v" });
        producer.CommitTransaction();

        // The audit log has objects too, so ask which one holds the record.
        JsonNode slices = JsonNode.Parse((await server.StreamctlAsync("segment list stored -o json")).Succeeded())!;
        byte[] bytes = await File.ReadAllBytesAsync(Path.Combine(server.Folder, "objects", (string)slices[0]!["objectKey"]!));
        await File.WriteAllBytesAsync(Path.Combine(server.Folder, "intact.seg"), bytes);
        await File.WriteAllBytesAsync(Path.Combine(server.Folder, "cut.seg"), bytes[..^9]);
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "password"), RunningServer.Password);
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "first.avsc"), """{"type":"record","name":"Payment","fields":[]}""");
        await File.WriteAllTextAsync(
            Path.Combine(server.Folder, "second.avsc"), """{"type":"record","name":"Payment","fields":[{"name":"sum","type":"int","default":0}]}""");

        // The file has dropped a topic with records, so that there is something to prune.
        string streams = Path.Combine(server.Folder, "streams.yaml");
        await File.WriteAllTextAsync(streams, "topics: [{name: stored}]");
        (await server.StreamctlAsync($"apply -f {streams}")).Succeeded();
        await File.WriteAllTextAsync(streams, "topics: [{name: declared, partitions: 2}]");
        await File.WriteAllTextAsync(Path.Combine(server.Folder, "mistyped.yaml"), "topics: [{name: declared, partition: 2}]");
        return server.Join("live", "stored");
    }

    private static async Task<IDisposable> LeaveTransactionOpenAsync(RunningServer server)
    {
        (await server.StreamctlAsync("topic create pending --partitions 1")).Succeeded();
        IProducer<string?, string?> producer = server.BeginTransaction("stuck", timeoutMs: 900_000);
        await producer.ProduceAsync("pending", new Message<string?, string?> { Value = "v" });
        return producer;
    }

    private static async Task<CommandResult> RunOneAsync(Programs programs, RunningServer server, string spare, string probe)
    {
        // A socket that is bound but does not listen refuses connections, and keeps its port from other programs.
        using Socket closed = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string[] words = probe.Replace("CLOSED", $"{((IPEndPoint)closed.LocalEndPoint!).Port}", StringComparison.Ordinal)
            .Replace("PORT", $"{new Uri((string)server.Endpoints["http"]!).Port}", StringComparison.Ordinal)
            .Replace("DATA", server.Folder, StringComparison.Ordinal).Replace("SPARE", spare, StringComparison.Ordinal).Split(' ', 2);
        if (words[0] == "streamctl")
        {
            return await server.StreamctlVerbatimAsync(words[1]);
        }
        if (words[0] == "streamhouse")
        {
            // An address or a folder that is in use would otherwise be awaited for ten seconds.
            return await Command.RunAsync(programs.Server, [.. words[1].Split(' '), "--set", "ShutdownTimeout=1s"]);
        }
        string[] request = words[1].Split(' ', 2);
        if (request[0] == "/schemas/ids/1")
        {
            // The server has a link, so it does not count its ids from 1.
            request[0] = $"/schemas/ids/{JsonNode.Parse(await server.CallAsync("GET", "/subjects/payments-value/versions/1"))!["id"]}";
        }
        (int status, string body) = await server.SendAsync(words[0], request[0], request.ElementAtOrDefault(1));
        return new CommandResult(status, body, body);
    }
}
