using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Schemas;

/// <summary><c>streamctl schema list</c>, <c>get</c> and <c>diff</c>.</summary>
internal sealed class ShowCommands(GlobalOptions globals, Terminal terminal)
{
    public Command List()
    {
        Argument<string> subject = SchemaOptions.Subject("List the versions of this subject", isOptional: true);
        Option<string?> contains = new("--contains") { Description = "List only subjects whose names contain this text", HelpName = "TEXT" };
        Option<bool> deleted = new("--deleted") { Description = "Include what is soft-deleted" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list", "Lists the subjects, or the versions of one", "streamctl schema list", "streamctl schema list orders-value --deleted")
        {
            subject, contains, deleted, output,
        };
        command.Check(parse => parse.GetValue(subject) is not null && parse.GetValue(contains) is not null, "Pass either a subject or --contains.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            if (parse.GetValue(subject) is { } name)
            {
                WriteVersions((await client.Schemas.DescribeSubjectAsync(name, parse.GetValue(deleted), ct)).Versions, parse.GetValue(output));
                return;
            }
            SubjectQuery query = new() { Contains = parse.GetValue(contains), IncludeDeleted = parse.GetValue(deleted) };
            WriteSubjects(await client.Schemas.ListSubjectsAsync(query, ct).ToListAsync(ct), parse.GetValue(output));
        });
        return command;
    }

    public Command Get()
    {
        Argument<string> subject = SchemaOptions.Subject(isOptional: true);
        Option<int?> version = SchemaOptions.Number("--version", "The version. Default: the latest");
        Option<int?> id = SchemaOptions.Number("--id", "The id that records carry, in place of a subject");
        Option<bool> deleted = new("--deleted") { Description = "Also find a soft-deleted version" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "get", "Prints a schema", "streamctl schema get orders-value --version 2 > order.avsc", "streamctl schema get --id 17 --output json")
        {
            subject, version, id, deleted, output,
        };
        command.Check(parse => parse.GetValue(subject) is null == parse.GetValue(id) is null, "Pass either a subject or --id.");
        command.Check(parse => parse.GetValue(id) is not null && parse.GetValue(version) is not null, "--version needs a subject, not --id.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            SchemaInfo schema = parse.GetValue(id) is { } number ? await client.Schemas.GetAsync(number, ct: ct)
                : await client.Schemas.GetVersionAsync(parse.GetValue(subject)!, parse.GetValue(version), parse.GetValue(deleted), ct: ct);
            WriteSchema(schema, parse.GetValue(output));
        });
        return command;
    }

    public Command Diff()
    {
        Argument<string> subject = SchemaOptions.Subject();
        Option<int?> from = SchemaOptions.Number("--from", "The first version. Default: the one before --to");
        Option<int?> to = SchemaOptions.Number("--to", "The second version. Default: the latest");
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "diff", "Compares two versions of a subject", "streamctl schema diff orders-value", "streamctl schema diff orders-value --from 1 --to 3")
        {
            subject, from, to, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            string name = parse.GetValue(subject)!;
            WriteDiff(name, await client.Schemas.DiffAsync(name, parse.GetValue(from), parse.GetValue(to), ct), parse.GetValue(output));
        });
        return command;
    }

    private static string StateOf(SchemaVersionInfo version) => version.IsDeleted ? "deleted" : "active";

    private static string ReferencesOf(SchemaInfo schema) =>
        string.Join(' ', schema.Definition.References.Select(r => $"{r.Name}={r.Subject}:{r.Version}"));

    private void WriteSubjects(List<SubjectInfo> subjects, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, SchemaOutput.ArrayOf(subjects, subject =>
            {
                JsonObject json = SchemaOutput.ToJson(subject.Name, subject.Settings);
                json["versions"] = subject.Versions;
                json["latest"] = SchemaOutput.ToJson(subject.Latest);
                return json;
            }));
        }
        else if (subjects.Count == 0)
        {
            terminal.Error.WriteLine("No subjects. Add one with 'streamctl schema register SUBJECT PATH'.");
        }
        else
        {
            Output.Table(terminal, ["SUBJECT", "TYPE", ">VERSIONS", ">LATEST", ">ID", "LEVEL", "MODE", "STATE"], subjects.Select(s => new[]
            {
                s.Name, SchemaOutput.NameOf(s.Latest.Definition.Type), $"{s.Versions}", $"{s.Latest.Version}", $"{s.Latest.Id}",
                s.Settings.Compatibility, s.Settings.Mode, StateOf(s.Latest),
            }));
        }
    }

    private void WriteVersions(IReadOnlyList<SchemaVersionInfo> versions, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, SchemaOutput.ArrayOf(versions, SchemaOutput.ToJson));
            return;
        }
        Output.Table(terminal, [">VERSION", ">ID", "TYPE", "STATE", "REGISTERED"], versions.Select(v => new[]
        {
            $"{v.Version}", $"{v.Id}", SchemaOutput.NameOf(v.Definition.Type), StateOf(v),
            v.RegisteredAt is { } time ? TimeText.Format(time.ToUnixTimeMilliseconds()) : "-",
        }));
    }

    private void WriteSchema(SchemaInfo schema, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            JsonObject json = SchemaOutput.ToJson(schema);
            json["references"] = SchemaOutput.ArrayOf(
                schema.Definition.References, r => new JsonObject { ["name"] = r.Name, ["subject"] = r.Subject, ["version"] = r.Version });
            (json["schema"], json["metadata"], json["ruleSet"]) = (schema.Definition.Text, schema.Definition.Metadata, schema.Definition.RuleSet);
            Output.Json(terminal, json);
            return;
        }
        // Standard output gets only the text, so that it can go into a file.
        string place = schema is SchemaVersionInfo version ? $"Version {version.Version} of {version.Subject}, id" : "Id";
        string references = ReferencesOf(schema) is { Length: > 0 } some ? $" It refers to {some}." : "";
        terminal.Error.WriteLine($"{place} {schema.Id}, {SchemaOutput.NameOf(schema.Definition.Type)}.{references}");
        Output.Text(terminal, ForeignText.PrintableCode(TextInput.Clean(schema.Definition.Text).TrimEnd('\n'), kept: "\n\t") + "\n");
    }

    private void WriteDiff(string subject, SchemaDiffInfo diff, OutputFormat format)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new JsonObject
            {
                ["subject"] = subject,
                ["from"] = diff.From,
                ["to"] = diff.To,
                ["lines"] = SchemaOutput.ArrayOf(diff.Lines, line => new JsonObject { ["sign"] = $"{line.Sign}", ["text"] = line.Text }),
                ["faults"] = SchemaOutput.ToJson(diff.Faults),
                ["warnings"] = SchemaOutput.ToJson(diff.Warnings),
            });
            return;
        }
        Output.Line(terminal, $"--- {subject}, version {diff.From}");
        Output.Line(terminal, $"+++ {subject}, version {diff.To}");
        Output.Text(terminal, string.Concat(diff.Lines.Select(line => $"{line.Sign} {ForeignText.Printable(line.Text, kept: "\t")}\n")));
        SchemaOutput.WriteFaults(terminal, $"version {diff.To}", diff.Faults, diff.Warnings);
    }
}
