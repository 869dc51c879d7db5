using System.CommandLine;
using System.IO.Enumeration;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Schemas;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.SchemaImport;

/// <summary><c>streamctl schema import</c>.</summary>
internal sealed class ImportCommand(GlobalOptions globals, Terminal terminal)
{
    private const int ProgressVersions = 1000;

    private readonly SourceOptions _source = new(terminal);
    private readonly Option<string?> _prefix = new("--prefix")
    {
        Description = "Copy only subjects whose names begin with this text, and the versions that they refer to. The global level stays",
        HelpName = "TEXT",
    };

    private readonly Option<string[]> _exclude = new("--exclude")
    {
        Description = "Leave out this subject, unless another refers to it. * stands for any text. Can be repeated", HelpName = "SUBJECT",
    };

    private readonly Option<string?> _context = new("--from-context")
    {
        Description = "Copy only the subjects of this context. A dot is the default context", HelpName = "NAME",
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only look for conflicts, and say what would be copied" };
    private readonly Option<OutputFormat> _output = Output.Option();

    public HelpfulCommand Build()
    {
        HelpfulCommand command = new(
            "import", "Copies another registry with its ids, versions and levels. Running it again copies only what is missing",
            "streamctl schema import --from http://registry:8081 --dry-run",
            "streamctl schema import --from https://registry:8081 --from-user ann --from-password-file secret.txt --prefix shop.");
        _source.AddTo(command);
        Array.ForEach<Option>([_prefix, _exclude, _context, _dryRun, _output], command.Add);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken ct)
    {
        using RestConnection connection =
            _source.Open(parse, parse.GetValue(globals.Timeout) ?? globals.Terminal.CallTimeout ?? GlobalOptions.DefaultTimeout);
        await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
        string prefix = parse.GetValue(_prefix) ?? "";
        string[] excluded = parse.GetValue(_exclude) ?? [];
        string? context = parse.GetValue(_context) is { } named ? $".{named.Trim(':').TrimStart('.')}" : null;
        terminal.Error.WriteLine($"Reading {connection.Address}.");
        SourceContent content = await new SourceRegistry(connection).ReadAsync(
            subject => subject.StartsWith(prefix, StringComparison.Ordinal) && (context is null || SourceRegistry.ContextOf(subject) == context)
                && !excluded.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, subject, ignoreCase: false)),
            ct);
        foreach (string subject in content.EmptySubjects)
        {
            // The subject may have only a level. But a proxy that decodes a slash in its name also causes this.
            terminal.Error.WriteLine($"streamctl: warning: the source lists the subject {subject}, but no version of it. None is copied.");
        }
        foreach (string route in content.Normalizing)
        {
            terminal.Error.WriteLine($"streamctl: warning: the setting normalize is not copied. To set it, PUT {{\"normalize\":true}} to {route}.");
        }
        ImportPlan plan = await ImportPlan.MakeAsync(content, client.Schemas, ct);
        if (prefix.Length > 0 && plan.Levels.Find(change => change.Subject is null) is { } global)
        {
            plan.Levels.Remove(global);
            terminal.Error.WriteLine($"streamctl: warning: the global level is {global.Level} there. With --prefix, it stays {global.Before} here.");
        }
        bool executes = plan.Conflicts.Count == 0 && !parse.GetValue(_dryRun);
        if (executes)
        {
            await CopyAsync(plan, client.Schemas, ct);
        }
        if (parse.GetValue(_output) == OutputFormat.Json)
        {
            WriteJson(content, plan, executes);
        }
        else
        {
            WriteText(content, plan, executes);
        }
        return plan.Conflicts.Count == 0 ? ExitCode.Success : throw new CommandException(
            ExitCode.Failure, $"The import has {Plural.Of(plan.Conflicts.Count, "conflict")}. Nothing was changed.",
            "Import before programs register schemas here. Leave subjects out with --exclude, or choose some with --prefix or --from-context.");
    }

    private static int SubjectsOf(SourceContent content) => content.Versions.DistinctBy(version => version.Subject).Count();

    private async Task CopyAsync(ImportPlan plan, SchemaAdmin target, CancellationToken ct)
    {
        int copied = 0;
        try
        {
            foreach (SchemaVersionInfo version in plan.Missing)
            {
                await target.ImportAsync(version, ct: ct);
                if (++copied % ProgressVersions == 0)
                {
                    terminal.Error.WriteLine($"Copied {copied:N0} of {Plural.Of(plan.Missing.Count, "version")}.");
                }
            }
            // A version can be deleted only after those that refer to it.
            foreach (SchemaVersionInfo version in Enumerable.Reverse(plan.Deleted))
            {
                await target.ImportAsync(version, ct: ct);
            }
            foreach (LevelChange change in plan.Levels)
            {
                await target.ConfigureAsync(change.Subject, new SchemaSettingsChange { Compatibility = change.Level }, ct);
            }
        }
        catch (Exception e) when (e is StreamHouseException or OperationCanceledException)
        {
            string place = plan.Missing.ElementAtOrDefault(copied) is { } next ? $" at version {next.Version} of {next.Subject}," : "";
            terminal.Error.WriteLine($"The import stopped{place} after {Plural.Of(copied, "version")}. Run it again to continue.");
            throw;
        }
    }

    private void WriteJson(SourceContent content, ImportPlan plan, bool isExecuted) => Output.Json(terminal, new JsonObject
    {
        ["executed"] = isExecuted,
        ["subjects"] = SubjectsOf(content),
        ["versions"] = content.Versions.Count,
        ["newVersions"] = plan.Missing.Count,
        ["newlyDeleted"] = plan.Deleted.Count,
        ["levels"] = SchemaOutput.ArrayOf(plan.Levels, c => new JsonObject { ["subject"] = c.Subject, ["before"] = c.Before, ["level"] = c.Level }),
        ["conflicts"] = SchemaOutput.ArrayOf(
            plan.Conflicts, c => new JsonObject { ["subject"] = c.Subject, ["version"] = c.Version, ["id"] = c.Id, ["problem"] = c.Problem }),
    });

    private void WriteText(SourceContent content, ImportPlan plan, bool isExecuted)
    {
        if (plan.Conflicts.Count > 0)
        {
            Output.Table(
                terminal, ["SUBJECT", ">VERSION", ">ID", "CONFLICT"],
                plan.Conflicts.Select(c => new[] { $"{c.Subject}", $"{c.Version}", $"{c.Id}", c.Problem }));
            return;
        }
        int present = content.Versions.Count - plan.Missing.Count;
        Output.Line(
            terminal,
            $"{(isExecuted ? "Copied" : "Would copy")} {plan.Missing.Count:N0} of {Plural.Of(content.Versions.Count, "version")} "
            + $"in {Plural.Of(SubjectsOf(content), "subject")}.{(present > 0 ? $" {Plural.Of(present, "was", "were")} here already." : "")}");
        foreach (SchemaVersionInfo version in plan.Deleted)
        {
            Output.Line(terminal, $"{(isExecuted ? "Soft-deleted" : "Would soft-delete")} version {version.Version} of {version.Subject}.");
        }
        foreach (LevelChange change in plan.Levels)
        {
            Output.Line(terminal, $"{(isExecuted ? "Set" : "Would set")} the level of {change.Subject ?? "the registry"} to {change.Level}.");
        }
    }
}
