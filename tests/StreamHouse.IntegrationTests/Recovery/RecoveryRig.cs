using System.Security.Cryptography;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Recovery;

/// <summary>Servers in this process, a folder for backups, and streamctl with the variables of an operator.</summary>
internal sealed class RecoveryRig(int voters = 1) : IAsyncDisposable
{
    // A busy machine must not cause an election during a backup.
    public TestCluster Servers { get; } =
        TestSite.Quiet.With(BackgroundWork.Checkpoints).With("Cluster:ReplicaTick=25ms", "Cluster:ReplicaPause=10s").CreateCluster(voters);

    public Dictionary<string, string> Variables { get; } = [];

    public string Vault => PathOf("vault");

    /// <summary>Starts the single server "a", whose topic "orders" has three records.</summary>
    public static async Task<RecoveryRig> StartAsync(params string[] settings)
    {
        RecoveryRig rig = new();
        await rig.StartSingleAsync("a", settings);
        await rig.Servers.CreateTopicAsync();
        return rig;
    }

    public static string[] FilesIn(string folder, string pattern = "*") =>
        Directory.Exists(folder) ? [.. Directory.GetFiles(folder, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)] : [];

    public static string[] Fingerprint(string folder) =>
        [.. FilesIn(folder).Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}")];

    public static void FlipByte(string file, int position)
    {
        byte[] bytes = File.ReadAllBytes(file);
        bytes[position] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    public string PathOf(params string[] parts) => Servers.Site.PathOf(parts);

    public Task StartSingleAsync(string name, params string[] settings) => StartServerAsync(name, [.. TestCluster.Unified, .. settings]);

    public async Task StartServerAsync(string name, params string[] settings) =>
        Variables["STREAMHOUSE_ADDR"] = (await Servers.StartAsync(name, settings)).Endpoints.Grpc;

    /// <summary>Runs a line of streamctl, and checks its exit code and what it prints.</summary>
    public async Task<CliRun> RunAsync(string line, int exitCode = 0, params string[] phrases) =>
        (await CliRun.RunWithAsync(Variables.GetValueOrDefault, [], line.Split(' '), Ct)).Exits(exitCode, phrases);

    /// <summary>Runs a command that makes a checkpoint, and returns its time.</summary>
    public async Task<string> TimeOfAsync(string line = "checkpoint create") => (await RunAsync($"{line} -o json")).Json.GetProperty("takenAt").GetString()!;

    public async Task<string[]> ReadAsync(string topic) => (await RunAsync($"consume {topic} -o raw")).Lines;

    public Task CommitAsync(long offset, string topic = TestCluster.Topic) =>
        RunAsync($"group reset-offsets billing --topic {topic} --to-offset {offset} --execute");

    public async Task<long?> ReadOffsetAsync(string server, string topic = TestCluster.Topic)
    {
        await using StreamHouse.Client.StreamHouseClient client = Servers.Connect(server);
        return (await client.Admin.FetchGroupOffsetsAsync("billing")).Where(o => o.Topic == topic).Select(o => (long?)o.Offset).SingleOrDefault();
    }

    /// <summary>Stops the servers, and deletes the database of "a". Checkpoints after the given ones go too, as if it was lost before them.</summary>
    public async Task LoseDatabaseAsync(string[]? keptCheckpoints = null)
    {
        await Servers.StopAllAsync();
        Array.ForEach([.. FilesIn(PathOf("a"), "metadata.db*"), .. ListCheckpointFiles().Except(keptCheckpoints ?? ListCheckpointFiles())], File.Delete);
    }

    public string[] ListCheckpointFiles() => [.. FilesIn(PathOf("a", "objects")).Where(file => file.Contains("/checkpoints/", StringComparison.Ordinal))];

    public ValueTask DisposeAsync() => Servers.DisposeAsync();
}
