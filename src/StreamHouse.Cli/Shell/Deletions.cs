using StreamHouse.Client;

namespace StreamHouse.Cli.Shell;

/// <summary>
/// Deletes things by name and reports the outcome of each. A failure must not hide what was deleted before it, because a deletion is final.
/// </summary>
/// <param name="kind">What is deleted, for example <c>group</c>.</param>
/// <param name="isDryRun">True deletes nothing.</param>
/// <param name="absent">An error code that counts as success, because the thing does not exist. Null if there is none.</param>
internal sealed class Deletions(string kind, bool isDryRun, StreamHouseErrorCode? absent)
{
    // From worst to least.
    private static readonly int[] Gravity =
        [ExitCode.Interrupted, ExitCode.Damaged, ExitCode.Unreachable, ExitCode.Failure, ExitCode.Usage, ExitCode.NotFound];

    private static readonly FailureReport NotTried = new(ExitCode.Failure, "skipped.", null);

    private readonly List<string> _deleted = [];
    private readonly List<string> _absent = [];
    private readonly List<(string Name, FailureReport Report)> _failed = [];

    public IReadOnlyList<string> Deleted => _deleted;

    /// <summary>Deletes each name. Stops early if interrupted or if the server cannot be reached.</summary>
    public async Task RunAsync(IEnumerable<string> names, Func<string, Task> deleteAsync, CancellationToken ct)
    {
        bool goesOn = true;
        foreach (string name in names.Distinct(StringComparer.Ordinal))
        {
            if (!goesOn)
            {
                _failed.Add((name, NotTried));
                continue;
            }
            try
            {
                ct.ThrowIfCancellationRequested();
                await deleteAsync(name);
                _deleted.Add(name);
            }
            catch (StreamHouseException e) when (e.Code == absent)
            {
                _absent.Add(name);
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                _failed.Add((
                    name, new FailureReport(ExitCode.Interrupted, "interrupted.", $"It may have been deleted. See 'streamctl {kind} list'.")));
                goesOn = false;
            }
            catch (Exception e) when (FailureReport.Of(e) is { } report)
            {
                _failed.Add((name, report));
                goesOn = report.ExitCode != ExitCode.Unreachable;
            }
        }
    }

    /// <summary>Writes the outcome of each deletion.</summary>
    /// <returns>The exit code of the worst failure.</returns>
    public int Write(Terminal terminal, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            WriteJson(terminal);
        }
        else
        {
            _deleted.ForEach(name => Output.Line(terminal, $"{(isDryRun ? "Can delete" : "Deleted")} {kind} {name}."));
        }
        _absent.ForEach(name => terminal.Error.WriteLine($"The {kind} {name} does not exist."));
        foreach ((string name, FailureReport report) in _failed)
        {
            terminal.Error.WriteLine($"streamctl: Cannot delete {kind} {name}: {report.Message}");
            if (report.Hint is { } hint)
            {
                terminal.Error.WriteLine($"  {hint}");
            }
        }
        return _failed.Count == 0 ? ExitCode.Success : _failed.Select(failed => failed.Report.ExitCode).MinBy(GravityOf);
    }

    private static int GravityOf(int exitCode) => Array.IndexOf(Gravity, exitCode) is var at && at >= 0 ? at : Gravity.Length;

    private void WriteJson(Terminal terminal) => Output.Json(terminal, new
    {
        Executed = !isDryRun,
        Deleted = _deleted,
        Absent = _absent,
        Failed = _failed.Select(failed => JsonOutput.Join(
            new OrderedDictionary<string, object?> { [kind] = failed.Name },
            new { failed.Report.ExitCode, Reason = failed.Report.Message, failed.Report.Hint })),
    });
}
