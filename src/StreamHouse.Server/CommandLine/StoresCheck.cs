using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Hosting.Stores;
using StreamHouse.PlainText;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Checking;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Server.CommandLine;

/// <summary>
/// <c>streamhouse --check</c>: tries the configured database and object store, and prints a line for each requirement. It changes no data.
/// </summary>
internal sealed class StoresCheck(ServerSettings settings, TextWriter output)
{
    private readonly string _folder = Path.GetFullPath(settings.Get<ServerOptions>().DataDir);
    private int _exitCode = ExitCode.Success;
    private int _failures;
    private int _warnings;

    private FolderStoreOptions Folder => settings.Get<FolderStoreOptions>() with { Path = Path.Combine(_folder, "objects") };

    /// <returns>The exit code that a start would end with, or 0.</returns>
    public async Task<int> RunAsync(CancellationToken ct)
    {
        Print("Settings", settings.Warnings.Select(warning => new StoreFinding("spelling", StoreVerdict.Warning, warning)), _ => ExitCode.Success);

        await (settings.Get<ServerOptions>().IsCluster ? CheckNodeAsync(ct) : CheckStoresAsync(ct));
        output.WriteLine(
            _failures == 0 ? $"No requirement fails. Warnings: {_warnings}." : $"Failed requirements: {_failures}. Warnings: {_warnings}.");
        return _exitCode;
    }

    // The metadata of a Raft cluster is checked by its start, because only the other nodes know whether it is current.
    private async Task CheckNodeAsync(CancellationToken ct)
    {
        CheckSecret(isFleet: false);
        if (Buckets.Of(settings) is { } bucket)
        {
            IReadOnlyList<StoreFinding> store = await StoreCheck.RunAsync(bucket, null, TimeProvider.System, ct);
            Print($"Object store: {bucket}", IsCreatedLater(store) ? store.Select(Excuse) : store, _ => ExitCode.ObjectStoreUnusable);
        }
        else if (settings.Get<ServerOptions>().HasFolder)
        {
            Print($"Object store: {Folder.Path}", await StoreCheck.RunAsync(Folder, ct), _ => ExitCode.DataFolderUnusable);
        }
    }

    private void CheckSecret(bool isFleet)
    {
        StoreFinding secret = new("secret", StoreVerdict.Holds, "The file can be read, and is long enough.");
        try
        {
            SecretFile.Read(settings.Get<PeerOptions>().SecretPath, isFleet);
        }
        catch (StartupException e)
        {
            secret = new("secret", StoreVerdict.Fails, e.Message);
        }
        Print(isFleet ? "Fleet" : "Cluster", [secret], _ => ExitCode.InvalidConfiguration);
    }

    private bool IsCreatedLater(IReadOnlyList<StoreFinding> store) => Buckets.MayCreate(settings)
        && store.Any(finding => finding is { Requirement: StoreRequirement.Exists, Verdict: StoreVerdict.Fails, IsTransient: false });

    private async Task CheckStoresAsync(CancellationToken ct)
    {
        PostgresOptions postgres = settings.Get<PostgresOptions>();
        if (postgres.Url.Length > 0 && settings.Get<PeerOptions>().SecretPath.Length > 0)
        {
            CheckSecret(isFleet: true);
        }
        await using DatabaseCheck database = postgres.Url.Length > 0
            ? await DatabaseCheck.RunAsync(postgres, ct)
            : await DatabaseCheck.RunAsync(settings.Get<SqliteOptions>() with { Path = Path.Combine(_folder, "metadata.db") }, ct);
        Print(
            postgres.Url.Length > 0 ? $"Database: PostgreSQL at {postgres}" : "Database: SQLite", database.Findings,
            finding => finding.IsTransient ? ExitCode.DataFolderUnusable : ExitCode.DataRefused);

        IBucketSettings? bucket = Buckets.Of(settings);
        IReadOnlyList<StoreFinding> store = bucket is null
            ? await StoreCheck.RunAsync(Folder, ct) : await StoreCheck.RunAsync(bucket, database.ClusterId, TimeProvider.System, ct);
        bool isCreatedLater = database.ClusterId is null && IsCreatedLater(store);
        Print(
            $"Object store: {bucket?.ToString() ?? Folder.Path}", isCreatedLater ? store.Select(Excuse) : store,
            _ => bucket is null ? ExitCode.DataFolderUnusable : ExitCode.ObjectStoreUnusable);

        if (_failures == 0 && !isCreatedLater)
        {
            Print("Both together", [await CheckOwnerAsync(database, bucket, ct)], _ => ExitCode.DataRefused);
        }
    }

    private static StoreFinding Excuse(StoreFinding finding) => finding.Verdict == StoreVerdict.Fails
        ? finding with { Verdict = StoreVerdict.Warning, Advice = "The first start creates it. Check again after that." }
        : finding;

    private async Task<StoreFinding> CheckOwnerAsync(DatabaseCheck database, IBucketSettings? bucket, CancellationToken ct)
    {
        BrokerOptions options = EngineOptions.From(settings);
        using IBucket? remote = bucket?.Open(TimeProvider.System, NullLoggerFactory.Instance);
        using FolderObjectStore? local = remote is null ? FolderObjectStore.OpenForReading(Folder) : null;
        return await database.CheckOwnerAsync(
            remote is null ? local! : remote, options.AllowOtherClusters, report => report.MayTakeOver(options), ct);
    }

    private void Print(string heading, IEnumerable<StoreFinding> findings, Func<StoreFinding, int> exitCodeOf)
    {
        foreach ((int index, StoreFinding finding) in findings.Index())
        {
            if (index == 0)
            {
                output.WriteLine(ForeignText.Printable(heading));
            }
            string verdict = finding.Verdict switch { StoreVerdict.Holds => "ok", StoreVerdict.Warning => "warning", _ => "FAILS" };
            output.WriteLine($"  {verdict,-7}  {finding.Requirement,-20}  {ForeignText.Printable(finding.ToString())}");
            _warnings += finding.Verdict == StoreVerdict.Warning ? 1 : 0;
            if (finding.Verdict == StoreVerdict.Fails && _failures++ == 0)
            {
                _exitCode = exitCodeOf(finding);
            }
        }
    }
}
