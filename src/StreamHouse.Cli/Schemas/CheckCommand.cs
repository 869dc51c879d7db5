using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Schemas;

/// <summary><c>streamctl schema check</c>.</summary>
internal sealed class CheckCommand(GlobalOptions globals, Terminal terminal)
{
    private readonly Argument<string> _subject = SchemaOptions.Subject();
    private readonly SchemaFile _file = new(terminal);
    private readonly Option<int?> _version = SchemaOptions.Number("--version", "Compare with this version. Default: those that the level names");
    private readonly Option<string?> _level = SchemaOptions.Word("--level", "Apply this level. Default: the subject's", SchemaOptions.Levels);
    private readonly Option<string?> _topic = new("--against") { Description = "Also read this topic's newest records", HelpName = "TOPIC" };
    private readonly Option<bool> _keys = new("--keys") { Description = "Read the keys, not the values. Default if the subject is TOPIC-key" };
    private readonly Option<int?> _records = SchemaOptions.Number("--records", "Read about this many records, up to 1000000. Default: 10000");
    private readonly Option<OutputFormat> _output = Output.Option();

    public HelpfulCommand Build()
    {
        HelpfulCommand command = new(
            "check", "Checks a schema against a subject's versions and a topic's records. Changes nothing. Exits with 1 after a fault",
            "streamctl schema check orders-value order.avsc", "streamctl schema check orders-value order.avsc --against orders")
        {
            _subject, _version, _level, _topic, _keys, _records, _output,
        };
        _file.AddTo(command);
        command.Check(
            parse => parse.GetValue(_topic) is null && (parse.GetValue(_keys) || parse.GetValue(_records) is not null),
            "--keys and --records need --against.");
        command.SetAction(RunAsync);
        return command;
    }

    private static JsonObject ToJson(string topic, bool keys, SchemaTrialInfo trial) => new()
    {
        ["topic"] = topic,
        ["keys"] = keys,
        ["records"] = trial.Records,
        ["unreadable"] = trial.Unreadable,
        ["complete"] = trial.IsComplete,
        ["written"] = SchemaOutput.ArrayOf(trial.Written, written => new JsonObject
        {
            ["id"] = written.Id,
            ["subject"] = written.Subject,
            ["version"] = written.Version,
            ["records"] = written.Records,
            ["unreadable"] = written.Unreadable,
            ["newestTimestampMs"] = written.NewestTimestampMs,
        }),
        ["examples"] = SchemaOutput.ArrayOf(trial.Examples, record => new JsonObject
        {
            ["partition"] = record.Position.Partition,
            ["offset"] = record.Position.Offset,
            ["id"] = record.SchemaId,
            ["field"] = record.Field,
            ["problem"] = record.Problem,
        }),
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken ct)
    {
        SchemaDefinition schema = await _file.ReadAsync(parse, ct);
        (string subject, string? topic) = (parse.GetValue(_subject)!, parse.GetValue(_topic));
        bool keys = parse.GetValue(_keys) || subject == $"{topic}-key", isJson = parse.GetValue(_output) == OutputFormat.Json;
        await using StreamHouseClient client =
            await (topic is null ? Session.OpenAsync(parse, globals, ct) : Session.OpenPatientlyAsync(parse, globals, ct));
        SchemaCheckInfo check = await client.Schemas.CheckAsync(subject, schema, parse.GetValue(_version), parse.GetValue(_level), ct);
        if (!isJson)
        {
            Write(subject, check);
        }
        SchemaTrialInfo? trial = topic is null ? null : await client.Schemas.TryAsync(topic, schema, keys, parse.GetValue(_records), ct);
        if (isJson)
        {
            Output.Json(terminal, new JsonObject
            {
                ["subject"] = subject,
                ["compatible"] = check.IsCompatible,
                ["level"] = check.Compatibility,
                ["compared"] = check.Compared,
                ["faults"] = SchemaOutput.ToJson(check.Faults),
                ["warnings"] = SchemaOutput.ToJson(check.Warnings),
                ["against"] = trial is null ? null : ToJson(topic!, keys, trial),
            });
        }
        else if (trial is not null)
        {
            Write(topic!, keys ? "key" : "value", trial);
        }
        return check.IsCompatible && trial is not { Unreadable: > 0 } ? ExitCode.Success : ExitCode.Failure;
    }

    private void Write(string subject, SchemaCheckInfo check)
    {
        Output.Line(terminal, check switch
        {
            { IsCompatible: false } => $"The schema breaks the level {check.Compatibility} of {subject}.",
            { Compatibility: "NONE" } => "The schema is valid. The level NONE accepts every change.",
            { Compared: 0 } => $"The schema is valid. {subject} has no version to compare it with.",
            _ => $"The schema is compatible with {Plural.Of(check.Compared, "version")} of {subject}, at the level {check.Compatibility}.",
        });
        SchemaOutput.WriteFaults(terminal, "the new schema", check.Faults, check.Warnings);
    }

    private void Write(string topic, string part, SchemaTrialInfo trial)
    {
        if (trial.Records == 0)
        {
            Output.Line(terminal, $"No {part} of {topic} was found to read.");
            return;
        }
        string read = $"the {(trial.IsComplete ? "" : "newest ")}{Plural.Of(trial.Records, part)} of {topic}";
        Output.Line(terminal, trial.Unreadable == 0 ? $"It reads {read}." : $"It cannot read {trial.Unreadable:N0} of {read}.");
        Output.Table(terminal, ["WRITTEN WITH", ">ID", ">RECORDS", ">UNREADABLE", "LAST WRITTEN"], trial.Written.Select(w => new[]
        {
            w.Id is null ? "no registered schema" : w.Subject is null ? "-" : $"{w.Subject}:{w.Version}", w.Id is null ? "-" : $"{w.Id}",
            $"{w.Records}", $"{w.Unreadable}", TimeText.Format(w.NewestTimestampMs),
        }));
        if (trial.Examples.Count > 0)
        {
            Output.Table(terminal, ["RECORD", ">ID", "FIELD", "PROBLEM"], trial.Examples.Select(e => new[]
            {
                $"{e.Position.Partition}@{e.Position.Offset}", e.SchemaId is null ? "-" : $"{e.SchemaId}", e.Field, e.Problem,
            }));
        }
    }
}
