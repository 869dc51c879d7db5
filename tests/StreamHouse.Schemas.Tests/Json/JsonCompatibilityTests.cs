using System.Text.Json;
using StreamHouse.Schemas.Model;
using static StreamHouse.Schemas.Tests.Json.JsonSchemas;

namespace StreamHouse.Schemas.Tests.Json;

public sealed class JsonCompatibilityTests
{
    private const string Closed = "'additionalProperties':false";
    private const string Cat = "{'type':'object','properties':{'kind':{'const':'cat'}},'required':['kind']}";
    private const string Dog = "{'type':'object','properties':{'kind':{'const':'dog'}},'required':['kind']}";

    [Fact]
    public void The_recorded_pairs_get_their_verdicts()
    {
        string[] lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Json/Cases/recorded-pairs.jsonl"));
        lines.Length.ShouldBeGreaterThan(50);
        foreach (JsonElement pair in lines.Select(line => JsonElement.Parse(line)))
        {
            IReadOnlyList<SchemaFault> faults = Parse($"{pair.GetProperty("reader")}").FindFaults(Parse($"{pair.GetProperty("writer")}"));
            (faults.Count == 0).ShouldBe(pair.GetProperty("compatible").GetBoolean(), pair.ToString());
        }
    }

    [Theory]
    [InlineData("{'type':'integer'}", "{'type':'number'}", "TYPE_NARROWED")]
    [InlineData("{'type':'string'}", "{'type':['null','string']}", "TYPE_NARROWED")]
    [InlineData("false", "{'type':'string'}", "TYPE_CHANGED")]
    [InlineData("{'enum':['a']}", "{'enum':['b','a']}", "ENUM_ARRAY_NARROWED")]
    [InlineData("{'const':1.0}", "{'enum':[1,2]}", "ENUM_ARRAY_NARROWED")]
    [InlineData("{'type':'string','enum':['a']}", "{'type':'string'}", "ENUM_ARRAY_NARROWED")]
    [InlineData("{'minimum':1}", "{'minimum':0}", "MINIMUM_INCREASED")]
    [InlineData("{'maximum':1}", "{}", "MAXIMUM_ADDED")]
    [InlineData("{'maximum':9007199254740992}", "{'maximum':9007199254740993}", "MAXIMUM_DECREASED")]
    [InlineData("{'exclusiveMaximum':1}", "{'maximum':1}", "EXCLUSIVE_MAXIMUM_DECREASED")]
    [InlineData("{" + Draft4 + ",'minimum':1,'exclusiveMinimum':true}", "{'minimum':1}", "EXCLUSIVE_MINIMUM_INCREASED")]
    [InlineData("{'multipleOf':0.3}", "{'multipleOf':0.1}", "MULTIPLE_OF_EXPANDED")]
    [InlineData("{'multipleOf':2}", "{}", "MULTIPLE_OF_ADDED")]
    [InlineData("{'minLength':2}", "{'minLength':1}", "MIN_LENGTH_INCREASED")]
    [InlineData("{'maxLength':2}", "{}", "MAX_LENGTH_ADDED")]
    [InlineData("{'pattern':'^a'}", "{}", "PATTERN_ADDED")]
    [InlineData("{'maxItems':2}", "{'maxItems':3}", "MAX_ITEMS_DECREASED")]
    [InlineData("{'uniqueItems':true}", "{'uniqueItems':false}", "UNIQUE_ITEMS_ADDED")]
    [InlineData("{'contains':{'type':'integer'}}", "{'contains':{'type':'number'}}", "CONTAINS_NARROWED")]
    [InlineData("{'items':[{},{'type':'string'}]}", "{'items':[{}]}", "ITEM_ADDED_TO_OPEN_CONTENT_MODEL")]
    [InlineData("{'items':[{}],'additionalItems':false}", "{'items':[{},{}],'additionalItems':false}", "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL")]
    [InlineData("{" + Draft2020 + ",'prefixItems':[{}],'items':false}", "{'items':[{}]}", "ADDITIONAL_ITEMS_REMOVED")]
    [InlineData("{'minProperties':1}", "{}", "MIN_PROPERTIES_ADDED")]
    [InlineData("{'properties':{'a':{'type':'string'}}}", "{}", "PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL")]
    [InlineData("{" + Closed + "}", "{'properties':{'a':{}}," + Closed + "}", "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL")]
    [InlineData("{" + Closed + "}", "{}", "ADDITIONAL_PROPERTIES_REMOVED")]
    [InlineData("{'additionalProperties':{'type':'null'}}", "{}", "ADDITIONAL_PROPERTIES_NARROWED")]
    [InlineData("{'properties':{'a':{'default':1}},'required':['a']}", "{'properties':{'a':{'default':1}}}", "REQUIRED_ATTRIBUTE_ADDED")]
    [InlineData("{'patternProperties':{'^a':{'type':'null'}}}", "{}", "PATTERN_PROPERTY_ADDED")]
    [InlineData("{" + Closed + "}", "{'patternProperties':{'^a':{}}," + Closed + "}", "ADDITIONAL_PROPERTIES_REMOVED")]
    [InlineData("{'patternProperties':{'^a':{'type':'integer'}}}", "{'patternProperties':{'^a':{'type':'number'}}}", "TYPE_NARROWED")]
    [InlineData("{'propertyNames':{'maxLength':1}}", "{'propertyNames':{'maxLength':2}}", "PROPERTY_NAMES_NARROWED")]
    [InlineData("{'dependencies':{'a':['b']}}", "{}", "DEPENDENCY_ARRAY_ADDED")]
    [InlineData("{" + Draft2019 + ",'dependentRequired':{'a':['b','c']}}", "{'dependencies':{'a':['b']}}", "DEPENDENCY_ARRAY_EXTENDED")]
    [InlineData("{'dependencies':{'a':{'maxProperties':2}}}", "{'dependencies':{'a':{'maxProperties':3}}}", "MAX_PROPERTIES_DECREASED")]
    [InlineData("{'anyOf':[{'type':'string'}]}", "{'anyOf':[{'type':'integer'},{'type':'string'}]}", "SUM_TYPE_NARROWED")]
    [InlineData("{'type':'string'}", "{'oneOf':[{'type':'integer'},{'type':'string'}]}", "TYPE_CHANGED")]
    [InlineData("{'oneOf':[" + Cat + "]}", "{'oneOf':[" + Dog + "," + Cat + "]}", "SUM_TYPE_NARROWED")]
    [InlineData("{'allOf':[{'type':'string'},{'minLength':1}]}", "{'allOf':[{'type':'string'}]}", "MIN_LENGTH_ADDED")]
    [InlineData("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", "NOT_TYPE_EXTENDED")]
    [InlineData("{'if':{'minimum':5},'then':{'maximum':7}}", "{'if':{'minimum':5},'then':{'maximum':8}}", "MAXIMUM_DECREASED")]
    [InlineData(
        "{" + Draft2020 + ",'allOf':[{'properties':{'a':{}}}],'unevaluatedProperties':false}",
        "{" + Draft2020 + ",'allOf':[{'properties':{'a':{},'b':{'type':'string'}}}],'unevaluatedProperties':false}",
        "PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL")]
    public void A_reader_may_loosen_but_not_tighten(string tight, string loose, string rule)
    {
        Parse(loose).FindFaults(Parse(tight)).ShouldBeEmpty();
        Parse(tight).FindFaults(Parse(loose)).Select(fault => fault.Rule).ShouldContain(rule);
    }

    [Theory]
    [InlineData("{'title':'a','format':'date','default':1}", "{'title':'b','description':'c','x-own':[1]}")]
    [InlineData("{}", "{'properties':{'a':{'description':'anything'}}}")]
    [InlineData("{'type':['string','null']}", "{'oneOf':[{'type':'null'},{'type':'string'}]}")]
    [InlineData("{'type':'boolean'}", "{'enum':[true,false]}")]
    [InlineData("{'enum':['a','b']}", "{'oneOf':[{'const':'b'},{'const':'a'}]}")]
    [InlineData("{'type':'integer','exclusiveMinimum':0}", "{'type':'integer','minimum':1,'multipleOf':1}")]
    [InlineData("{'type':'string','minLength':1}", "{'allOf':[{'minLength':1},{'type':'string'}]}")]
    [InlineData("{'oneOf':[{'required':['a']},{'required':['b']}]}", "{'oneOf':[{'required':['b']},{'required':['a']}]}")]
    [InlineData("{'patternProperties':{'^a':{'type':'null'}}}", "{'patternProperties':{'^a':{'type':'null'}},'properties':{'ab':{'type':'null'}}}")]
    [InlineData("{'items':{'$ref':'#'},'type':'array'}", "{'items':{'items':{'$ref':'#'},'type':'array'},'type':'array'}")]
    public void Other_ways_to_say_the_same_are_compatible(string one, string other)
    {
        Parse(one).FindFaults(Parse(other)).ShouldBeEmpty();
        Parse(other).FindFaults(Parse(one)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("{'pattern':'a'}", "{'pattern':'b'}", "PATTERN_CHANGED")]
    [InlineData("{'multipleOf':2}", "{'multipleOf':3}", "MULTIPLE_OF_CHANGED")]
    [InlineData("{'const':'ab'}", "{'maxLength':1}", "VALUE_REFUSED")]
    [InlineData("{'type':'integer'}", "{'oneOf':[{'type':'integer'},{'type':'number'}]}", "SUM_TYPE_AMBIGUOUS")]
    public void A_change_names_its_rule(string writer, string reader, string rule) =>
        Parse(reader).FindFaults(Parse(writer)).ShouldHaveSingleItem().Rule.ShouldBe(rule);

    [Fact]
    public void A_fault_has_a_path_and_names_the_property()
    {
        SchemaFault fault = Parse("{'properties':{'a/b':{'items':{'properties':{'city':{'type':'string'}}}}}}")
            .FindFaults(Parse("{'properties':{'a/b':{'items':{}}}}")).ShouldHaveSingleItem();
        fault.Path.ShouldBe("#/properties/a~1b/items/properties/city");
        fault.Description.ShouldContain("'city'");
    }

    [Fact]
    public void Recursive_schemas_are_compared_through_their_references()
    {
        static ParsedSchema Tree(string type) => Parse(
            "{'properties':{'children':{'items':{'$ref':'#'}},'value':{'$ref':'value.json#/definitions/v'}}}",
            new NamedSchema("value.json", Parse("{'definitions':{'v':{'type':'" + type + "'}}}")));

        Tree("number").FindFaults(Tree("integer")).ShouldBeEmpty();
        Tree("integer").FindFaults(Tree("number")).ShouldHaveSingleItem().Path.ShouldBe("#/definitions/v/type");
    }

    [Fact]
    public void A_proof_falls_with_the_assumption_that_it_rests_on()
    {
        const string List = "'list':{'items':{'$ref':'#/definitions/node'}}", Next = "'next':{'$ref':'#/definitions/list'}";
        static string Schema(string a, string type) => "{'properties':{'a':" + a + ",'b':{'$ref':'#/definitions/list'}},'definitions':{" + List
            + ",'node':{'type':'object','properties':{" + Next + ",'v':{'type':'" + type + "'}}}}}";

        Parse(Schema("{'anyOf':[{'$ref':'#/definitions/node'},{}]}", "integer")).FindFaults(Parse(Schema("{'$ref':'#/definitions/node'}", "number")))
            .ShouldHaveSingleItem().Rule.ShouldBe("TYPE_NARROWED");
    }

    [Fact]
    public void The_number_of_faults_is_limited() =>
        Parse("{'required':[" + Many(100, i => $"'p{i}'") + "]}").FindFaults(Parse("{}")).Count.ShouldBe(SchemaLimits.FaultsMax);
}
