using System.CommandLine;
using StreamHouse.Cli.NodeLogs;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts;
using StreamHouse.Storage.Migrating;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Cli.Cluster;

/// <summary><c>streamctl cluster migrate</c>. It works on the stores themselves, while no server runs.</summary>
internal sealed class MigrateCommand(Terminal terminal)
{
    private const string VariablesHint = "Set the variables that the fleet's servers will have (docs/operate/migration.md).";

    private readonly Argument<string> _folder = new("DIR") { Description = "The data folder of the stopped unified server" };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Run all checks, but change nothing" };
    private readonly Option<bool> _undo = new("--undo") { Description = "Go back to the unified server, unless a client has written to the fleet" };
    private readonly Option<bool> _force = new("--force") { Description = "With --undo: do not check or close the fleet. Its changes are lost" };
    private readonly Option<bool> _share = new("--allow-other-clusters") { Description = "Accept a bucket that holds other clusters" };
    private readonly Option<string?> _fromBucket =
        new("--from-bucket") { Description = "The unified server's bucket or container, if any", HelpName = "NAME" };
    private readonly Option<string?> _fromDatabase = new("--from-database")
    {
        Description = "The unified server's PostgreSQL database, if any",
        HelpName = "URL",
    };

    private readonly Option<OutputFormat> _output = Output.Option();

    private string Database => terminal.Environment("DATABASE_URL") is { Length: > 0 } url
        ? url
        : throw new CommandException(ExitCode.Usage, "DATABASE_URL is not set.", VariablesHint);

    public HelpfulCommand Build()
    {
        HelpfulCommand command = new(
            "migrate",
            "Moves a stopped unified server into a new fleet. DATABASE_URL and STREAMHOUSE_BUCKET or STREAMHOUSE_CONTAINER name the fleet's stores",
            "streamctl cluster migrate ./data --dry-run",
            "streamctl cluster migrate ./data",
            "streamctl cluster migrate ./data --undo")
        {
            _folder, _dryRun, _undo, _force, _fromBucket, _fromDatabase, _share, _output,
        };
        command.Check(parse => parse.GetValue(_force) && !parse.GetValue(_undo), "--force needs --undo.");
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken ct)
    {
        string folder = parse.GetValue(_folder)!;
        bool isDryRun = parse.GetValue(_dryRun);
        MigrateOutput output = new(terminal, parse.GetValue(_output), isDryRun);
        try
        {
            using UnifiedSource source = UnifiedSource.Open(folder, parse.GetValue(_fromDatabase));
            if (parse.GetValue(_undo))
            {
                bool isForced = parse.GetValue(_force);
                output.WriteUndo(MigrationUndo.Run(source, isForced ? null : Database, isDryRun), isForced);
            }
            else
            {
                output.Write(await FleetMigration.RunAsync(source, ReadOptions(parse, folder), output.Report, ct));
            }
            return ExitCode.Success;
        }
        catch (MigrationRefusedException e)
        {
            throw new CommandException(e.IsDamage ? ExitCode.Damaged : ExitCode.Failure, e.Message, e.Hint);
        }
        catch (FormatException e)
        {
            throw new CommandException(ExitCode.Usage, $"The address of a database is invalid: {e.Message}");
        }
        catch (Exception e) when (e is BrokerException or TimeoutException
            or (IOException and not (DirectoryNotFoundException or OutputClosedException)))
        {
            throw new CommandException(
                e is BrokerException { Code: BrokerErrorCode.DataDamaged } ? ExitCode.Damaged : ExitCode.Failure, e.Message,
                "Remove the cause, then run the command again. It continues where it stopped.");
        }
    }

    private MigrationRequest ReadOptions(ParseResult parse, string folder)
    {
        IBucketSettings bucket = BucketVariables.Read(terminal.Environment)
            ?? throw new CommandException(ExitCode.Usage, "STREAMHOUSE_BUCKET is not set. For Azure, set STREAMHOUSE_CONTAINER.", VariablesHint);
        string? sourceBucket = parse.GetValue(_fromBucket);
        if (sourceBucket is not null && bucket.Named(sourceBucket).Validate().Count > 0)
        {
            throw new CommandException(ExitCode.Usage, "--from-bucket takes only the name of a bucket, without a protocol or folder.");
        }
        return new MigrationRequest(new ReadOnlyLogFolder(Path.Combine(folder, "wal")), Database, bucket)
        {
            SourceBucket = sourceBucket, AllowOtherClusters = parse.GetValue(_share), IsDryRun = parse.GetValue(_dryRun),
        };
    }
}
