using System.CommandLine;
using StreamHouse.Broker.Segments;
using StreamHouse.Cli.NodeLogs;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts;
using StreamHouse.Storage.Backups;
using StreamHouse.Storage.NodeLogs;
using StreamHouse.Storage.Restoring;

namespace StreamHouse.Cli.Recovery;

/// <summary>One of <c>streamctl cluster restore</c>, <c>rebuild</c> and <c>drill</c>. They use the stores themselves, and need no server.</summary>
internal sealed class RestoreCommands(Terminal terminal)
{
    private const string StoresHint = "For one server, pass --data-dir. For a fleet, set DATABASE_URL, and STREAMHOUSE_BUCKET or STREAMHOUSE_CONTAINER.";

    private readonly SharedOptions _options = new(terminal);
    private readonly Option<string?> _folder = new("--data-dir")
    {
        Description = "The data folder of a single server. As for a server, DATABASE_URL and STREAMHOUSE_BUCKET replace its parts",
        HelpName = "DIR",
    };

    private readonly Option<Guid?> _cluster = new("--cluster")
    {
        Description = "The cluster's id, if the bucket holds several",
        HelpName = "ID",
        CustomParser = SharedOptions.ParseId,
    };

    public HelpfulCommand Restore()
    {
        Option<string?> from = SharedOptions.Place("--from", "Where the backups are");
        HelpfulCommand command = new(
            "restore", "Fills an empty data folder, or an empty database and bucket, from a backup",
            "streamctl cluster restore --from /mnt/backups/streamhouse --data-dir ./data",
            "streamctl cluster restore --from s3://vault --at 2026-01-31T12:00Z --dry-run")
        {
            from, _options.At, _folder, _options.AcceptLoss, _options.KeyFile, _options.WithoutUsers, _options.DryRun, _options.Format,
        };
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            (RecoveryContext context, RestoreOutput output) = (_options.ContextOf(parse), OutputOf(parse));
            using NewStores target = OpenTarget(parse, places);
            Vault vault = await Vault.OpenAsync(places.Open(parse.GetValue(from)!, mayWrite: false), ct);
            try
            {
                output.WriteRestore(await new ClusterRestore(vault, target, context).RunAsync(ct), target.Objects.Location);
                return ExitCode.Success;
            }
            catch (BrokerException e) when (e.Code == BrokerErrorCode.DataDamaged && !context.AcceptsLoss)
            {
                throw new CommandException(
                    ExitCode.Damaged, e.Message, "Choose an older backup with --at. If the object has records, --accept-loss restores all others.");
            }
        }));
        return command;
    }

    public HelpfulCommand Rebuild()
    {
        HelpfulCommand command = new(
            "rebuild", "Fills an empty database from the bucket alone, after the former one is lost. All servers must have stopped",
            "streamctl cluster rebuild --dry-run", "streamctl cluster rebuild --data-dir ./data")
        {
            _folder, _options.AcceptLoss, _options.At, _cluster, _options.KeyFile, _options.WithoutUsers, _options.DryRun, _options.Format,
        };
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            (RecoveryContext context, RestoreOutput output) = (_options.ContextOf(parse), OutputOf(parse));
            using NewStores target = OpenTarget(parse, places);
            RestoreReport report = await new ClusterRebuild(target, context).RunAsync(parse.GetValue(_cluster), ct);
            output.WriteRebuild(report, target.Objects.Location);
            return report.Losses.Count == 0 || context.AcceptsLoss ? ExitCode.Success : throw new CommandException(
                ExitCode.Damaged, "Nothing was changed, because records would be lost.",
                "Put back missing objects, or copy the stores and pass --accept-loss. docs/operate/recovery.md explains each loss.");
        }));
        return command;
    }

    public HelpfulCommand Drill()
    {
        Option<string?> from = SharedOptions.Place("--from", "Backups, or the objects of a cluster that may be running", isRequired: false);
        HelpfulCommand command = new(
            "drill", "Proves that a backup or the cluster's bucket can be restored, and says what would be lost. It only reads",
            "streamctl cluster drill --from s3://vault", "streamctl cluster drill --data-dir ./data")
        {
            from, _folder, _options.At, _cluster, _options.KeyFile, _options.WithoutUsers, _options.Format,
        };
        command.Check(parse => parse.GetValue(from) is not null && parse.GetValue(_folder) is not null, "Give either --from or --data-dir.");
        command.SetAction((parse, ct) => Places.RunAsync(terminal, async places =>
        {
            RestoreOutput output = OutputOf(parse);
            if ((parse.GetValue(from) ?? FolderOf(parse)) is { Length: > 0 } named && File.Exists(Path.Combine(named, "node.json")))
            {
                throw new CommandException(ExitCode.Usage, $"{named} has only one node of a Raft cluster.", "Pass its bucket or a backup as --from.");
            }
            IObjectStore store = parse.GetValue(from) is { } place
                ? places.Open(Directory.Exists(Path.Combine(place, "objects")) && place.Length > 0 ? Path.Combine(place, "objects") : place, mayWrite: false)
                : places.OpenBucket() ?? places.Open(
                    Path.Combine(FolderOf(parse)
                        ?? throw new CommandException(ExitCode.Usage, "Pass --from or --data-dir, or set STREAMHOUSE_BUCKET."), "objects"),
                    mayWrite: false);
            Drill drill = new(store, _options.ContextOf(parse));
            RestoreReport report = await drill.RunAsync(parse.GetValue(_cluster), ct);
            output.WriteDrill(report, drill.IsOfBackup, store.Location);
            if (report.Users == 0 && report.Index.Contents.LosesUsers(hasKey: true) && !parse.GetValue(_options.WithoutUsers))
            {
                throw new CommandException(
                    ExitCode.Damaged, "The checkpoint has no users.", "Upgrade the servers and back up again, or accept that with --without-users.");
            }
            return report.Losses.Count == 0 ? ExitCode.Success : ExitCode.Damaged;
        }));
        return command;
    }

    private RestoreOutput OutputOf(ParseResult parse) => new(terminal, _options.IsJson(parse), hasKey: _options.KeyFileOf(parse) is not null);

    private string? FolderOf(ParseResult parse) => parse.GetValue(_folder) is { } given ? Places.FolderOf(given) : null;

    private NewStores OpenTarget(ParseResult parse, Places places)
    {
        (string? folder, IObjectStore? bucket) = (FolderOf(parse), places.OpenBucket());
        string? database = terminal.Environment("DATABASE_URL") is { Length: > 0 } url ? url : null, log = folder is null ? null : Path.Combine(folder, "wal");
        return folder is null && (database is null || bucket is null)
            ? throw new CommandException(ExitCode.Usage, "The command does not know the new stores.", StoresHint)
            : new NewStores(folder, database, bucket, Directory.Exists(log) ? new ReadOnlyLogFolder(log) : new NoLogDevice())
            {
                Operator = $"{Environment.UserName} on {Environment.MachineName}",
            };
    }
}
