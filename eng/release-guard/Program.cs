// Records the baseline of a release. eng/add-release.sh builds the release, starts the stores and runs this.

using StreamHouse.ReleaseGuard;
using StreamHouse.ReleaseGuard.Data;
using StreamHouse.ReleaseGuard.Promises;
using StreamHouse.ReleaseGuard.Running;

if (args is not [string source, string built, string target, string databaseUrl, string s3Endpoint])
{
    Console.Error.WriteLine("usage: release-guard SOURCE PROGRAMS BASELINE DATABASE_URL S3_ENDPOINT");
    return 2;
}
Baseline baseline = new(Directory.CreateDirectory(target).FullName);
Programs programs = Programs.In(built);

baseline.Write("features", Enum.GetNames<Features>().Except([nameof(Features.None), nameof(Features.All)]));
baseline.Write("api", PublicApi.Read(Assemblies.In(built)));
baseline.Write("protos", await Protos.ReadAsync(source));
baseline.Write("commands", await CommandLines.ReadAsync(programs));
baseline.Write("exit-codes", ExitCodes.Read(source));
baseline.Write("settings", Settings.Read((await Command.RunAsync(programs.Server, ["--settings"])).Succeeded()));
baseline.Write("calls", new PeerCalls(built).Read());

IStorage[] storages = [new FolderStorage(), new FleetStorage(databaseUrl, s3Endpoint, "release"), new ClusterStorage(ClusterStorage.RecordingHost)];

// The Kafka clients block their threads.
ThreadPool.SetMinThreads(32, 1);
await Task.WhenAll([.. storages.Select(storage => DataWriter.RecordAsync(programs, storage, baseline)), ProbeAsync()]);
return 0;

async Task ProbeAsync()
{
    ProbeResults probed = await Probes.RunAsync(programs);
    baseline.Write("answers", probed.Answers);
    baseline.Write("openapi", new OpenApi(probed.OpenApi).Read());
    string guide = await File.ReadAllTextAsync(Path.Combine(source, "docs/reference/metrics.md"));
    baseline.Write("metrics", MetricNames.Read(probed.MetricsPage, MetricNames.DeclaredIn(guide)));
    Report("The release does not pass these probes, so they promise nothing:", probed.Surprises);
    Report(
        "No line of probes.txt reads the JSON of these commands:",
        baseline.Read("commands").Where(fact => fact.EndsWith(" -o json", StringComparison.Ordinal)).Select(fact => fact[..^"-o json".Length])
            .Where(command => !probed.Answers
                .Any(a => a.StartsWith(command, StringComparison.Ordinal) && a.Contains("=> $", StringComparison.Ordinal))));
}

static void Report(string heading, IEnumerable<string> lines)
{
    if (string.Concat(lines.Select(line => $"\n  {line}")) is { Length: > 0 } text)
    {
        Console.WriteLine(heading + text);
    }
}
