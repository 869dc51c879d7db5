using System.Net;
using System.Net.Sockets;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

public sealed class JsonParsingTests
{
    [Fact]
    public void The_text_is_compact_and_the_normalized_text_is_sorted()
    {
        ParsedSchema schema = Parse(@"{ 'title': '\u00e9<\n\u0001', 'enum': [ 2.50, { 'b': 1, 'a': null } ] }");
        schema.Text.ShouldBe(Quoted(@"{'title':'é<\n\u0001','enum':[2.50,{'b':1,'a':null}]}"));
        schema.NormalizedText.ShouldBe(Quoted(@"{'enum':[2.50,{'a':null,'b':1}],'title':'é<\n\u0001'}"));
    }

    [Theory]
    [InlineData("{'type':", "should be closed. See line 1, position 9.")]
    [InlineData(@"{'title':'\ud800'}", "not valid JSON")]
    [InlineData("[]", "an object or a boolean")]
    [InlineData("{'properties':{'a':{'type':'text'}}}", "#/properties/a: 'type'")]
    [InlineData("{'type':[]}", "'type'")]
    [InlineData("{'title':1}", "'title' must be a string")]
    [InlineData("{'required':true}", "'required'")]
    [InlineData("{'minLength':-1}", "'minLength'")]
    [InlineData("{'maxItems':1.5}", "'maxItems'")]
    [InlineData("{'multipleOf':0}", "'multipleOf'")]
    [InlineData("{'exclusiveMinimum':true}", "'exclusiveMinimum'")]
    [InlineData("{'anyOf':[]}", "'anyOf'")]
    [InlineData("{'definitions':{'unused':{'enum':1}}}", "'enum'")]
    [InlineData("{" + Draft2020 + ",'items':[{}]}", "#/items")]
    [InlineData("{'pattern':'(a'}", "a ( has no )")]
    [InlineData("{'patternProperties':{'[b-a]':{}}}", "out of order")]
    [InlineData(@"{'pattern':'(a)\\1'}", "backreferences")]
    [InlineData("{'$ref':'#/definitions/a'}", "neither in the schema nor")]
    [InlineData("{'$ref':'other.json'}", "neither in the schema nor")]
    [InlineData("{'$ref':'#'}", "leads back")]
    [InlineData("{'anyOf':[{'not':{'$ref':'#'}}]}", "leads back")]
    public void An_invalid_schema_is_refused_with_its_reason(string schema, string reason) =>
        Should.Throw<InvalidDataException>(() => Parse(schema)).Message.ShouldContain(reason);

    [Theory]
    [InlineData("{'$ref':'#/definitions/a~1%20b','definitions':{'a/ b':{'type':'integer'}}}")]
    [InlineData("{'$ref':'#/own/0','own':[{'type':'integer'}]}")]
    [InlineData("{'$ref':'#n','definitions':{'a':{'$id':'#n','type':'integer'}}}")]
    [InlineData("{" + Draft4 + ",'$ref':'n.json','definitions':{'a':{'id':'n.json','type':'integer'}}}")]
    [InlineData("{" + Draft2019 + ",'$ref':'#n','$defs':{'a':{'$anchor':'n','type':'integer'}}}")]
    [InlineData("{'$id':'urn:example:a','allOf':[{'$ref':'urn:example:a#/definitions/a'}],'definitions':{'a':{'type':'integer'}}}")]
    [InlineData("{'$ref':'count'}")]
    [InlineData("{'$ref':'./count#/own'}")]
    [InlineData("{'$id':'https://example.com/a/b.json','allOf':[{'$ref':'../count.json'}]}")]
    public void A_ref_finds_its_target(string text)
    {
        NamedSchema inner = new("inner", Parse("{'type':'integer'}"));
        ParsedSchema count = Parse("{'$id':'https://example.com/count.json','allOf':[{'$ref':'inner'}],'own':{'$ref':'inner'}}", inner);
        ParsedSchema schema = Parse(text, new NamedSchema("count", count));
        schema.Check("1").ShouldBeNull();
        schema.Check("1.5").ShouldNotBeNull();
    }

    [Fact]
    public void An_id_is_not_known_to_other_schemas()
    {
        Parse("{'$id':'urn:example:once'}");
        Should.Throw<InvalidDataException>(() => Parse("{'$ref':'urn:example:once'}"));
    }

    [Fact]
    public void No_schema_opens_a_connection_or_a_file()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using TempFile file = new();
        File.WriteAllText(file.Path, "false");
        foreach (string address in new[] { $"http://{listener.LocalEndpoint}/a.json", new Uri(file.Path).AbsoluteUri, file.Path.Replace('\\', '/') })
        {
            Should.Throw<InvalidDataException>(() => Parse($"{{'$ref':'{address}'}}")).Message.ShouldContain("neither in the schema nor");
            Should.Throw<InvalidDataException>(() => Parse($"{{'$id':'{address}/b','not':{{'$ref':'{address}'}}}}"));
            Parse($"{{'$schema':'{address}'}}").Check("1").ShouldBeNull();
        }

        listener.Pending().ShouldBeFalse();
    }

    [Fact, Full]
    public void Damaged_schemas_are_refused_or_print_stably()
    {
        Random random = new(36);
        string[] pieces =
            [.. "{ } [ ] , : ' \\ # / ~ % ( ) * - 0 1e999 true null {} [] '$ref':'#', '$id':'a:b', '$id':'//[', \\ud800 \ud800".Split(' ')];
        int accepted = 0;
        for (int i = 0; i < 6_000; i++)
        {
            RandomSchemas maker = new(random, i % 4);
            string text = maker.Document().ToJsonString();
            int at = random.Next(text.Length);
            text = text[..at] + pieces[random.Next(pieces.Length)] + text[Math.Min(text.Length, at + random.Next(3))..];
            ParsedSchema schema;
            try
            {
                schema = Parse(text);
            }
            catch (InvalidDataException)
            {
                continue;
            }

            accepted++;
            ParsedSchema again = Parse(schema.Text);
            again.Text.ShouldBe(schema.Text);
            Parse(schema.NormalizedText).FindFaults(again).ShouldBeEmpty(text);
            string value = maker.Value();
            again.Check(value).ShouldBe(schema.Check(value));
        }

        accepted.ShouldBeInRange(300, 5_700);
    }
}
