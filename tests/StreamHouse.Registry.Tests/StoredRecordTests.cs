using System.Text;
using StreamHouse.Client;

namespace StreamHouse.Registry.Tests;

/// <summary>Searches and trials, which read stored records by their schemas.</summary>
public sealed class StoredRecordTests
{
    private static readonly string Order = Rest.Record("Order", "n:int", "city:string");

    [Fact]
    public async Task Search_decodes_keys_and_values_and_masks_them()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t");
        int id = await rig.Rest.RegisterAsync("any", Order), key = await rig.Rest.RegisterAsync("t-key", "\"long\"");
        await rig.ProduceAsync("t", (Rig.Framed(key, 84), Rig.Framed(id, [2, 8, .. "Oslo"u8])), (null, Rig.Framed(id, 2)), (null, Rig.Framed(99, 2)));

        IReadOnlyList<BrowsedRecord> all = await SearchAsync(rig, new("t") { Order = RecordOrder.Oldest });
        (TextOf(all[0]), all[0].Format, all[0].DecodedKey, all[0].KeySchemaId).ShouldBe(("""{"n":1,"city":"Oslo"}""", ValueFormat.Avro, "42", key));
        all[1].Problem!.ShouldContain($"schema {id}");
        (all[2].ValueSchemaId, all[2].Problem).ShouldBe((null, null));
        (await SearchAsync(rig, new("t") { Key = "42" })).Count.ShouldBe(1);

        await rig.Client.Records.SetMasksAsync("t", new() { Paths = ["$.city"] });
        all = await SearchAsync(rig, new("t") { Order = RecordOrder.Oldest });
        all[0].Format.ShouldBe(ValueFormat.Hidden, "The id may be that of another registry.");
        await rig.Rest.RegisterAsync("t-value", Order);
        all = await SearchAsync(rig, new("t") { Order = RecordOrder.Oldest });
        TextOf(all[0]).ShouldStartWith("""{"n":1,""");
        TextOf(all[0]).ShouldNotContain("Oslo");
        (await Should.ThrowAsync<StreamHouseException>(rig.Client.Schemas.TryAsync("t", new(SchemaType.Avro, Order)))).Message.ShouldContain("masks");
        all[1].Format.ShouldBe(ValueFormat.Hidden);
        (await SearchAsync(rig, new("t") { Text = "Oslo" })).ShouldBeEmpty();
    }

    [Fact]
    public async Task Dead_letter_is_decoded_and_masked_like_its_origin_and_cannot_be_tried()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t");
        await rig.CreateTopicAsync("dead");
        int id = await rig.Rest.RegisterAsync("t-value", Order);
        await rig.Client.Records.SetMasksAsync("t", new() { Paths = ["$.city"] });
        await using Producer producer = rig.Client.CreateProducer();

        await producer.SendAsync("dead", default, Rig.Framed(id, [2, 8, .. "Oslo"u8]), [new(DeadLetterHeaders.Topic, "t"u8.ToArray())]);

        TextOf((await SearchAsync(rig, new("dead")))[0]).ShouldBe("""{"n":1,"city":"***"}""");
        Task trial = rig.Client.Schemas.TryAsync("dead", new(SchemaType.Avro, Order));
        (await Should.ThrowAsync<StreamHouseException>(trial)).Message.ShouldContain("'t' has masks");
    }

    [Fact]
    public async Task Narrower_number_gets_a_warning_also_at_the_level_NONE_and_its_trial_names_the_record()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t");
        await rig.Client.Schemas.ConfigureAsync("t-value", new() { Compatibility = "NONE" });
        int id = await rig.Rest.RegisterAsync("t-value", """syntax = "proto3"; message A { uint64 u = 1; }""", "PROTOBUF");
        await rig.ProduceAsync("t", (null, Rig.Framed(id, 0, 0x08, 1)), (null, Rig.Framed(id, 0, 0x08, 0x80, 0x80, 0x80, 0x80, 0x10)));
        SchemaDefinition narrow = new(SchemaType.Protobuf, """syntax = "proto3"; message A { uint32 u = 1; }""");

        (await rig.Client.Schemas.CheckAsync("t-value", narrow)).Warnings.ShouldHaveSingleItem().Rule.ShouldBe("FIELD_TYPE_NARROWED");
        (await rig.Client.Schemas.TryAsync("t", narrow)).Examples.Select(record => (record.Position.Offset, record.Field)).ShouldBe([(1, "$.u")]);
    }

    [Fact]
    public async Task Uploaded_schema_keeps_decoding_the_ids_of_another_registry()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t");
        await rig.Client.Records.SetSchemaAsync("t", new(SchemaType.Avro, Rest.Record("Old", "uploaded:int")));
        int foreign = await rig.Rest.RegisterAsync("other", Rest.Record("Other", "wrong:int"));
        int own = await rig.Rest.RegisterAsync("t-value", Rest.Record("New", "registered:int"));
        await rig.ProduceAsync("t", (null, [2]), (null, Rig.Framed(foreign, 4)), (null, Rig.Framed(own, 6)));

        (await SearchAsync(rig, new("t") { Order = RecordOrder.Oldest })).Select(TextOf)
            .ShouldBe(["""{"uploaded":1}""", """{"uploaded":2}""", """{"registered":3}"""]);
    }

    [Fact]
    public async Task Trial_finds_the_records_that_a_schema_cannot_read_and_the_versions_that_wrote_them()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t");
        int first = await rig.Rest.RegisterAsync("t-value", Color("RED", "BLUE")),
            second = await rig.Rest.RegisterAsync("t-value", Color("RED", "BLUE", "GREEN"));
        await rig.ProduceAsync("t", (null, Rig.Framed(first, 2)), (null, Rig.Framed(second, 4)), (null, null), (null, Rig.Framed(99, 0)));
        await rig.ProduceAsync("t", (null, Rig.Framed(second, 0)));

        SchemaTrialInfo trial = await rig.Client.Schemas.TryAsync("t", new(SchemaType.Avro, Color("RED", "GREEN")));

        (trial.Records, trial.Unreadable, trial.IsComplete).ShouldBe((4, 2, true));
        trial.Written.Select(w => (w.Version, w.Records, w.Unreadable)).ShouldBe([(2, 2, 0), (1, 1, 1), (null, 1, 1)]);
        trial.Examples.Select(e => (e.Position.Offset, e.SchemaId)).ShouldBe([(0, first), (3, null)]);
        trial = await rig.Client.Schemas.TryAsync("t", new(SchemaType.Avro, Color("RED")), recordsMax: 1);
        (trial.Records, trial.Unreadable, trial.IsComplete).ShouldBe((1, 0, false));

        static string Color(params string[] symbols) => $$"""{"type":"enum","name":"Color","symbols":["{{string.Join("\",\"", symbols)}}"]}""";
    }

    [Fact]
    public async Task Diff_has_the_changed_lines_and_the_faults_in_both_directions()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync("s", Rest.Record("Order", "a:int", "b:string", "c:int"));
        await rig.Rest.RegisterAsync("s", Rest.Record("Order", "a:long", "b:string", "c:double"));

        SchemaDiffInfo diff = await rig.Client.Schemas.DiffAsync("s");

        diff.Lines.Where(line => line.Sign != ' ').Select(line => line.Sign + line.Text.Split('"')[3]).ShouldBe(["-int", "+long", "-int", "+double"]);
        diff.Faults.Select(fault => (fault.Path, fault.IsForward)).ShouldBe([("/fields/0/type", true), ("/fields/2/type", true)]);
    }

    private static string TextOf(BrowsedRecord record) => Encoding.UTF8.GetString(record.Value!.Value.Span);

    private static async Task<IReadOnlyList<BrowsedRecord>> SearchAsync(Rig rig, RecordQuery query) =>
        await rig.Client.Records.SearchAsync(query).SelectMany(page => page.Records).ToListAsync();
}
