using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Regions;

public sealed class CopiedMaskTests
{
    private const string Person = """{"email":"anna","phone":"0815"}""";

    private static readonly RecordSchema Schema =
        new(SchemaType.Avro, """{"type":"record","name":"P","fields":[{"name":"email","type":"string"}]}""");

    [Fact]
    public async Task Mirror_has_the_masks_before_its_first_record_and_gains_later_ones()
    {
        await using RegionRig rig = await RegionRig.StartAsync(TestSite.Quiet, 2);
        (Region east, Region west) = rig;
        await east.CreateAsync("people", Person);
        await MaskAsync(east, "people", "$..email");
        await west.CreateAsync("copy");
        await MaskAsync(west, "copy", "$.own");
        await west.RunAsync("topic delete copy --yes");

        await west.RunAsync("mirror create people --link east --as copy");

        (await PathsAsync(west, "copy")).ShouldBe(["$..email", "$.own"], ignoreOrder: true);
        await west.UntilItHasAsync("copy", Person);
        (await ShowAsync(west, "copy")).ShouldBe("""{"email":"***","phone":"0815"}""");
        await MaskAsync(east, "people", "$.phone");
        await Eventually.TrueAsync(async () => await ShowAsync(west, "copy") == """{"email":"***","phone":"***"}""");
    }

    [Fact]
    public async Task Schema_follows_with_its_masks_and_a_name_with_another_one_is_refused()
    {
        await using RegionRig rig = await RegionRig.StartAsync(TestSite.Quiet, 2);
        (Region east, Region west) = rig;
        RecordSchema other = Schema with { Text = Schema.Text.Replace("email", "note") };
        await east.CreateAsync("people");
        await east.Client.Records.SetSchemaAsync("people", Schema);
        await MaskAsync(east, "people", "$.email");
        await west.CreateAsync("taken");
        await west.Client.Records.SetSchemaAsync("taken", other);
        await west.RunAsync("topic delete taken --yes");

        Task creation = west.Client.Mirrors.CreateAsync("taken", "east", new() { Source = "people" });
        StreamHouseException refusal = await Should.ThrowAsync<StreamHouseException>(creation);
        await west.RunAsync("mirror create people --link east");

        refusal.Message.ShouldContain("has another schema");
        (await west.Client.Records.GetRulesAsync("people")).Schema.ShouldBe(Schema);
        await east.Client.Records.SetSchemaAsync("people", other);
        await Eventually.TrueAsync(async () => (await west.Client.Records.GetRulesAsync("people")).Schema == other);
    }

    [Fact]
    public async Task Mirror_of_dead_letters_has_the_masks_of_an_origin_that_is_not_mirrored()
    {
        await using RegionRig rig = await RegionRig.StartAsync(TestSite.Quiet, 2);
        (Region east, Region west) = rig;
        await east.CreateAsync("shop.people");
        await east.CreateAsync("shop.people.mailer.dead-letters");
        await MaskAsync(east, "shop.people", "$..email");

        await west.RunAsync("mirror create shop.people.mailer.dead-letters --link east");

        (await PathsAsync(west, "shop.people.mailer.dead-letters")).ShouldBe(["$..email"]);
    }

    [Fact]
    public async Task Letter_of_a_queue_has_the_record_and_its_masks_also_in_a_mirror()
    {
        await using RegionRig rig = await RegionRig.StartAsync(TestSite.Quiet, 2);
        (Region east, Region west) = rig;
        await east.CreateAsync("people", Person);
        await MaskAsync(east, "people", "$..email");
        await east.Client.Queues.CreateAsync("people", "mailer", ct: Ct);

        await east.RunAsync("queue receive people mailer --then reject");
        await east.UntilItHasAsync("mailer.dead-letters", Person);
        await west.RunAsync("mirror create mailer.dead-letters --link east");
        await west.UntilItHasAsync("mailer.dead-letters", Person);

        foreach (Region region in rig.All)
        {
            (await ShowAsync(region, "mailer.dead-letters")).ShouldBe("""{"email":"***","phone":"0815"}""");
        }
    }

    [Fact]
    public async Task Regions_exchange_their_masks_and_each_can_remove_one()
    {
        await using RegionRig rig = await RegionRig.StartAsync(TestSite.Quiet, 2);
        (Region east, Region west) = rig;
        await east.RunAsync("topic create people --partitions 1 --regions east,west --merge lww");
        await west.RunAsync("topic create people --partitions 1 --regions east,west --merge lww");
        await MaskAsync(east, "people", "$.email");
        await UntilAsync(west, "$.email");
        await MaskAsync(west, "people", "$.email", "$.phone");
        await UntilAsync(east, "$.email", "$.phone");

        await MaskAsync(east, "people", "$.phone");
        await MaskAsync(west, "people", "$.email", "$.phone", "$.card");

        await UntilAsync(east, "$.card", "$.phone");

        static Task UntilAsync(Region region, params string[] paths) =>
            Eventually.TrueAsync(async () => (await PathsAsync(region, "people")).Order(StringComparer.Ordinal).SequenceEqual(paths));
    }

    private static Task MaskAsync(Region region, string topic, params string[] paths) =>
        region.Client.Records.SetMasksAsync(topic, new RecordMasks { Paths = paths });

    private static async Task<IReadOnlyList<string>> PathsAsync(Region region, string topic) =>
        (await region.Client.Records.GetRulesAsync(topic)).Masks.Paths;

    private static async Task<string> ShowAsync(Region region, string topic) =>
        Encoding.UTF8.GetString((await region.Client.Records.LookupAsync(topic, [new(0, 0)]).SingleAsync(Ct)).Value!.Value.Span);
}
