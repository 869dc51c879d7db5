using StreamHouse.Client;

namespace StreamHouse.Registry.Tests;

/// <summary>Shared guids, imports over deleted versions, and changes of several settings at once.</summary>
public sealed class RareChangeTests
{
    [Theory]
    [InlineData("TopicNameStrategy", "t-value")]
    [InlineData("TopicRecordNameStrategy", "t-Name")]
    public async Task Record_with_a_guid_is_checked_by_the_schema_of_its_own_subject(string strategy, string subject)
    {
        // The text is valid in both formats, and the guid does not depend on the format.
        const string Text = """{"type":"string","title":"Name"}""";
        await using Rig rig = await Rig.StartAsync();
        await rig.CreateTopicAsync("t", "streamhouse.value.payload.validation=true", $"confluent.value.subject.name.strategy={strategy}");
        await rig.Rest.RegisterAsync("other", Text);
        int id = await rig.Rest.RegisterAsync(subject, Text, "JSON");
        byte[] guid = (await rig.Client.Schemas.GetAsync(id)).Fingerprint.ToByteArray(bigEndian: true);
        (await rig.ProduceAsync("t", (null, Rig.Framed(id, [.. "\"Ann\""u8])))).ShouldBeNull();

        string? json = await rig.ProduceAsync("t", (null, [1, .. guid, .. "\"Ann\""u8]));
        string? avro = await rig.ProduceAsync("t", (null, [1, .. guid, 6, .. "Ann"u8]));

        (json, avro is null ? "stored" : "refused").ShouldBe((null, "refused"));
    }

    [Fact]
    public async Task Import_over_a_soft_deleted_version_shows_it_again()
    {
        await using Rig rig = await Rig.StartAsync();
        int id = await rig.Rest.RegisterAsync("s", "\"int\"");
        await rig.Rest.ExpectAsync(200, "DELETE /subjects/s");
        await rig.Rest.ExpectAsync(200, "PUT /mode/s", new { mode = "IMPORT" });

        await rig.Rest.ExpectAsync(200, "POST /subjects/s/versions", new { schema = "\"int\"", id, version = 1 });

        await rig.Rest.ExpectAsync(200, "GET /subjects/s/versions/1");
    }

    [Fact]
    public async Task Subject_that_stays_read_only_keeps_its_level()
    {
        await using Rig rig = await Rig.StartAsync();
        await rig.Rest.RegisterAsync("s", "\"int\"");
        await rig.Rest.ExpectAsync(200, "PUT /mode", new { mode = "READONLY" });
        await Should.ThrowAsync<StreamHouseException>(rig.Client.Schemas.ConfigureAsync("s", new() { Compatibility = "NONE" }));

        await Should.ThrowAsync<StreamHouseException>(rig.Client.Schemas.ConfigureAsync("s", new() { Compatibility = "NONE", Mode = "READONLY" }));
    }
}
