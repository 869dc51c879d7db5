using StreamHouse.Cli.Shell;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Cli.Cluster;

/// <summary>Prints the progress and the result of <c>streamctl cluster migrate</c>.</summary>
internal sealed class MigrateOutput(Terminal terminal, OutputFormat format, bool isDryRun)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private long? _reportedAt;

    /// <summary>Prints a line at the start, at the end of each step, and every two seconds.</summary>
    public void Report(MigrationProgress done)
    {
        MigrationReport total = done.Total;
        bool endsStep = done.Rows > 0 ? done.Rows == total.Rows : done.Objects == total.Objects;
        if (!endsStep && _reportedAt is { } last && terminal.Clock.GetElapsedTime(last) < Interval)
        {
            return;
        }
        _reportedAt = terminal.Clock.GetTimestamp();
        terminal.Error.WriteLine(done.Rows > 0
            ? $"Metadata: {done.Rows} of {total.Rows} rows"
            : $"Objects: {done.Objects} of {total.Objects}, {ByteText.Format(done.Bytes)} of {ByteText.Format(total.Bytes)}");
    }

    public void Write(MigrationReport report)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new
            {
                DryRun = isDryRun, report.WasComplete, report.ClusterId, report.Topics, report.LocalTopics, report.Groups, report.Rows,
                report.Objects, report.ObjectsFound, report.Bytes,
            });
            return;
        }
        new Fields()
            .Add("Cluster", $"{report.ClusterId:D}")
            .Add("Topics", $"{report.Topics} ({report.LocalTopics} from durability local to object)")
            .Add("Groups", $"{report.Groups}")
            .Add("Metadata", Plural.Of(report.Rows, "row"))
            .Add("Objects", $"{report.Objects} with {ByteText.Format(report.Bytes)} ({report.ObjectsFound} copied by an earlier run)")
            .Write(terminal);
        Output.Text(
            terminal,
            report.WasComplete ? "The migration was complete already. Nothing was changed.\n"
            : isDryRun ? "All checks passed. Nothing was changed.\n"
            : "Everything is copied and verified. Start the fleet. You can use --undo until a client writes to it.\n");
    }

    public void WriteUndo(bool wasMigrated, bool isForced)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new { DryRun = isDryRun, WasMigrated = wasMigrated });
            return;
        }
        Output.Text(
            terminal,
            !wasMigrated ? "This server has not moved to a fleet. Nothing was changed.\n"
            : isDryRun ? "The migration can be undone. Nothing was changed.\n"
            : isForced ? "The unified server can start again. The fleet was not closed: make sure that it never runs again.\n"
            : "The fleet is closed. The unified server can start again.\n");
    }
}
