using StreamHouse.Schemas.Avro;
using static StreamHouse.Schemas.Tests.Avro.AvroRig;

namespace StreamHouse.Schemas.Tests.Avro;

public sealed class AvroParserTests
{
    private const string Currency = "{'type':'enum','name':'p.Currency','symbols':['EUR']}";

    [Theory]
    [InlineData("", "not JSON")]
    [InlineData("{'type':", "not JSON")]
    [InlineData("'int' 'int'", "not JSON")]
    [InlineData("{'type':'int','doc':'\\ud800'}", "Unicode")]
    [InlineData("17", "must be a name")]
    [InlineData("null", "must be a name")]
    [InlineData("{}", "needs a 'type'")]
    [InlineData("{'type':{'type':'int'}}", "needs a 'type'")]
    [InlineData("{'type':'text'}", "unknown: 'text'")]
    [InlineData("'record'", "unknown")]
    [InlineData("['int',{'type':'int','logicalType':'date'}]", "twice")]
    [InlineData("[{'type':'map','values':'int'},{'type':'map','values':'long'}]", "twice")]
    [InlineData("['null',['int']]", "another union")]
    [InlineData("{'type':'array'}", "'items'")]
    [InlineData("{'type':'map'}", "'values'")]
    [InlineData("{'type':'record','fields':[]}", "'name'")]
    [InlineData("{'type':'record','name':'R'}", "'fields'")]
    [InlineData("{'type':'record','name':'R','fields':{}}", "'fields'")]
    [InlineData("{'type':'record','name':'','fields':[]}", "valid name")]
    [InlineData("{'type':'record','name':'1R','fields':[]}", "valid name")]
    [InlineData("{'type':'record','name':'int','fields':[]}", "primitive")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'city','type':['strng']}]}", "'strng', in the field 'city'")]
    [InlineData("{'type':'record','name':'R','namespace':'a..b','fields':[]}", "namespace")]
    [InlineData("{'type':'record','name':'R','aliases':'A','fields':[]}", "'aliases'")]
    [InlineData("{'type':'record','name':'R','fields':['int']}", "with a 'name'")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a'}]}", "has no 'type'")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a-b','type':'int'}]}", "valid field name")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':'int','order':'up'}]}", "'order'")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':'float','default':'x'}]}", "not a number")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':'int'},{'name':'a','type':'int'}]}", "twice")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'fixed','name':'R','size':1}}]}", "defined twice")]
    [InlineData("{'type':'enum','name':'E'}", "'symbols'")]
    [InlineData("{'type':'enum','name':'E','symbols':[1]}", "'symbols'")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','A']}", "twice")]
    [InlineData("{'type':'enum','name':'E','symbols':['A B']}", "valid symbol")]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "none of its symbols")]
    [InlineData("{'type':'fixed','name':'F'}", "'size'")]
    [InlineData("{'type':'fixed','name':'F','size':-1}", "'size'")]
    [InlineData("{'type':'fixed','name':'F','size':'4'}", "'size'")]
    [InlineData("{'type':'fixed','name':'F','size':1.5}", "'size'")]
    public void A_broken_schema_is_refused_with_its_reason(string text, string words) =>
        Should.Throw<InvalidDataException>(() => Parse(text)).Message.ShouldContain(words);

    [Theory]
    [InlineData("/* a */ {'type': /* b */ 'string', 'doc':'dropped'} // c", "'string'")]
    [InlineData("{'type':'int','x':[1.50,1e3,1e7,0.0001,-0,-0.0,1e999]}", "{'type':'int','x':[1.5,1000.0,1.0E7,1.0E-4,0,-0.0,'Infinity']}")]
    [InlineData("{'type':'int','x':1,'y':'\\u20ac\\u001f\\n\\/','x':2}", "{'type':'int','x':2,'y':'€\\u001F\\n/'}")]
    [InlineData("{'type':'error','name':'E','fields':[{'order':'IGNORE','default':'1','name':'a','type':'float'}]}",
        "{'type':'error','name':'E','fields':[{'name':'a','type':'float','default':1.0,'order':'ignore'}]}")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'a','type':{'type':'R'},'default':7}]}",
        "{'type':'record','name':'R','fields':[{'name':'a','type':'R','default':7}]}")]
    [InlineData("[{'type':'array','items':'F'},{'type':'fixed','name':'F','size':0}]",
        "[{'type':'array','items':{'type':'fixed','name':'F','size':0}},'F']")]
    public void A_schema_is_printed_anew(string text, string printed) => Parse(text).Text.ShouldBe(Quoted(printed));

    [Fact]
    public void The_normalized_text_sorts_properties_and_aliases_but_not_fields() => Parse(
        "{'type':'record','name':'R','aliases':['Z','A'],'z':{'b':1,'a':2},'a':[2,1],"
            + "'fields':[{'name':'y','type':'int','aliases':['d','c'],'q':1,'p':2},{'name':'x','type':'int'}]}").NormalizedText.ShouldBe(Quoted(
        "{'type':'record','name':'R','fields':[{'name':'y','type':'int','aliases':['c','d'],'p':2,'q':1},{'name':'x','type':'int'}],"
            + "'a':[2,1],'z':{'a':2,'b':1},'aliases':['A','Z']}"));

    [Fact]
    public void Types_of_indirect_references_are_visible_and_stay_names()
    {
        AvroSchema shared = Parse(Currency);
        AvroSchema left = Parse(RecordOf("p.Left", "'Currency'"), shared), right = Parse(RecordOf("q.Right", "'p.Currency'"), shared);

        AvroSchema top = Parse("['p.Left','q.Right','p.Currency']", left, right);

        top.Text.ShouldBe(Quoted("['p.Left','q.Right','p.Currency']"));
        top.Find("")!.Show([2, 0]).ShouldBe("{'f0':'EUR'}");
        Parse("'p.Left'", left).Find("Left")!.Name.ShouldBe("p.Left");
        top.Find("Other").ShouldBeNull();
    }

    [Fact]
    public void References_may_repeat_a_type_but_not_change_it()
    {
        AvroSchema left = Parse(RecordOf("Left", Currency)), right = Parse(RecordOf("Right", Currency));
        string changed = RecordOf("Other", Currency.Replace("EUR", "USD"));

        Parse("['Left','Right']", left, right).Find("")!.Check([2, 0]).ShouldBeNull();
        Should.Throw<InvalidDataException>(() => Parse("'Left'", left, Parse(changed))).Message.ShouldContain("p.Currency");
        Should.Throw<InvalidDataException>(() => Parse(changed, left)).Message.ShouldContain("p.Currency");
    }

    [Theory]
    [InlineData("{'type':'record','name':'my-row','namespace':'db-1','fields':[{'name':'größe m','type':'int'}]}", "02",
        "{'gr\\u00F6\\u00DFe m':1}")]
    [InlineData("{'type':'record','request':[{'name':'a','type':{'type':['null','int']}}]}", "0202", "{'a':1}")]
    [InlineData("{'type':{'type':'fixed','name':'D','size':1},'logicalType':'decimal','precision':'2','scale':'1'}", "0f", "1.5")]
    [InlineData("{'type':'record','name':'p.R','fields':[{'name':'a','type':['null','.R']}]}", "0200", "{'a':{'a':null}}")]
    [InlineData("'bytes'", "0205", "'BQ=='")]
    public void A_schema_that_was_uploaded_for_a_topic_keeps_its_looser_rules(string text, string value, string shown) =>
        Written(json => AvroDecoder.Parse(Quoted(text)).Decode(Convert.FromHexString(value), isFramed: false, json)).ShouldBe(shown);
}
