using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Schemas;

/// <summary><c>streamctl schema register</c>, <c>delete</c> and <c>config</c>.</summary>
internal sealed class ChangeCommands(GlobalOptions globals, Terminal terminal)
{
    private const string Default = "default";

    public Command Register()
    {
        Argument<string> subject = SchemaOptions.Subject();
        SchemaFile file = new(terminal);
        Option<bool> normalize = new("--normalize") { Description = "Sort everything whose order has no meaning" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "register", "Adds a version to a subject, unless it has the schema already",
            "streamctl schema register orders-value order.avsc",
            "streamctl schema register invoices-value invoice.proto --reference shop/money.proto=money:1")
        {
            subject, normalize, output,
        };
        file.AddTo(command);
        command.SetAction(async (parse, ct) =>
        {
            SchemaDefinition schema = await file.ReadAsync(parse, ct);
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            SchemaRegistration done = await client.Schemas.RegisterAsync(parse.GetValue(subject)!, schema, parse.GetValue(normalize), ct);
            foreach (SchemaFaultInfo warning in done.Warnings)
            {
                await terminal.Error.WriteLineAsync($"streamctl: warning: {warning.Description}", ct);
            }
            (SchemaVersionInfo version, bool isNew) = done;
            JsonObject json = SchemaOutput.ToJson(version);
            json["created"] = isNew;
            Write(parse.GetValue(output), json, isNew
                ? $"Registered version {version.Version} of {version.Subject}, with id {version.Id}."
                : $"{version.Subject} has this schema already: version {version.Version}, with id {version.Id}.");
        });
        return command;
    }

    public Command Delete()
    {
        Argument<string> subject = SchemaOptions.Subject();
        Option<int?> version = SchemaOptions.Number("--version", "Delete only this version");
        Option<bool> permanent = new("--permanent") { Description = "Remove what a soft deletion has hidden. This cannot be undone" };
        Confirmation confirmation = new(terminal) { Yes = { Description = "Do not ask first" } };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "delete", "Soft-deletes a subject or a version. Its records stay readable",
            "streamctl schema delete orders-value --version 1", "streamctl schema delete orders-value --permanent")
        {
            subject, version, permanent, confirmation.Yes, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            (string name, int? only, bool isPermanent) = (parse.GetValue(subject)!, parse.GetValue(version), parse.GetValue(permanent));
            string what = only is null ? $"all versions of {name}" : $"version {only} of {name}";
            await confirmation.AskAsync(parse, isPermanent
                ? $"This removes {what} for good. Records can no longer be decoded, unless another version has their id."
                : $"This hides {what}. Stored records stay readable, but producers no longer find a hidden schema.", ct);
            IReadOnlyList<int> deleted = only is null ? await client.Schemas.DeleteSubjectAsync(name, isPermanent, ct)
                : [await client.Schemas.DeleteVersionAsync(name, only, isPermanent, ct)];
            Write(
                parse.GetValue(output),
                new JsonObject { ["subject"] = name, ["versions"] = SchemaOutput.ArrayOf(deleted, number => number), ["permanent"] = isPermanent },
                $"{(isPermanent ? "Removed" : "Soft-deleted")} {(only is null ? $"{Plural.Of(deleted.Count, "version")} of {name}" : what)}.");
        });
        return command;
    }

    public Command Config()
    {
        Argument<string> subject = SchemaOptions.Subject("Name of the subject. Without one, the settings of the whole registry", isOptional: true);
        Option<string?> level =
            SchemaOptions.Word("--level", "Set the compatibility level. 'default' removes it", [.. SchemaOptions.Levels, Default]);
        Option<string?> mode = SchemaOptions.Word(
            "--mode", "Set the mode. 'default' removes it", ["readwrite", "readonly", "readonly_override", "import", Default]);
        Option<bool> force = new("--force") { Description = "Allow the mode import although there are versions" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "config", "Shows or changes the compatibility level and the mode",
            "streamctl schema config", "streamctl schema config orders-value --level full_transitive", "streamctl schema config --mode readonly")
        {
            subject, level, mode, force, output,
        };
        command.Check(parse => parse.GetValue(force) && parse.GetValue(mode) is null, "--force needs --mode.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            string? name = parse.GetValue(subject);
            SchemaSettingsChange change = new() { Compatibility = SettingOf(level), Mode = SettingOf(mode), Force = parse.GetValue(force) };
            SchemaSettingsInfo settings = await client.Schemas.ConfigureAsync(name, change, ct);
            await WarnIfEmptyAsync(client.Schemas, name, ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                Output.Json(terminal, SchemaOutput.ToJson(name, settings));
                return;
            }
            string inherited = name is null ? " (default)" : " (from the registry)";
            new Fields()
                .Add("level", settings.Compatibility + (settings.HasOwnCompatibility ? "" : inherited))
                .Add("mode", settings.Mode + (settings.HasOwnMode ? "" : inherited))
                .Write(terminal);

            string? SettingOf(Option<string?> option) =>
                Default.Equals(parse.GetValue(option), StringComparison.OrdinalIgnoreCase) ? "" : parse.GetValue(option);
        });
        return command;
    }

    // Settings may precede the first version, but the name may also be a typo.
    private async Task WarnIfEmptyAsync(SchemaAdmin registry, string? subject, CancellationToken ct)
    {
        try
        {
            await (subject is null ? Task.CompletedTask : registry.GetVersionAsync(subject, ct: ct));
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.SchemaNotFound)
        {
            await terminal.Error.WriteLineAsync("streamctl: warning: this subject has no version yet. Check its name.", ct);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.SubjectNotAuthorized)
        {
            // A user may change the settings without the right to read the versions.
        }
    }

    private void Write(OutputFormat format, JsonObject json, string sentence)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, json);
        }
        else
        {
            Output.Line(terminal, sentence);
        }
    }
}
