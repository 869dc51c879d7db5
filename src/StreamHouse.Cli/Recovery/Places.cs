using System.Data.Common;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts;
using StreamHouse.PlainText;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Cli.Recovery;

/// <summary>Opens the folders and buckets that a command names, and closes them at its end.</summary>
internal sealed class Places(Terminal terminal) : IDisposable
{
    private const string OwnPrefix = "BACKUP_";
    private const string Forms = "Name a folder, s3://BUCKET[/FOLDER] or azure://CONTAINER[/FOLDER].";

    private readonly List<IDisposable> _open = [];

    /// <summary>Runs a command that uses stores, and gives their failures an exit code.</summary>
    public static async Task<int> RunAsync(Terminal terminal, Func<Places, Task<int>> command)
    {
        const string Again = "Remove the cause, then run the command again. It keeps what it has copied.";
        using Places places = new(terminal);
        try
        {
            return await command(places);
        }
        catch (BrokerException e)
        {
            throw new CommandException(
                e.Code switch { BrokerErrorCode.NoCheckpoint => ExitCode.NotFound, BrokerErrorCode.DataDamaged => ExitCode.Damaged, _ => ExitCode.Failure },
                e.Message);
        }
        catch (ObjectStoreException e) when (e.Obstacle == ObjectStoreObstacle.NoBucket)
        {
            // The store's own advice is to start a server.
            throw new CommandException(
                ExitCode.NotFound, e.Message[..^e.Advice.Length].TrimEnd(), "Correct the name, or create it with your provider's tools.");
        }
        catch (ObjectStoreFullException e)
        {
            throw new CommandException(ExitCode.Failure, $"The target is full. {(e.InnerException ?? e).Message}", Again);
        }
        catch (Exception e) when (e is ObjectStoreException or DbException or TimeoutException or MigrationRefusedException)
        {
            throw new CommandException(ExitCode.Failure, e.Message, (e as MigrationRefusedException)?.Hint ?? Again);
        }
        catch (FormatException e)
        {
            throw new CommandException(ExitCode.Usage, e.Message);
        }
    }

    /// <summary>Checks the name of a folder. A mistyped address must not become one, because the backup would then stay on this machine.</summary>
    public static string FolderOf(string text) =>
        text.Length == 0 || text != text.Trim() || text.Any(char.IsControl) || text[0] is '$' or '%' or '"' or '\''
        || (text.Split('/', '\\')[0] is var first && (first.IndexOf(':', StringComparison.Ordinal) > 1 || text.StartsWith("s3//", StringComparison.Ordinal)))
            ? throw new CommandException(
                ExitCode.Usage, $"'{text}' is neither a folder nor a known kind of bucket.",
                text.Contains(':') ? Forms : "Look for a typo, for quotes, and for a variable that the shell has not replaced.")
            : HomePath.Expand(text);

    /// <summary>Opens the bucket that the servers' variables name. Null if they name none.</summary>
    public IObjectStore? OpenBucket() => BucketVariables.Read(terminal.Environment) is { } settings ? Open(settings) : null;

    /// <summary>Opens a place. A variable with the prefix <c>BACKUP_</c> replaces the usual one for it.</summary>
    public IObjectStore Open(string text, bool mayWrite)
    {
        if (text.Split("://", 2) is not [var scheme, var path] || scheme.ToLowerInvariant() is not ("s3" or "azure" or "az"))
        {
            string folder = FolderOf(
                Uri.TryCreate(text, UriKind.Absolute, out Uri? uri) && text.StartsWith("file:///", StringComparison.Ordinal) ? uri.LocalPath : text);
            FolderStoreOptions options = new() { Path = folder, WriteThreads = 4, ReadThreads = 4 };
            return File.Exists(folder) ? throw new CommandException(ExitCode.Usage, $"{folder} is a file.", Forms)
                : Keep(mayWrite ? new FolderObjectStore(options) : FolderObjectStore.OpenForReading(options));
        }
        string[] parts = path.TrimEnd('/').Split('/', 2);
        if (!ObjectKey.IsValid(string.Join('/', parts)))
        {
            throw new CommandException(ExitCode.Usage, "A bucket and its folder can only have letters, digits, '.', '_' and '-'.", Forms);
        }
        string variable = scheme.Equals("s3", StringComparison.OrdinalIgnoreCase) ? "STREAMHOUSE_BUCKET" : "STREAMHOUSE_CONTAINER";
        IObjectStore bucket = Open(BucketVariables.Read(
            name => name == variable ? parts[0] : name is "STREAMHOUSE_BUCKET" or "STREAMHOUSE_CONTAINER" ? null : ReadOwnFirst(name))!);
        return parts is [_, string inner] ? new PrefixedStore(bucket, $"{inner}/") : bucket;
    }

    public void Dispose() => _open.ForEach(store => store.Dispose());

    // Parts of the cluster's credentials must not mix with those of the backup.
    private string? ReadOwnFirst(string name)
    {
        string? Own(string variable) => terminal.Environment(OwnPrefix + variable) is { Length: > 0 } value ? value : null;
        bool isReplaced = name.StartsWith("AZURE_", StringComparison.Ordinal)
            ? (Own("AZURE_STORAGE_CONNECTION_STRING") ?? Own("AZURE_STORAGE_ACCOUNT")) is not null
            : name is "AWS_SESSION_TOKEN" or "AWS_SECRET_ACCESS_KEY" ? Own("AWS_ACCESS_KEY_ID") is not null
            : name.Contains("ENDPOINT", StringComparison.Ordinal) && Own("AWS_ENDPOINT_URL") is not null;
        return Own(name) ?? (isReplaced ? null : terminal.Environment(name));
    }

    private IBucket Open(IBucketSettings settings) => Keep(settings.Open(TimeProvider.System, NullLoggerFactory.Instance));

    private T Keep<T>(T store)
        where T : IDisposable
    {
        _open.Add(store);
        return store;
    }
}
