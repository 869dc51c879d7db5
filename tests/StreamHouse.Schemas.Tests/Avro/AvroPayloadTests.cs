using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Avro.AvroRig;

namespace StreamHouse.Schemas.Tests.Avro;

public sealed class AvroPayloadTests
{
    private const string Money = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
    private const string Millis = "{'type':'long','logicalType':'timestamp-millis'}";
    private const string Ints = "{'type':'array','items':'int'}";
    private const string Letters = "{'type':'enum','name':'E','symbols':['A','B']}";
    private const string Order = """
        {'type':'record','name':'Order','fields':[{'name':'id','type':'long'},{'name':'note','type':['null','string'],'default':null},
          {'name':'tag','type':'bytes','default':'\u00ff'},{'name':'rates','type':{'type':'map','values':'int'},'default':{}},
          {'name':'items','type':{'type':'array','items':{'type':'record','name':'p.Item','fields':[{'name':'paid','type':'boolean'}]}},'default':[]},
          {'name':'gift','type':['null','p.Item'],'default':null}]}
        """;

    [Theory]
    [InlineData("'long'", "-9223372036854775808", "ffffffffffffffffff01")]
    [InlineData("'float'", "'-Infinity'", "000080ff")]
    [InlineData("'bytes'", "'AQI='", "0102")]
    [InlineData("['null','bytes']", "'AQI='", "02040102")]
    [InlineData(Money, "-0.05", "02fb")]
    [InlineData("{'type':'fixed','name':'D','size':3,'logicalType':'decimal','precision':4,'scale':1}", "-0.2", "fffffe")]
    [InlineData("{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}", "'00112233-4455-6677-8899-aabbccddeeff'",
        "00112233445566778899aabbccddeeff")]
    [InlineData(Millis, "'1970-01-01T00:00:00.001Z'", "02")]
    [InlineData(Millis, "'1970-01-01T00:00:00Z'", "00")]
    [InlineData(Millis, "9223372036854775807", "feffffffffffffffff01")]
    [InlineData("{'type':'int','logicalType':'date'}", "'1969-12-31'", "01")]
    [InlineData("['float','long']", "16777217", "0282808010")]
    [InlineData("['bytes','string']", "'abcd'", "020861626364")]
    [InlineData("['string',{'type':'map','values':'string'}]", "{'string':'a'}", "02020c737472696e67026100")]
    public void A_value_is_encoded_checked_and_decoded(string schema, string json, string bytes)
    {
        // A decimal at the top would have no length.
        (schema, json) = schema == Money ? (RecordOf("R", schema), $"{{'f0':{json}}}") : (schema, json);
        PayloadType type = TypeOf(schema);

        Convert.ToHexStringLower(type.Encode(json)).ShouldBe(bytes);
        type.Check(Convert.FromHexString(bytes)).ShouldBeNull();
        type.Show(Convert.FromHexString(bytes)).ShouldBe(json);
    }

    [Theory]
    [InlineData(Order, "{'id':1}", "{'id':1,'note':null,'tag':'/w==','rates':{},'items':[],'gift':null}")]
    [InlineData(Order, "{'id':1,'note':{'string':'a'},'tag':'abcd','gift':{'p.Item':{'paid':true}}}",
        "{'id':1,'note':'a','tag':'YWJjZA==','rates':{},'items':[],'gift':{'paid':true}}")]
    [InlineData(Money, "'12.5'", "12.50")]
    [InlineData(Money, "1e1", "10.00")]
    [InlineData(Money, "'\\u0005'", "0.05")]
    [InlineData(Millis, "'1970-01-01T02:00:00+01:00'", "'1970-01-01T01:00:00Z'")]
    public void Defaults_and_other_forms_of_JSON_are_accepted(string schema, string json, string shown) =>
        TypeOf(schema).Show(TypeOf(schema).Encode(json)).ShouldBe(shown);

    [Theory]
    [InlineData(Order, "{", "The text is not JSON")]
    [InlineData(Order, "{}", "$.id: The field is missing")]
    [InlineData(Order, "{'id':1.5}", "$.id: The value must be a whole number")]
    [InlineData(Order, "{'id':1,'idd':2}", "$.idd: The record has no such field")]
    [InlineData(Order, "{'id':1,'items':[{'paid':true},{'paid':1}]}", "$.items[1].paid: The value must be true or false")]
    [InlineData(Order, "{'id':1,'gift':{'paid':1}}", "$.gift.paid:")]
    [InlineData(Order, "{'id':1,'note':{'string':1}}", "$.note: The value must be a string")]
    [InlineData("'int'", "2147483648", "$: The value must be a whole number of 32 bits")]
    [InlineData("'float'", "1e39", "$: The number is too large")]
    [InlineData("['int','string']", "true", "$: The value fits no branch")]
    [InlineData(Letters, "'C'", "$: The value must be a symbol")]
    [InlineData(Money, "0.001", "$: The number has more decimal places")]
    [InlineData(Money, "'100'", "$: The number has more digits")]
    [InlineData(Money, "'12.345'", "$: The number has more decimal places")]
    [InlineData(Money, "'12,34'", "$: The value must be a number")]
    [InlineData(Money, "'£1'", "$: The value must be a number")]
    [InlineData(Money, "''", "$: The value must be a number")]
    [InlineData(Money, "100", "$: The number has more digits")]
    [InlineData(Money, "1e999999999999999", "$: The number has more digits")]
    [InlineData(Millis, "'1970-01-01T00:00:00.0001Z'", "$: The time is more precise")]
    [InlineData("{'type':'fixed','name':'F','size':2000000000}", "'AQI='", "$: The value must have")]
    public void JSON_that_does_not_fit_is_refused_with_its_field(string schema, string json, string start) =>
        Should.Throw<InvalidDataException>(() => TypeOf(schema).Encode(json)).Message.ShouldStartWith(start);

    [Theory]
    [InlineData("{'a':'12','b':'x'}")]
    [InlineData("{'a':'12.00','b':{'string':'x'}}")]
    [InlineData(@"{'a':'\u0004\u00b0','b':{'string':'x'}}")]
    public void A_decimal_in_quotes_keeps_its_amount(string json)
    {
        PayloadType type = TypeOf($"{{'type':'record','name':'R','fields':[{{'name':'a','type':{Money}}},{{'name':'b','type':['null','string']}}]}}");

        type.Encode(json).ShouldBe(type.Encode("{'a':12,'b':'x'}"));
    }

    [Theory]
    [InlineData(Order, "", "$.id", "incomplete")]
    [InlineData(Order, "0204", "$.note", "branch")]
    [InlineData(Order, "020202ff", "$.note", "UTF-8")]
    [InlineData(Order, "020001", "$.tag", "length")]
    [InlineData(Order, "020000020261", "$.rates.*", "incomplete")]
    [InlineData(Order, "02000000040102", "$.items[1].paid", "boolean")]
    [InlineData(Order, "02000000000000", "$", "follow")]
    [InlineData("'int'", "8080808010", "$", "32 bits")]
    [InlineData("'long'", "ffffffffffffffffff02", "$", "64 bits")]
    [InlineData("'double'", "00000000", "$", "ends")]
    [InlineData(Letters, "01", "$", "symbol")]
    [InlineData(Ints, "0202", "$", "count")]
    [InlineData(Ints, "ffffffffffffffffff01", "$", "count")]
    [InlineData(Ints, "01040200", "$", "another size")]
    public void A_broken_payload_is_refused_with_its_field(string schema, string bytes, string field, string words)
    {
        PayloadFault fault = TypeOf(schema).Check(Convert.FromHexString(bytes)).ShouldNotBeNull();

        fault.Field.ShouldBe(field);
        fault.Problem.ShouldContain(words);
    }

    [Fact]
    public void Blocks_may_have_sizes() => TypeOf(Ints).Show(Convert.FromHexString("03040204020600")).ShouldBe("[1,2,3]");

    [Fact]
    public void The_check_of_a_valid_payload_allocates_nothing()
    {
        PayloadType type = TypeOf(Order);
        byte[] payload = type.Encode("{'id':1234567,'note':'ü','rates':{'a':1},'items':[{'paid':true}]}");

        type.Check(payload).ShouldBeNull();
        Allocations.Of(() => type.Check(payload)).ShouldBe(0);
    }

    [Theory]
    [InlineData("['null','int']", "'long'", "1", "null")]
    [InlineData("['int','string']", "['null','double']", "1", "'a'")]
    [InlineData(Letters, "{'type':'enum','name':'E','symbols':['B']}", "'B'", "'A'")]
    [InlineData(Ints, "{'type':'array','items':'string'}", "[]", "[1]")]
    [InlineData("'bytes'", "'string'", "'YQ=='", "'/w=='")]
    public void A_reader_fails_only_at_the_records_that_it_cannot_read(string written, string read, string good, string bad)
    {
        PayloadType writer = TypeOf(RecordOf("R", "'string'", written, "'long'"));
        ParsedSchema reader = Parse(RecordOf("R", "'bytes'", read));

        writer.CheckRead(writer.Encode($"{{'f0':'a','f1':{good},'f2':7}}"), reader).ShouldBeNull();
        writer.CheckRead(writer.Encode($"{{'f0':'a','f1':{bad},'f2':7}}"), reader).ShouldNotBeNull().Field.ShouldStartWith("$.f1");
    }

    [Theory]
    [InlineData("'name':'n','type':'int','default':1", null)]
    [InlineData("'name':'n','type':'int','aliases':['f0']", null)]
    [InlineData("'name':'n','type':'int'", "no default")]
    [InlineData("'name':'n','type':'int','default':null", "does not fit")]
    [InlineData("'name':'n','type':'int','aliases':['f0','f1']", "several")]
    public void A_reader_needs_one_source_or_a_valid_default_for_a_field(string field, string? words)
    {
        ParsedSchema reader = Parse($"{{'type':'record','name':'R','fields':[{{{field}}}]}}");

        PayloadFault? fault = TypeOf(RecordOf("R", "'int'", "'int'")).CheckRead([2, 2], reader);

        (fault?.Field).ShouldBe(words is null ? null : "$.n");
        fault?.Problem.ShouldContain(words!);
    }

    [Fact]
    public void Raw_bytes_are_read_without_a_length()
    {
        TypeOf("'bytes'").CheckRead("abc"u8, Parse("'string'")).ShouldBeNull();
        TypeOf("'bytes'").CheckRead("abc"u8, Parse("'int'")).ShouldNotBeNull();
    }
}
