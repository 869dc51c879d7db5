using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Mirrors;

/// <summary>The result of a change to one mirror, for scripts and for people.</summary>
internal sealed record MirrorResult(object Json, string Line);

/// <summary>Writes the results of a command that changes mirrors. With a pattern, one mirror's failure does not stop the others.</summary>
/// <param name="verb">The command's name.</param>
/// <param name="isPattern">Whether a pattern has chosen the mirrors. The JSON is then an array.</param>
internal sealed class MirrorResults(Terminal terminal, string verb, OutputFormat format, bool isPattern)
{
    private readonly List<object> _documents = [];
    private int _exitCode = ExitCode.Success;
    private bool _isUnreachable;

    public bool IsPlain => format != OutputFormat.Json;

    /// <summary>Writes a line at once, so that an interruption hides no finished change.</summary>
    public void Add(MirrorResult result)
    {
        _documents.Add(result.Json);
        if (IsPlain)
        {
            Output.Line(terminal, result.Line);
        }
    }

    /// <summary>Runs a step for one mirror. Returns whether it has succeeded.</summary>
    public async Task<bool> TryAsync(string topic, Func<Task> step)
    {
        if (_isUnreachable)
        {
            terminal.Error.WriteLine($"streamctl: Skipped mirror {topic}.");
            return false;
        }
        try
        {
            await step();
            return true;
        }
        catch (Exception e) when (isPattern && e is StreamHouseException or CommandException && FailureReport.Of(e) is { } report)
        {
            terminal.Error.WriteLine($"streamctl: Cannot {verb} mirror {topic}: {report.Message}");
            if (report.Hint is { } hint)
            {
                terminal.Error.WriteLine($"  {hint}");
            }
            _isUnreachable = report.ExitCode == ExitCode.Unreachable;
            _exitCode = _exitCode == ExitCode.Success || _isUnreachable ? report.ExitCode : _exitCode;
            return false;
        }
    }

    /// <summary>Writes the JSON. Returns the exit code of the first failure, unless the server was lost.</summary>
    public int Finish()
    {
        if (!IsPlain)
        {
            Output.Json(terminal, isPattern ? _documents : _documents.Single());
        }
        return _exitCode;
    }
}
