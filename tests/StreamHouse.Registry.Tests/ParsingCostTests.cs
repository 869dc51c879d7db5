using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;

namespace StreamHouse.Registry.Tests;

/// <summary>Schemas that are small or within the limits, but expensive together.</summary>
[Full]
public sealed class ParsingCostTests : IDisposable
{
    private const long MiB = 1 << 20;

    private readonly SchemaParser _parser = new();
    private Catalog _catalog = Catalog.Empty;

    public void Dispose() => _parser.Dispose();

    [Theory]
    [InlineData("AVRO")]
    [InlineData("PROTOBUF")]
    [InlineData("JSON")]
    public void Many_small_references_to_large_schemas_are_refused_early(string type)
    {
        SchemaFormat format = SettingNames.ParseFormat(type);
        SchemaLink[] large =
        [
            .. "ab".Select(name => Add(format, $"{name}", format switch
            {
                SchemaFormat.Avro => $"[{Join(10_000, i => $$"""{"type":"fixed","name":"{{name}}{{i}}","size":1}""")}]",
                SchemaFormat.Protobuf => "syntax = \"proto3\";" + Join(20_000, i => $"message {name}{i} {{}}", ""),
                _ => $$"""{"components":{"allOf":[{{Join(10_000, _ => "{}")}}]} }""",
            })),
        ];

        ShouldRefuseEarly(format, i => Add(format, $"w{i}", format switch
        {
            SchemaFormat.Avro => Rest.Record($"W{i}"),
            SchemaFormat.Protobuf => $"syntax = \"proto3\"; import \"a\"; import \"b\"; message W{i} {{}}",
            _ => """{"allOf":[{"$ref":"a#/components"},{"$ref":"b#/components"}]}""",
        }, large));
    }

    [Fact]
    public void Many_short_patterns_that_unfold_are_refused_early() =>
        ShouldRefuseEarly(SchemaFormat.Json, i => Add(SchemaFormat.Json, $"p{i}", """{"pattern":"(a{400}){300}"}"""));

    [Fact]
    public void Cache_counts_the_indirect_references_that_it_keeps_alive()
    {
        List<int> heads = [];
        ParsedSchema? first = null;
        for (int i = 0; i < 12; i++)
        {
            SchemaLink middle = Add(SchemaFormat.Json, $"m{i}", $$"""{"$ref":"l{{i}}"}""", Add(SchemaFormat.Json, $"l{i}", LargeJson()));
            Add(SchemaFormat.Json, $"h{i}", $$"""{"$ref":"m{{i}}"}""", middle);
            heads.Add(_catalog.Versions.Count);
            first ??= Parse(heads[0]);
            Parse(heads[^1]);
        }

        Parse(heads[0]).ShouldNotBeSameAs(first);
        Parse(heads[0]).ShouldBeSameAs(Parse(heads[0]));
    }

    [Fact]
    public void Request_parses_each_of_its_schemas_once_although_the_cache_drops_them()
    {
        UsedSchemas used = new(_parser);
        Enumerable.Range(0, 12).ToList().ForEach(i => Add(SchemaFormat.Json, $"s{i}", LargeJson()));
        ParsedSchema[] parsed = [.. Enumerable.Range(1, 12).Select(id => used.Of(_catalog, _catalog.Find(id)!))];

        used.Of(_catalog, _catalog.Find(1)!).ShouldBeSameAs(parsed[0]);
        Parse(1).ShouldNotBeSameAs(parsed[0]);
    }

    private static string Join(int count, Func<int, string> item, string separator = ",") =>
        string.Join(separator, Enumerable.Range(0, count).Select(item));

    private static string LargeJson() => $$"""{"properties":{ {{Join(25_000, i => $"\"field{i}\":{{\"type\":\"string\"}}")}} } }""";

    private ParsedSchema Parse(int id) => _parser.Of(_catalog, _catalog.Find(id)!);

    private void ShouldRefuseEarly(SchemaFormat format, Func<int, SchemaLink> add)
    {
        SchemaSource source = new(format, "{", [.. Enumerable.Range(0, 900).Select(add)]);
        long before = GC.GetAllocatedBytesForCurrentThread();

        Should.Throw<RegistryException>(() => _parser.Parse(_catalog, source, normalize: false)).Error.ShouldBe(RegistryError.TooLarge);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(160 * MiB);
    }

    private SchemaLink Add(SchemaFormat format, string subject, string text, params SchemaLink[] links)
    {
        StoredSchema schema = new(_catalog.Versions.Count + 1, default, default, new(format, text, links));
        Catalog.Builder builder = new(_catalog);
        builder.Set(schema.Id, schema);
        builder.Set(subject, 1, new SubjectVersion(subject, 1, schema.Id));
        _catalog = builder.Build(0, schema.Id);
        return new SchemaLink(subject, subject, 1);
    }
}
