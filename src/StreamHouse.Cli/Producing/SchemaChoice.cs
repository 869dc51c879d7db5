using System.CommandLine;
using StreamHouse.Cli.Schemas;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Producing;

/// <summary>The options of <c>produce</c> that choose the schema of keys, or of values.</summary>
/// <param name="part">"key" or "value".</param>
internal sealed class SchemaChoice(string part)
{
    private readonly Option<string?> _schema = new($"--{part}-schema")
    {
        Description = $"Each {part} is JSON: encode it with this registered schema. Default version: the latest",
        HelpName = "SUBJECT[:VERSION]|ID",
    };

    private readonly Option<string?> _message = new($"--{part}-message")
    {
        Description = $"The Protobuf message of --{part}-schema. Default: the first",
        HelpName = "NAME",
    };

    public void AddTo(HelpfulCommand command)
    {
        command.Add(_schema);
        command.Add(_message);
        command.Check(parse => parse.GetValue(_message) is not null && parse.GetValue(_schema) is null, $"{_message.Name} needs {_schema.Name}.");
    }

    /// <summary>Returns the chosen schema, or null if the option is not given.</summary>
    public async Task<ChosenSchema?> FindAsync(ParseResult parse, SchemaAdmin registry, CancellationToken ct)
    {
        if (parse.GetValue(_schema) is not { } text)
        {
            return null;
        }
        SchemaInfo schema = await SchemaSelector.FindAsync(registry, text, ct);
        return parse.GetValue(_message) is not null && schema.Definition.Type != SchemaType.Protobuf
            ? throw new CommandException(ExitCode.Usage, $"{text} is no Protobuf schema.", $"Leave out {_message.Name}.")
            : new ChosenSchema(part, schema.Id, parse.GetValue(_message));
    }

    /// <summary>Returns the error for a line that does not fit its schema.</summary>
    public static Exception Refuse(SchemaMisfit misfit) => new CommandException(
        ExitCode.Usage, misfit.Message,
        (misfit.Line > 1 ? "The records before it were sent. " : "") + Advise(misfit.Schema, misfit.Json.Span, misfit.Problem));

    private static string Advise(ChosenSchema schema, ReadOnlySpan<byte> json, string problem)
    {
        if (json is [0 or 1, ..])
        {
            return $"This {schema.Part} seems to be encoded already: leave out --{schema.Part}-schema.";
        }

        // An array is right for a schema of arrays. Its faults then name an item.
        bool isInside = problem.StartsWith("$[", StringComparison.Ordinal) || problem.StartsWith("$.", StringComparison.Ordinal);
        return (isInside ? null : JsonLines.Advise(json)) ?? $"'streamctl schema get --id {schema.Id}' shows the schema.";
    }
}
