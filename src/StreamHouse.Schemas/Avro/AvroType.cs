using System.Text.Json;

namespace StreamHouse.Schemas.Avro;

/// <summary>The kinds of Avro's types. The primitives come first.</summary>
internal enum AvroKind
{
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Record,
    Enum,
    Fixed,
    Array,
    Map,
    Union,
}

/// <summary>A node in the graph of a schema. The graph can have cycles. Only the parser changes a node.</summary>
internal sealed class AvroType
{
    private static readonly string[] Keywords =
        ["null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "enum", "fixed", "array", "map", "union"];

    private AvroBranches? _branchIndex;

    public AvroKind Kind { get; set; }

    /// <summary>The name of a record, enum or fixed type.</summary>
    public AvroName Name { get; init; }

    public OrderedDictionary<AvroName, bool>? Aliases { get; set; }

    public string? Doc { get; set; }

    /// <summary>Whether a record was declared as an <c>error</c>.</summary>
    public bool IsError { get; set; }

    public AvroField[] Fields { get; set; } = [];

    public string[] Symbols { get; set; } = [];

    /// <summary>The position of each field or symbol.</summary>
    public Dictionary<string, int>? Positions { get; set; }

    public string? DefaultSymbol { get; set; }

    public int Size { get; set; }

    /// <summary>The items of an array, or the values of a map.</summary>
    public AvroType? Items { get; set; }

    public AvroType[] Branches { get; set; } = [];

    /// <summary>The properties that Avro does not reserve. They include the logical type.</summary>
    public KeyValuePair<string, JsonElement>[] Properties { get; set; } = [];

    public AvroLogicalType? Logical { get; set; }

    public bool IsNamed => Name.Short is not null;

    public string Keyword => Keywords[(int)Kind];

    /// <summary>The name that tells a union's branches apart.</summary>
    public AvroName BranchName => IsNamed ? Name : new AvroName("", Keyword);

    public AvroBranches BranchIndex => _branchIndex ??= new AvroBranches(Branches);

    public static AvroKind? KindOf(string keyword) => Array.IndexOf(Keywords, keyword) is >= 0 and int index ? (AvroKind)index : null;

    public override string ToString() => IsNamed ? $"{Keyword} {Name}" : Keyword;
}

/// <summary>A field of a record.</summary>
internal sealed class AvroField(string name, AvroType type)
{
    public string Name { get; } = name;

    public AvroType Type { get; } = type;

    public string? Doc { get; init; }

    /// <summary>The default, which need not fit the type.</summary>
    public JsonElement? Default { get; init; }

    /// <summary>The sort order. Null for ascending.</summary>
    public string? Order { get; init; }

    public string[] Aliases { get; init; } = [];

    public KeyValuePair<string, JsonElement>[] Properties { get; init; } = [];
}
