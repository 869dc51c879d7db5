using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts;
using StreamHouse.Storage.Files;

namespace StreamHouse.Cli.LocalClusters;

/// <summary>The folder of a local cluster: its ports, secret and settings, and each node's data and log. One command uses it at a time.</summary>
internal sealed class LocalClusterFolder : IDisposable
{
    private const string NodesName = "cluster.json", LockName = ".lock";

    private const string FirstSettings = """
        // Settings for all three nodes. A node reads them when it starts. 'streamhouse --settings' lists them.
        {
        }

        """;

    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    private readonly FolderLock _lock;
    private readonly bool _wasMissing;

    private LocalClusterFolder(string root, bool wasMissing)
    {
        (Root, _wasMissing) = (root, wasMissing);
        _lock = FolderLock.TryTake(root, Platform.Native) ?? throw new CommandException(
            ExitCode.Failure, $"Another command is using '{root}'.", "Try again when it has ended.");
        IsNew = !File.Exists(NodesPath);
    }

    /// <summary>The absolute path.</summary>
    public string Root { get; }

    /// <summary>Whether the folder had no cluster when it was opened.</summary>
    public bool IsNew { get; }

    public string SecretPath => Path.Combine(Root, "secret");

    public string SettingsPath => Path.Combine(Root, "streamhouse.json");

    private string NodesPath => Path.Combine(Root, NodesName);

    /// <exception cref="CommandException">The folder has no cluster.</exception>
    public static LocalClusterFolder Open(string root) => File.Exists(Path.Combine(root, NodesName))
        ? new(root, wasMissing: false)
        : throw new CommandException(ExitCode.NotFound, $"'{root}' has no local cluster.", "Pass the folder of 'streamctl cluster up' with --dir.");

    /// <exception cref="CommandException">The folder has other files.</exception>
    public static LocalClusterFolder OpenOrCreate(string root)
    {
        bool isMissing = !Directory.Exists(root);
        string[] names = [.. Directory.CreateDirectory(root).EnumerateFileSystemInfos().Select(entry => entry.Name)];
        if (!names.Contains(NodesName) && names.Any(name => name != LockName))
        {
            throw new CommandException(ExitCode.Usage, $"'{root}' is not empty, and has no local cluster.", "Pass a new folder with --dir.");
        }
        PrivateFiles.TryRestrict(root);
        return new(root, isMissing);
    }

    public string DataOf(LocalNode node) => Path.Combine(Root, node.Name);

    public string LogOf(LocalNode node) => Path.Combine(Root, $"{node.Name}.log");

    /// <summary>Writes the secret and the settings, unless they exist.</summary>
    public void AddSharedFiles()
    {
        AddPrivateFile(SecretPath, $"{RandomNumberGenerator.GetHexString(64, lowercase: true)}\n");
        AddPrivateFile(SettingsPath, FirstSettings);
    }

    /// <exception cref="CommandException">The file is damaged, or belongs to another program.</exception>
    public LocalNode[] ReadNodes()
    {
        try
        {
            LocalNode[] nodes = JsonSerializer.Deserialize<LocalNode[]>(File.ReadAllText(NodesPath), Json) ?? [];
            return nodes.Length == 3 && nodes.Index().All(n => IsSound(n.Item, n.Index + 1)) ? nodes : throw new JsonException();
        }
        catch (JsonException)
        {
            throw new CommandException(ExitCode.Failure, $"'{NodesPath}' does not list the three nodes of a local cluster.", "Check --dir.");
        }
    }

    public void WriteNodes(LocalNode[] nodes)
    {
        File.WriteAllText($"{NodesPath}.tmp", JsonSerializer.Serialize(nodes, Json));
        File.Move($"{NodesPath}.tmp", NodesPath, overwrite: true);
    }

    /// <summary>Deletes the files of a new cluster. Those that another program has added in the meantime stay.</summary>
    public void DeleteIfNew()
    {
        if (!IsNew)
        {
            return;
        }
        _lock.Dispose();
        foreach (LocalNode node in File.Exists(NodesPath) ? ReadNodes() : [])
        {
            if (Directory.Exists(DataOf(node)))
            {
                Directory.Delete(DataOf(node), recursive: true);
            }
            File.Delete(LogOf(node));
        }
        Array.ForEach([SecretPath, SettingsPath, $"{NodesPath}.tmp", NodesPath, Path.Combine(Root, LockName)], File.Delete);
        if (_wasMissing && !Directory.EnumerateFileSystemEntries(Root).Any())
        {
            Directory.Delete(Root);
        }
    }

    public void Dispose() => _lock.Dispose();

    private static bool IsSound(LocalNode? node, int number) =>
        node?.Name == $"node-{number}" && node.Ports().All(port => port is > 0 and <= ushort.MaxValue);

    private static void AddPrivateFile(string path, string text)
    {
        if (File.Exists(path))
        {
            return;
        }
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        using FileStream file = new(path, options);
        file.Write(Encoding.UTF8.GetBytes(text));
    }
}
