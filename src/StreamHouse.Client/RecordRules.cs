namespace StreamHouse.Client;

/// <summary>The language of a schema.</summary>
public enum SchemaType
{
    /// <summary>An .avsc file.</summary>
    Avro,

    /// <summary>A .proto file.</summary>
    Protobuf,

    /// <summary>A JSON Schema. Only the registry takes it, not a <see cref="RecordSchema"/>.</summary>
    Json,
}

/// <summary>The schema by which the values of a topic are shown. The server does not check produced records against it.</summary>
/// <param name="Type">The language.</param>
/// <param name="Text">The content of the file: at most 128 KiB.</param>
/// <param name="Message">The full name of a Protobuf message. If empty, Confluent's framing names it, or else it is the file's first message.</param>
public sealed record RecordSchema(SchemaType Type, string Text, string Message = "");

/// <summary>What <see cref="RecordBrowser"/> hides of a topic's records. Consumers still read everything.</summary>
public sealed record RecordMasks
{
    /// <summary>JSON paths of the parts of values to mask, such as <c>$..email</c>.</summary>
    public IReadOnlyList<string> Paths { get; init; } = [];

    /// <summary>Names of the headers to mask.</summary>
    public IReadOnlyList<string> Headers { get; init; } = [];

    /// <summary>Regular expressions whose matches are masked in keys, values and headers.</summary>
    public IReadOnlyList<string> Patterns { get; init; } = [];

    /// <summary>Whether keys are masked.</summary>
    public bool Key { get; init; }
}

/// <summary>How the records of a topic are shown.</summary>
/// <param name="Schema">The schema, or null.</param>
/// <param name="Masks">The masks.</param>
public sealed record RecordRules(RecordSchema? Schema, RecordMasks Masks);

/// <summary>The outcome of a replay.</summary>
/// <param name="Replayed">The number of records that the target has acknowledged.</param>
/// <param name="Failed">Positions that have no record, or whose copy was not acknowledged. After a timeout, the copy may exist anyway.</param>
/// <param name="Problem">The reason for the first failure, or null.</param>
public sealed record ReplayResult(int Replayed, IReadOnlyList<RecordPosition> Failed, string? Problem);
