namespace StreamHouse.Schemas.Avro;

/// <summary>The rules by which Avro matches the parts of a reader's schema to those of a writer's.</summary>
internal static class AvroResolution
{
    public const int NoField = -1;
    public const int SeveralFields = -2;

    /// <summary>Whether the kinds are equal, or the writer's is promoted to the reader's.</summary>
    public static bool KindsMatch(AvroType reader, AvroType writer) => reader.Kind == writer.Kind || (writer.Kind, reader.Kind)
        is (AvroKind.Int, AvroKind.Long) or (AvroKind.Int or AvroKind.Long, AvroKind.Float or AvroKind.Double) or (AvroKind.Float, AvroKind.Double)
        or (AvroKind.String, AvroKind.Bytes) or (AvroKind.Bytes, AvroKind.String);

    /// <summary>Names match without their namespaces, but an alias matches only a full name. Types without names always match.</summary>
    public static bool NamesMatch(AvroType reader, AvroType writer) =>
        reader.Name.Short == writer.Name.Short || reader.Aliases?.ContainsKey(writer.Name) == true;

    public static bool Matches(AvroType reader, AvroType writer) => KindsMatch(reader, writer) && NamesMatch(reader, writer);

    public static bool ReadsSymbol(AvroType reader, string symbol) => reader.DefaultSymbol is not null || reader.Positions!.ContainsKey(symbol);

    /// <summary>Returns the position of the writer's field that a field reads, or <see cref="NoField"/>, or <see cref="SeveralFields"/>.</summary>
    public static int SourceOf(AvroField field, AvroType writer)
    {
        int source = writer.Positions!.GetValueOrDefault(field.Name, NoField);
        foreach (string alias in field.Aliases)
        {
            // A longer alias matches no name, and takes long to hash.
            if (alias.Length <= AvroName.CharsMax && writer.Positions!.TryGetValue(alias, out int position) && position != source)
            {
                source = source == NoField ? position : SeveralFields;
            }
        }
        return source;
    }
}
