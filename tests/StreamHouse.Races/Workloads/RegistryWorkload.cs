using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Changes;
using StreamHouse.Registry.Parsing;
using StreamHouse.Schemas.Model;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Races.Workloads;

/// <summary>Two servers' registries share a store. Each schema is registered at one, and at once read and used at the other.</summary>
internal static class RegistryWorkload
{
    private static readonly TopicConfig Config = TopicConfig.Default.With("streamhouse.value.payload.validation", "true");

    public static async Task RunAsync(Load load)
    {
        await using SqlMetadataStore store = await SqlMetadataStore.OpenInMemoryAsync(TimeProvider.System, CancellationToken.None);
        using Meter meter = new("races");
        await using SchemaRegistry a = new(store, new(), isShared: true, meter, TimeProvider.System);
        await using SchemaRegistry b = new(store, new(), isShared: true, meter, TimeProvider.System);
        ConcurrentDictionary<int, int> numbers = [];
        int last = 0;
        for (int actor = 0; actor < 4; actor++)
        {
            (SchemaRegistry writer, SchemaRegistry reader, bool reads) = actor % 2 == 0 ? (a, b, actor < 2) : (b, a, actor < 2);
            load.Add(reads ? "register and read" : "register and check", async () =>
            {
                int number = Interlocked.Increment(ref last), id = await RegisterAsync(writer, number);
                numbers.TryAdd(id, number).ShouldBeTrue("One id has two schemas.");
                writer.Keeper.Current.IsRegistered(id, $"t{number}-value").ShouldBeTrue("A slow read has undone a change.");
                for (bool hasCaughtUp = false; !reads && Check(reader, $"t{number}", id, hasCaughtUp) is { } refusal;)
                {
                    refusal.Error.ShouldBe(BrokerErrorCode.Overloaded, refusal.Message);
                    hasCaughtUp = await reader.Payloads.TryCatchUpAsync();
                }
                (await reader.Keeper.ReadAsync()).IsRegistered(id, $"t{number}-value").ShouldBeTrue("A read has missed an earlier change.");
            });
        }
        await load.RunAsync();
    }

    // The long docs make the cache of parsed schemas turn over.
    private static async Task<int> RegisterAsync(SchemaRegistry registry, int number)
    {
        string text = $$"""{"type":"fixed","name":"F{{number}}","size":1,"doc":"{{new string('x', 20_000)}}"}""";
        SchemaDraft draft = registry.Parts.Parser.Parse(Catalog.Empty, new SchemaSource(SchemaFormat.Avro, text, []), normalize: false);
        return await registry.Keeper.ChangeAsync(
            (now, changes) => new Registration(now, $"t{number}-value", 0).Register(changes, draft, default, registry.Parts.Comparison).Schema.Id,
            CancellationToken.None);
    }

    private static AppendResult? Check(SchemaRegistry registry, string topic, int id, bool hasCaughtUp)
    {
        byte[] value = new byte[SchemaKey.IdBytes + 1];
        SchemaKey.WriteId(value, id);
        using RecordBatchBuilder builder = new();
        builder.Add(0, default, value);
        ReadOnlySpan<byte> batch = builder.Build(new RecordBatchOptions()).Span;
        RecordReader records = new(new RecordBatchView(batch), batch[RecordBatchLayout.Records..]);
        return registry.Payloads.Check(topic, Config, records, hasOneSchema: false, hasCaughtUp);
    }
}
