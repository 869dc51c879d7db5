using System.Text;
using System.Text.Json;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

public sealed class JsonPayloadTests
{
    private static readonly ParsedSchema Order = Parse("""
        {'title':'Order','type':'object','additionalProperties':false,'required':['id'],'properties':{
          'id':{'type':'string','pattern':'^o'},
          'items':{'oneOf':[{'type':'null'},{'type':'array','items':{'properties':{'price':{'type':'number','maximum':9}}}}]}}}
        """);

    [Theory]
    [InlineData("{'id':'secret'}", "$.id", "pattern")]
    [InlineData("{}", "$.id", "missing")]
    [InlineData("{'id':'o','other':'secret'}", "$.other", "does not allow")]
    [InlineData("{'id':'o','items':[{},{'price':'secret'}]}", "$.items[1].price", "must be number, but is string")]
    [InlineData("{'id':'o','items':[{'price':10}]}", "$.items[0].price", "maximum")]
    [InlineData("{'id':'o','items':'secret'}", "$.items", "none of the alternatives")]
    [InlineData("{'id':secret}", "$", "not JSON")]
    [InlineData("{'id':'o'} 1", "$", "not JSON")]
    [InlineData("{'secret':'o','secret':'o'}", "$", "Duplicate property")]
    [InlineData("{'id':tsecret}", "$", "is an invalid JSON literal")]
    [InlineData(@"{'id':'o\ud800'}", "$", "Unicode")]
    [InlineData("", "$", "not JSON")]
    public void A_fault_names_the_field_and_quotes_no_value(string payload, string field, string problem)
    {
        PayloadFault fault = Order.Check(payload).ShouldNotBeNull();
        fault.Field.ShouldBe(field);
        fault.Problem.ShouldContain(problem);
        fault.Problem.ShouldNotContain("secret");
    }

    [Theory]
    [InlineData("{" + Draft4 + ",'maximum':1,'exclusiveMaximum':true,'const':7}", "0.9", "1")]
    [InlineData("{" + Draft4 + ",'exclusiveMinimum':1}", "1.1", "1")]
    [InlineData("{'$ref':'#/definitions/a','maximum':0,'definitions':{'a':{'type':'integer'}}}", "1e2", "1e-2")]
    [InlineData("{'multipleOf':0.01}", "19.99", "19.999")]
    [InlineData("{'maximum':9223372036854775807}", "9223372036854775807", "9223372036854775808")]
    [InlineData("{'maximum':1}", "-1e99999999999", "1.00000000000000000000000000000000000000000000001")]
    [InlineData("{'maxLength':1,'pattern':'^.$'}", @"'\ud83d\ude00'", "'ab'")]
    [InlineData(@"{'pattern':'^\\d$'}", "'1'", @"'1\n'")]
    [InlineData("{'uniqueItems':true}", "[1,'1']", "[{'a':1,'b':2},{'b':2.0,'a':1}]")]
    [InlineData("{'format':'date','required':['a']}", @"{'\u0061':'no date'}", "{'b':1}")]
    public void Drafts_numbers_and_text_follow_the_specification(string schema, string good, string bad)
    {
        Parse(schema).Check(good).ShouldBeNull();
        Parse(schema).Check(bad).ShouldNotBeNull();
    }

    [Fact]
    public void Invalid_utf8_is_a_fault() => Parse("{}").Find("")!.Check([(byte)'"', 0xFF, (byte)'"']).ShouldNotBeNull();

    [Fact]
    public void A_payload_is_encoded_decoded_and_tried_with_a_reader()
    {
        PayloadType type = Order.Find("Order").ShouldNotBeNull();
        type.Name.ShouldBe("Order");
        Order.Find("Other").ShouldBeNull();
        byte[] payload = type.Encode("""{ "id": "o1" }"""u8.ToArray());
        using MemoryStream output = new();
        using (Utf8JsonWriter json = new(output))
        {
            type.Decode(payload, json);
            Should.Throw<InvalidDataException>(() => type.Decode("{"u8.ToArray(), json));
        }

        Encoding.UTF8.GetString(output.ToArray()).ShouldBe("""{"id":"o1"}""");
        type.CheckRead(payload, Parse("{'required':['id']}")).ShouldBeNull();
        type.CheckRead(payload, Parse("{'required':['city']}")).ShouldNotBeNull().Field.ShouldBe("$.city");
        Should.Throw<InvalidDataException>(() => type.Encode("{}"u8.ToArray())).Message.ShouldContain("$.id");
    }
}
