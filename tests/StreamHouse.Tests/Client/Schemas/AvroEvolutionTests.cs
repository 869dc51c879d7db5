using Avro;
using Avro.Generic;
using StreamHouse.Client;
using StreamHouse.Client.Schemas;

namespace StreamHouse.Tests.Client.Schemas;

/// <summary>Avro records whose writer has another schema than their reader.</summary>
public sealed class AvroEvolutionTests : RegistryRig
{
    private const string Money = """{"type":"record","name":"Money","fields":[{"name":"id","type":"int"}]}""";

    private static readonly RecordPart Value = new("orders");

    [Theory]
    [InlineData($$$"""{{{Id}}},{"name":"price","type":{{{Money}}},"default":{"id":2}}""", "0604")]
    [InlineData("""{"name":"number","aliases":["id"],"type":"int","default":0}""", "06")]
    [InlineData("""{"name":"number","aliases":["id"],"type":"long"}""", "06")]
    [InlineData("""{"name":"id","type":["null","long"]}""", "0206")]
    public async Task The_latest_version_gets_defaults_and_renamed_fields(string fields, string payload)
    {
        int id = await RegisterAsync("orders-value", Avro("Order", fields));

        (await ConvertAsync()).ShouldBe(Framed(id, Convert.FromHexString(payload)));
    }

    [Fact]
    public async Task A_default_without_an_end_fails_without_a_crash()
    {
        await RegisterAsync("orders-value", Avro("Order", Id, """{"name":"next","type":"Order","default":{"id":1}}"""));

        (await Should.ThrowAsync<InvalidDataException>(async () => await ConvertAsync())).Message.ShouldContain("default of the field next");
    }

    [Fact]
    public async Task A_generated_record_reads_its_older_version()
    {
        int id = await RegisterAsync("orders-value", Avro(AvroParcel.FullName, Id, """{"name":"label","type":"bytes"}"""));

        AvroParcel parcel = await new AvroRecordSerializer(new() { Registry = Registry }).DeserializeAsync<AvroParcel>(Framed(id, 6, 2, 97), Value);

        ((int)parcel.Get(0), ((AvroOrder)parcel.Get(1)).Id).ShouldBe((3, 5L));
    }

    private async Task<byte[]> ConvertAsync()
    {
        GenericRecord order = new((Avro.RecordSchema)Schema.Parse(Avro("Order", Id).Text));
        order.Add("id", 3);
        return await new AvroRecordSerializer(new() { Registry = Registry, Selection = SchemaSelection.Latest }).SerializeAsync(order, Value, Ct);
    }
}
