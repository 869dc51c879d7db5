namespace StreamHouse.Client.Schemas;

/// <summary>How a serializer names the subject of a key or a value.</summary>
public enum SubjectNameStrategy
{
    /// <summary><c>TOPIC-value</c> or <c>TOPIC-key</c>.</summary>
    Topic,

    /// <summary>The full name of the Avro record or the Protobuf message, or the title of the JSON schema.</summary>
    Record,

    /// <summary>The topic, a dash, and the name of <see cref="Record"/>.</summary>
    TopicRecord,
}

/// <summary>Where a serializer gets the id that it writes.</summary>
public enum SchemaSelection
{
    /// <summary>It registers the value's schema, unless the subject has it already.</summary>
    Register,

    /// <summary>It looks the value's schema up. A send fails if the subject lacks it.</summary>
    LookUp,

    /// <summary>It takes the subject's latest version. It converts Avro to that version, and does not check the other formats against it.</summary>
    Latest,
}

/// <summary>The options of a <see cref="RegistrySerializer"/>.</summary>
public sealed record RegistrySerializerOptions
{
    /// <summary>The registry. Null takes that of the client whose producer, consumer or handler uses the serializer.</summary>
    public SchemaAdmin? Registry { get; init; }

    /// <summary>Where the id comes from.</summary>
    public SchemaSelection Selection { get; init; }

    /// <summary>How subjects are named.</summary>
    public SubjectNameStrategy SubjectNameStrategy { get; init; }

    /// <summary>Whether the registry sorts everything in a schema whose order has no meaning.</summary>
    public bool Normalize { get; init; }

    /// <summary>How long <see cref="SchemaSelection.Latest"/> keeps a version before it asks again.</summary>
    public TimeSpan LatestLifetime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>How many schemas the serializer remembers for writing, and how many for reading. It forgets the oldest first.</summary>
    public int CachedSchemasMax { get; init; } = 1000;
}
