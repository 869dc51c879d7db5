using StreamHouse.Registry.Catalogs;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Parsing;

/// <summary>The parsed schemas of one batch or request. Its records may alternate between more large ones than the cache holds.</summary>
internal sealed class UsedSchemas(SchemaParser parser)
{
    private const int KeptMax = 16;

    private readonly List<(StoredSchema Schema, ParsedSchema Parsed)> _kept = [];

    /// <inheritdoc cref="SchemaParser.Of"/>
    public ParsedSchema Of(Catalog catalog, StoredSchema schema)
    {
        foreach ((StoredSchema known, ParsedSchema kept) in _kept)
        {
            if (known == schema)
            {
                return kept;
            }
        }
        ParsedSchema parsed = parser.Of(catalog, schema);
        if (_kept.Count < KeptMax)
        {
            _kept.Add((schema, parsed));
        }
        return parsed;
    }
}
