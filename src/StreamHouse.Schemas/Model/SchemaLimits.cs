namespace StreamHouse.Schemas.Model;

/// <summary>The limits that hold for every format.</summary>
internal static class SchemaLimits
{
    /// <summary>The most characters of a schema.</summary>
    public const int TextCharsMax = 1024 * 1024;

    /// <summary>The most characters of a schema together with all that it refers to.</summary>
    public const int ClosureCharsMax = 2 * TextCharsMax;

    /// <summary>The most faults that one comparison reports.</summary>
    public const int FaultsMax = 20;

    /// <summary>The most bytes of a payload that is made from JSON.</summary>
    public const int EncodedBytesMax = 16 * 1024 * 1024;
}
