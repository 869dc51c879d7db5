using System.CommandLine;
using StreamHouse.Cli.Schemas;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Records;
using StreamHouse.Records.Json;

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
}

/// <summary>The schema of keys, or of values.</summary>
internal sealed record ChosenSchema(string Part, int Id, string? Message);

/// <summary>
/// Asks the server to encode the JSON of keys and values. It sends all lines that have arrived together, and never waits for more. It reads on while
/// the server works.
/// </summary>
internal sealed class SchemaEncoder(SchemaAdmin registry, ChosenSchema? keys, ChosenSchema? values, TextWriter error)
{
    private const int LinesMax = 1000;
    private const int CallsAheadMax = 2;
    private const int WarningsMax = 10;

    private readonly HashSet<string> _warnings = [];

    /// <summary>Returns a record or null for each line. It throws at the first bad line, after it has returned all lines before it.</summary>
    /// <param name="advance">Moves to the line with a number, and returns false at the end.</param>
    /// <param name="parse">Returns the record of that line, or null for a blank one.</param>
    public async IAsyncEnumerable<IncomingRecord?> EncodeAsync(Func<long, ValueTask<bool>> advance, Func<long, IncomingRecord?> parse)
    {
        List<IncomingRecord?> waiting = [];
        Queue<Task<IEnumerable<IncomingRecord?>>> asked = [];
        for (long line = 1; ; line++)
        {
            Task<(bool Exists, IncomingRecord? Record)> next = ReadAsync(line);
            if (waiting.Count == LinesMax || (waiting.Count > 0 && !HasLine(next)))
            {
                asked.Enqueue(AskAsync(waiting));
                waiting = [];
            }
            while (asked.Count > CallsAheadMax || (asked.Count > 0 && !HasLine(next) && !await ArrivesBeforeAsync(next, asked.Peek())))
            {
                foreach (IncomingRecord? record in await asked.Dequeue())
                {
                    yield return record;
                }
            }
            if (await next is not (true, var read))
            {
                yield break;
            }
            waiting.Add(read);
        }

        async Task<(bool, IncomingRecord?)> ReadAsync(long line) => await advance(line) ? (true, Copy(parse(line), line)) : (false, null);
    }

    private static bool HasLine(Task<(bool Exists, IncomingRecord? Record)> read) => read is { IsCompletedSuccessfully: true, Result.Exists: true };

    private static async Task<bool> ArrivesBeforeAsync(Task<(bool Exists, IncomingRecord? Record)> read, Task call)
    {
        await Task.WhenAny(read, call);
        return HasLine(read);
    }

    // The reader reuses the memory of a line.
    private static IncomingRecord? Copy(IncomingRecord? parsed, long line) => parsed is not { } record ? null : record with
    {
        Line = line,
        Key = Copy(record.Key),
        Value = Copy(record.Value),
        Headers = Array.ConvertAll(record.Headers, header => new RecordHeader(header.Key, Copy(header.Value))),
    };

    private static ReadOnlyMemory<byte>? Copy(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? some.ToArray() : default(ReadOnlyMemory<byte>?);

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

    private ReadOnlyMemory<byte>? Take(ChosenSchema? schema, ReadOnlyMemory<byte>? json, Queue<PayloadEncoding> encoded, long line)
    {
        if (schema is null || json is null)
        {
            return json;
        }
        PayloadEncoding payload = encoded.Dequeue();
        if (payload.Problem is { } problem)
        {
            throw new CommandException(
                ExitCode.Usage, $"The {schema.Part} of line {line} does not fit schema {schema.Id}: {problem}",
                (line > 1 ? "The records before it were sent. " : "") + Advise(schema, json.Value.Span, problem));
        }
        if (payload.Warning is { } warning && _warnings.Count < WarningsMax && _warnings.Add(warning))
        {
            error.WriteLine($"streamctl: warning: in the {schema.Part} of line {line}, and perhaps of later lines: {warning}");
        }
        return payload.Bytes;
    }

    // The result is lazy, so that a bad line throws only after the lines before it were taken.
    private async Task<IEnumerable<IncomingRecord?>> AskAsync(List<IncomingRecord?> lines)
    {
        Queue<PayloadEncoding> encodedKeys = await AskAsync(keys, lines.Select(record => record?.Key));
        Queue<PayloadEncoding> encodedValues = await AskAsync(values, lines.Select(record => record?.Value));
        return lines.Select(parsed => parsed is not { } record ? parsed : record with
        {
            Key = Take(keys, record.Key, encodedKeys, record.Line),
            Value = Take(values, record.Value, encodedValues, record.Line),
        });
    }

    // Ctrl+C does not cancel the call, because the lines that were read are still delivered.
    private async Task<Queue<PayloadEncoding>> AskAsync(ChosenSchema? schema, IEnumerable<ReadOnlyMemory<byte>?> documents) =>
        new(schema is null ? [] : await registry.EncodeAsync(schema.Id, [.. documents.OfType<ReadOnlyMemory<byte>>()], schema.Message));
}
