using System.Text;
using Microsoft.AspNetCore.Builder;
using StreamHouse.Client;

namespace StreamHouse.Tests.Client.Schemas;

public sealed class SchemaAdminTests : RegistryRig
{
    [Fact]
    public async Task A_version_is_found_by_subject_id_guid_and_content()
    {
        SchemaDefinition schema = Avro("Order", Id) with { Metadata = """{"properties":{"owner":"shop"}}""" };
        SchemaRegistration first = await Registry.RegisterAsync("orders-value", schema);

        (first.IsNew, (await Registry.RegisterAsync("orders-value", schema)).IsNew).ShouldBe((true, false));
        SchemaVersionInfo version = await Registry.GetVersionAsync("orders-value");
        (version.Subject, version.Version, version.Id).ShouldBe(("orders-value", 1, first.Schema.Id));
        version.RegisteredAt.ShouldNotBeNull();
        version.Definition.Metadata.ShouldNotBeNull().ShouldContain("shop");
        (await Registry.GetAsync(version.Id)).Definition.Text.ShouldBe(version.Definition.Text);
        (await Registry.GetAsync(version.Fingerprint)).Id.ShouldBe(version.Id);
        (await Registry.LookupAsync("orders-value", schema)).Version.ShouldBe(1);
        (await Should.ThrowAsync<StreamHouseException>(() => Registry.GetAsync(999))).Code.ShouldBe(StreamHouseErrorCode.SchemaNotFound);
    }

    [Fact]
    public async Task Listing_follows_all_pages()
    {
        foreach (string subject in (string[])["e", "d", "c", "b", "a"])
        {
            await RegisterAsync(subject, Avro("Order", Id));
        }

        (await Registry.GetSubjectsAsync(new() { Limit = 2 })).HasMore.ShouldBeTrue();
        (await Registry.ListSubjectsAsync(new() { Limit = 2 }).ToListAsync()).Select(s => s.Name).ShouldBe(["a", "b", "c", "d", "e"]);
    }

    [Fact]
    public async Task No_argument_widens_a_change_by_mistake()
    {
        await RegisterAsync("orders-value", Avro("Order", Id));
        await RegisterAsync("orders-value", Avro("Order", Id, Note));

        await Should.ThrowAsync<ArgumentOutOfRangeException>(() => Registry.DeleteVersionAsync("orders-value", 0));
        await Should.ThrowAsync<ArgumentException>(() => Registry.ConfigureAsync("", new() { Mode = "READONLY" }));
        (await Registry.DeleteVersionAsync("orders-value", null)).ShouldBe(2);
        (await Registry.DescribeSubjectAsync("orders-value", includeDeleted: true)).Versions.Select(v => v.IsDeleted).ShouldBe([false, true]);
    }

    [Fact]
    public async Task More_payloads_than_one_call_takes_keep_their_order()
    {
        int id = await RegisterAsync("orders-value", Avro("Order", Id));
        string[] documents = [.. Enumerable.Range(0, 2500).Select(n => $$"""{"id":{{n}}}""")];

        IReadOnlyList<PayloadEncoding> encoded = await Registry.EncodeAsync(id, [.. documents.Select(Encoding.UTF8.GetBytes), "{}"u8.ToArray()]);
        IReadOnlyList<PayloadDecoding> decoded = await Registry.DecodeAsync([.. encoded.Select(payload => new StoredPayload(payload.Bytes))]);

        encoded[^1].Problem.ShouldNotBeNull().ShouldContain("id");
        decoded.SkipLast(1).Select(payload => Encoding.UTF8.GetString(payload.Json.Span)).ShouldBe(documents);
        (decoded[0].SchemaId, decoded[^1].SchemaId).ShouldBe((id, null));
    }

    [Fact]
    public async Task A_browsed_record_names_its_schemas()
    {
        (int key, int value) = (await RegisterAsync("orders-key", Avro("Key", Id)), await RegisterAsync("orders-value", Avro("Order", Id)));
        await using Producer producer = Client.CreateProducer();
        await producer.SendAsync("orders", Framed(key, 2), Framed(value, 4));

        BrowsedRecord record = await Client.Records.LookupAsync("orders", [new(0, 0)]).SingleAsync(Ct);

        (record.KeySchemaId, record.ValueSchemaId).ShouldBe((key, value));
    }

    [Fact]
    public async Task An_older_server_is_named_as_the_cause()
    {
        await using WebApplication older = await MockHttp.StartOlderServerAsync();
        await using StreamHouseClient client = new(PatientClient.Options(older.Urls.Single()));

        StreamHouseException failure = await Should.ThrowAsync<StreamHouseException>(() => client.Schemas.GetAsync(1));

        failure.Code.ShouldBe(StreamHouseErrorCode.Protocol);
        failure.Message.ShouldStartWith("The server has no schema registry.");
    }
}
