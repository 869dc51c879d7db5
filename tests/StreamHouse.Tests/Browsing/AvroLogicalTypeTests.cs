using System.Buffers;
using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Avro;

namespace StreamHouse.Tests.Browsing;

public sealed class AvroLogicalTypeTests
{
    private const string Uuid = "00112233445566778899aabbccddeeff";
    private const string LongMax = "feffffffffffffffff01";
    private const string LongMin = "ffffffffffffffffff01";

    [Theory]
    [InlineData("'fixed','name':'U','size':16,'logicalType':'uuid'", Uuid, "'00112233-4455-6677-8899-aabbccddeeff'")]
    [InlineData("{'type':'fixed','name':'U','size':16},'logicalType':'uuid'", Uuid, "'00112233-4455-6677-8899-aabbccddeeff'")]
    [InlineData("'string','logicalType':'uuid'", "0261", "'a'")]
    [InlineData("'long','logicalType':'timestamp-millis'", "02", "'1970-01-01T00:00:00.001Z'")]
    [InlineData("'long','logicalType':'timestamp-micros'", "01", "'1969-12-31T23:59:59.999999Z'")]
    [InlineData("'int','logicalType':'date'", "02", "'1970-01-02'")]
    [InlineData("'fixed','name':'D','size':2,'logicalType':'decimal','precision':4,'scale':1", "0102", "25.8")]
    [InlineData("'bytes','logicalType':'decimal','precision':4", "0205", "5")]
    public void A_logical_type_is_shown_in_its_usual_form(string type, string value, string shown) =>
        Show($"{{'type':{type}}}", value).ShouldBe(shown);

    [Theory]
    [InlineData("'long','logicalType':'timestamp-millis'", LongMax, "9223372036854775807")]
    [InlineData("'long','logicalType':'timestamp-millis'", LongMin, "-9223372036854775808")]
    [InlineData("'long','logicalType':'timestamp-micros'", LongMax, "9223372036854775807")]
    [InlineData("'long','logicalType':'timestamp-micros'", LongMin, "-9223372036854775808")]
    [InlineData("'int','logicalType':'date'", "feffffff0f", "2147483647")]
    [InlineData("'int','logicalType':'date'", "ffffffff0f", "-2147483648")]
    [InlineData("'bytes','logicalType':'decimal','precision':1000,'scale':999", "0205", "'BQ=='")]
    public void A_value_that_has_no_such_form_is_shown_as_it_is_stored(string type, string value, string shown) =>
        Show($"{{'type':{type}}}", value).ShouldBe(shown);

    [Theory]
    [InlineData("'long','logicalType':'timestamp-nanos'", "02", "1")]
    [InlineData("'long','logicalType':'local-timestamp-micros'", LongMax, "9223372036854775807")]
    [InlineData("'int','logicalType':'time-millis'", "01", "-1")]
    [InlineData("'fixed','name':'D','size':12,'logicalType':'duration'", "000000000000000000000000", "'AAAAAAAAAAAAAAAA'")]
    [InlineData("'bytes','logicalType':'big-decimal'", "0205", "'BQ=='")]
    [InlineData("'fixed','name':'U','size':1,'logicalType':'uuid'", "05", "'BQ=='")]
    [InlineData("'string','logicalType':'timestamp-millis'", "0261", "'a'")]
    [InlineData("'long','logicalType':'date'", "02", "1")]
    [InlineData("'long','logicalType':7", "02", "1")]
    [InlineData("'bytes','logicalType':'decimal'", "0205", "'BQ=='")]
    [InlineData("'bytes','logicalType':'decimal','precision':1,'scale':2", "0205", "'BQ=='")]
    [InlineData("'array','items':'int','logicalType':'map'", "020200", "[1]")]
    [InlineData("'record','name':'V','logicalType':'variant','fields':[{'name':'a','type':'int','logicalType':'date'}]", "02", "{'a':1}")]
    public void Other_and_invalid_logical_types_are_ignored(string type, string value, string shown) =>
        Show($"{{'type':{type}}}", value).ShouldBe(shown);

    [Fact]
    public void A_reference_to_a_named_type_has_its_logical_type() => Show(
        "{'type':'record','name':'R','fields':[{'name':'a','type':['null',{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}]},"
            + "{'name':'b','type':'U'}]}",
        "00" + Uuid).ShouldBe("{'a':null,'b':'00112233-4455-6677-8899-aabbccddeeff'}");

    private static string Show(string schema, string value)
    {
        ArrayBufferWriter<byte> shown = new();
        using (Utf8JsonWriter json = new(shown))
        {
            AvroDecoder.Parse(schema.Replace('\'', '"')).Decode(Convert.FromHexString(value), isFramed: false, json);
        }
        return Encoding.UTF8.GetString(shown.WrittenSpan).Replace('"', '\'');
    }
}
