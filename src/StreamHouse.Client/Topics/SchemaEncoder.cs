using System.Buffers.Binary;
using StreamHouse.Client.Async;
using StreamHouse.Records;
using StreamHouse.Records.Json;

namespace StreamHouse.Client.Topics;

/// <summary>The schema of keys, or of values.</summary>
internal sealed record ChosenSchema(string Part, int Id, string? Message);

/// <summary>A key or a value that does not fit its schema.</summary>
internal sealed record SchemaMisfit(ChosenSchema Schema, long Line, ReadOnlyMemory<byte> Json, string Problem)
{
    public string Message => $"The {Schema.Part} of line {Line} does not fit schema {Schema.Id}: {Problem}";
}

/// <summary>
/// Asks the server to encode the JSON of keys and values. It sends all lines that have arrived together, and never waits for more. It reads on while
/// the server works.
/// </summary>
internal sealed class SchemaEncoder(SchemaAdmin registry, ChosenSchema? keys, ChosenSchema? values, Action<string> warn)
{
    private const int LinesMax = 1000;
    private const int CallsAheadMax = 2;
    private const int WarningsMax = 10;

    private readonly HashSet<string> _warnings = [];

    /// <summary>Makes the error for a bad line.</summary>
    public Func<SchemaMisfit, Exception> Refuse { get; init; } = static misfit => new FormatException(misfit.Message);

    /// <summary>Whether bytes that begin with a schema's id pass unchanged, as those of an export do.</summary>
    public bool KeepsEncoded { get; init; }

    /// <summary>The number of the first line.</summary>
    public long FirstLine { get; init; } = 1;

    /// <summary>Returns a record or null for each line. It throws at the first bad line, after it has returned all lines before it.</summary>
    /// <param name="advance">Moves to the line with a number, and returns false at the end.</param>
    /// <param name="parse">Returns the record of that line, or null for a blank one.</param>
    public async IAsyncEnumerable<IncomingRecord?> EncodeAsync(Func<long, ValueTask<bool>> advance, Func<long, IncomingRecord?> parse)
    {
        List<IncomingRecord?> waiting = [];
        Queue<Task<IEnumerable<IncomingRecord?>>> asked = [];
        for (long line = FirstLine; ; line++)
        {
            Task<(bool Exists, IncomingRecord? Record)> next = ReadAsync(line);
            if (waiting.Count == LinesMax || (waiting.Count > 0 && !HasLine(next)))
            {
                asked.Enqueue(AskAsync(waiting));
                waiting = [];
            }
            while (asked.Count > CallsAheadMax
                || (asked.Count > 0 && !HasLine(next) && !await ArrivesBeforeAsync(next, asked.Peek()).OffContext()))
            {
                foreach (IncomingRecord? record in await asked.Dequeue().OffContext())
                {
                    yield return record;
                }
            }
            if (await next.OffContext() is not (true, var read))
            {
                yield break;
            }
            waiting.Add(read);
        }

        async Task<(bool, IncomingRecord?)> ReadAsync(long line) =>
            await advance(line).OffContext() ? (true, Copy(parse(line), line)) : (false, null);
    }

    private static bool HasLine(Task<(bool Exists, IncomingRecord? Record)> read) => read is { IsCompletedSuccessfully: true, Result.Exists: true };

    private static async Task<bool> ArrivesBeforeAsync(Task<(bool Exists, IncomingRecord? Record)> read, Task call)
    {
        await Task.WhenAny(read, call).OffContext();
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

    private bool NeedsEncoding(ReadOnlyMemory<byte>? bytes) => bytes is { } some && !(KeepsEncoded && some.Span is [0, _, _, _, _, ..]);

    private ReadOnlyMemory<byte>? Take(ChosenSchema? schema, ReadOnlyMemory<byte>? json, Queue<PayloadEncoding> encoded, long line)
    {
        if (schema is null || !NeedsEncoding(json))
        {
            if (schema is not null && json is { } bytes && BinaryPrimitives.ReadInt32BigEndian(bytes.Span[1..]) is var id && id != schema.Id)
            {
                Warn(schema, line, $"It is encoded already, with the schema {id} instead of {schema.Id}. It was written unchecked.");
            }
            return json;
        }
        PayloadEncoding payload = encoded.Dequeue();
        if (payload.Problem is { } problem)
        {
            throw Refuse(new SchemaMisfit(schema, line, json.GetValueOrDefault(), problem));
        }
        Warn(schema, line, payload.Warning);
        return payload.Bytes;
    }

    private void Warn(ChosenSchema schema, long line, string? warning)
    {
        if (warning is not null && _warnings.Count < WarningsMax && _warnings.Add(warning))
        {
            warn($"in the {schema.Part} of line {line}, and perhaps of later lines: {warning}");
        }
    }

    // The result is lazy, so that a bad line throws only after the lines before it were taken.
    private async Task<IEnumerable<IncomingRecord?>> AskAsync(List<IncomingRecord?> lines)
    {
        Queue<PayloadEncoding> encodedKeys = await AskAsync(keys, lines.Select(record => record?.Key)).OffContext();
        Queue<PayloadEncoding> encodedValues = await AskAsync(values, lines.Select(record => record?.Value)).OffContext();
        return lines.Select(parsed => parsed is not { } record ? parsed : record with
        {
            Key = Take(keys, record.Key, encodedKeys, record.Line),
            Value = Take(values, record.Value, encodedValues, record.Line),
        });
    }

    // A cancelled import does not cancel the call, because the lines that were read are still delivered.
    private async Task<Queue<PayloadEncoding>> AskAsync(ChosenSchema? schema, IEnumerable<ReadOnlyMemory<byte>?> documents) =>
        schema is not null && documents.Where(NeedsEncoding).OfType<ReadOnlyMemory<byte>>().ToArray() is [_, ..] json
            ? new(await registry.EncodeAsync(schema.Id, json, schema.Message).OffContext())
            : [];
}
