using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

public sealed class ProtobufCompatibilityTests
{
    private const string Others = " message X {} message Y {} enum E { A = 0; } enum F { B = 0; }";

    private static readonly string[][] Families =
    [
        ["int32", "int64", "uint32", "uint64", "bool", "E", "F"], ["sint32", "sint64"], ["string", "bytes"], ["fixed32", "sfixed32"],
        ["fixed64", "sfixed64"], ["float"], ["double"],
    ];

    [Fact]
    public void Scalar_changes_only_within_its_family()
    {
        var types = Families.SelectMany(family => family.Select(type => (family, Schema: Message(Proto3, $"{type} n = 1;")))).ToList();
        foreach ((var reader, var writer) in types.SelectMany(reader => types.Select(writer => (reader, writer))))
        {
            Rules(reader.Schema, writer.Schema).ShouldBe(reader.family == writer.family ? "" : "FIELD_SCALAR_KIND_CHANGED");
        }
    }

    [Theory]
    [InlineData("int32 a = 1;", "int32 b = 1; string c = 2;", "", "")]
    [InlineData("int32 a = 1;", "optional int32 a = 1;", "", "")]
    [InlineData("string a = 1; X b = 2;", "repeated string a = 1; repeated X b = 2;", "", "")]
    [InlineData("int32 a = 1;", "repeated int32 a = 1;", "FIELD_NUMERIC_LABEL_CHANGED", "FIELD_NUMERIC_LABEL_CHANGED")]
    [InlineData("bytes a = 1;", "X a = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED")]
    [InlineData("Y a = 1;", "X a = 1;", "FIELD_NAMED_TYPE_CHANGED", "FIELD_NAMED_TYPE_CHANGED")]
    [InlineData("map<int32, X> a = 1;", "repeated X a = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED")]
    [InlineData("map<int32, string> a = 1;", "map<int64, bytes> b = 1; map<bool, X> c = 2;", "", "")]
    [InlineData("map<int32, X> a = 1;", "map<string, X> b = 1;", "FIELD_SCALAR_KIND_CHANGED", "FIELD_SCALAR_KIND_CHANGED")]
    [InlineData("map<int32, X> a = 1;", "map<int32, Y> a = 1;", "FIELD_NAMED_TYPE_CHANGED", "FIELD_NAMED_TYPE_CHANGED")]
    [InlineData("", "message N {}", "", "MESSAGE_REMOVED")]
    [InlineData("message N {} message O {}", "message O {} message N {}", "", "")]
    [InlineData("enum G { C = 0; D = 1; } G g = 1;", "enum G { K = 0; } enum H { L = 0; } G g = 1;", "", "")]
    [InlineData("int32 a = 1;", "oneof o { int32 a = 1; int32 b = 2; }", "", "")]
    [InlineData("int32 a = 1; int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "MULTIPLE_FIELDS_MOVED_TO_ONEOF", "")]
    [InlineData("oneof o { int32 a = 1; }", "oneof o { int32 a = 1; int32 b = 2; }", "", "ONEOF_FIELD_REMOVED")]
    [InlineData("oneof o { int32 a = 1; } int32 b = 2;", "oneof o { int32 a = 1; int32 b = 2; }", "FIELD_MOVED_TO_EXISTING_ONEOF",
        "ONEOF_FIELD_REMOVED")]
    [InlineData("oneof o { int32 a = 1; int32 b = 2; }", "oneof p { int32 a = 1; int32 b = 2; }", "", "")]
    public void Change_in_proto3(string before, string after, string backward, string forward) =>
        ShouldFind(Proto3, before, after, backward, forward);

    [Theory]
    [InlineData("required int32 a = 1;", "required int64 a = 1; optional int32 b = 2;", "", "")]
    [InlineData("", "required int32 a = 1;", "REQUIRED_FIELD_ADDED", "REQUIRED_FIELD_REMOVED")]
    [InlineData("optional int32 a = 1;", "required int32 a = 1;", "REQUIRED_FIELD_ADDED", "FIELD_NUMERIC_LABEL_CHANGED")]
    [InlineData("optional X a = 1;", "required X a = 1;", "REQUIRED_FIELD_ADDED", "")]
    [InlineData("optional group G = 1 {}", "message G {} optional G g = 1;", "FIELD_KIND_CHANGED", "FIELD_KIND_CHANGED")]
    public void Change_in_proto2(string before, string after, string backward, string forward) =>
        ShouldFind(Proto2, before, after, backward, forward);

    [Fact]
    public void Another_package_is_refused() =>
        Rules(Parse("package a; message M {}"), Parse("package a.v2; message M {}")).ShouldBe("PACKAGE_CHANGED");

    [Fact]
    public void Change_in_a_reference_is_found_and_explained()
    {
        Top("int64").FindFaults(Top("int32")).ShouldBeEmpty();
        Top("string").FindFaults(Top("int32")).ShouldBe([new SchemaFault(
            "FIELD_SCALAR_KIND_CHANGED", "#/geo.Address/2", "The field 'zip' of 'geo.Address' is string for the reader, but int32 for the writer.")]);

        static ProtobufSchema Top(string type) => Parse(
            Proto3 + "import 'a'; message M { geo.Address to = 1; }",
            ("a", Parse(Proto3 + $"package geo; message Address {{ Address next = 1; {type} zip = 2; }}")));
    }

    [Fact]
    public void Faults_are_limited() =>
        Parse("message M {}").FindFaults(Parse(string.Concat(Enumerable.Range(0, 50).Select(i => $"message M{i} {{}}"))))
        .Count.ShouldBe(SchemaLimits.FaultsMax);

    private static ProtobufSchema Message(string syntax, string body) => Parse($"{syntax} message M {{ {body} }} {Others}");

    private static string Rules(ProtobufSchema reader, ProtobufSchema writer) =>
        string.Join(' ', reader.FindFaults(writer).Select(fault => fault.Rule));

    private static void ShouldFind(string syntax, string before, string after, string backward, string forward) =>
        (Rules(Message(syntax, after), Message(syntax, before)), Rules(Message(syntax, before), Message(syntax, after)))
            .ShouldBe((backward, forward));
}
