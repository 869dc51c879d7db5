using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

public sealed partial class ProtobufSchemaTests
{
    public static TheoryData<string> Cases => ["shop", "legacy", "edition"];

    [Fact]
    public void White_space_and_comments_do_not_change_the_text() =>
        Parse("syntax=\"proto3\"; package a . b;  message Order { /* x */  int32 n=1; map < string,.a.b.Order > m=2[deprecated=true];} // y")
            .Text.ShouldBe(
            "syntax = \"proto3\";\npackage a.b;\n\nmessage Order {\n  int32 n = 1;\n  map<string, .a.b.Order> m = 2 [deprecated = true];\n}\n");

    [Theory]
    [MemberData(nameof(Cases))]
    public void Text_keeps_the_words_in_their_order(string name)
    {
        string text = Case(name + ".proto");

        Words(Parse(text).Text).ShouldBe(Words(text));

        static string[] Words(string text) => [.. Word().Matches(Comment().Replace(text, "")).Select(word => word.Value)];
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Text_and_the_descriptor_of_protoc_have_one_identity(string name)
    {
        (ProtobufSchema written, ProtobufSchema compiled) = (Parse(Case(name + ".proto")), Parse(Case(name + ".base64")));

        DescriptorOf(compiled).ToString().ShouldBe(DescriptorOf(written).ToString());
        compiled.Identity.ShouldBe(written.Identity);
        compiled.NormalizedText.ShouldBe(written.NormalizedText);
        Parse(written.SerializedText).Identity.ShouldBe(written.Identity);
        Parse(compiled.Text).Text.ShouldBe(compiled.Text);
        Parse(written.NormalizedText).NormalizedText.ShouldBe(written.NormalizedText);
    }

    [Fact]
    public void Printed_descriptor_has_maps_labels_and_custom_options()
    {
        string text = Parse(Case("shop.base64")).Text;

        text.ShouldContain("""string customer_mail = 9 [json_name = "mail", (confluent.field_meta) = { tags: "PII", tags: "B" }];""");
        text.ShouldContain("map<string, .shop.v1.Order.Line> lines_by_sku = 2;");
        text.ShouldContain("  optional string note = 3;\n  oneof payment {\n");
        text.ShouldContain("rpc Place(.shop.v1.Order) returns (stream .shop.v1.Order.Line);");
        text.ShouldNotContain("Entry");
    }

    /// <summary>Generated code carries the output of protoc, without default JSON names.</summary>
    [Fact]
    public void Descriptors_of_the_library_survive_printing()
    {
        FileDescriptor[] files =
        [
            DescriptorReflection.Descriptor, Google.Protobuf.WellKnownTypes.StructReflection.Descriptor,
            Google.Protobuf.WellKnownTypes.ApiReflection.Descriptor, Google.Protobuf.WellKnownTypes.TypeReflection.Descriptor,
            Google.Protobuf.Compiler.PluginReflection.Descriptor,
        ];
        foreach (FileDescriptor file in files)
        {
            FileDescriptorProto served = DescriptorOf(Parse(file.SerializedData.ToBase64()));
            served.Name = file.Name;

            WithoutJsonNames(served).ShouldBe(WithoutJsonNames(file.ToProto()));
        }

        static string WithoutJsonNames(FileDescriptorProto file) => JsonName().Replace(file.ToString(), "");
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Serialized_text_loads_in_the_library(string name)
    {
        ProtobufSchema schema = Parse(Case(name + ".proto"));
        FileDescriptorProto meta = new() { Name = "confluent/meta.proto" };

        FileDescriptor file = FileDescriptor.BuildFromByteStrings(
        [
            DescriptorReflection.Descriptor.SerializedData, Google.Protobuf.WellKnownTypes.TimestampReflection.Descriptor.SerializedData,
            Google.Protobuf.WellKnownTypes.WrappersReflection.Descriptor.SerializedData, meta.ToByteString(),
            ByteString.FromBase64(schema.SerializedText),
        ])[^1];

        file.Name.ShouldNotBeEmpty();
        file.MessageTypes.SelectMany(Names).ShouldBe(FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(Case(name + ".base64")))
            .MessageType.SelectMany(ProtoNames));

        static IEnumerable<string> Names(MessageDescriptor type) =>
            [type.Name, .. type.Oneofs.Select(o => o.Name), .. type.NestedTypes.SelectMany(Names)];
        static IEnumerable<string> ProtoNames(DescriptorProto type) =>
            [type.Name, .. type.OneofDecl.Select(o => o.Name), .. type.NestedType.SelectMany(ProtoNames)];
    }

    [Fact]
    public void Map_entries_as_Java_writes_them_equal_a_map() => Parse(Proto3 + """
        message A { repeated .A.TagsEntry tags = 1; message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; } }
        """).Identity.ShouldBe(Parse(Proto3 + "message A { map<string, int32> tags = 1; }").Identity);

    [Theory]
    [InlineData("message A { int32 a = 1; int32 b = 2; }", "message A { int32 b = 2; int32 a = 1; }")]
    [InlineData("message A { int32 a = 1; }", "message A { int32 a = 1 [json_name = 'b']; }")]
    [InlineData("message A { int32 a = 1 [(unknown) = 1]; }", "message A { int32 a = 1 [(unknown) = 2]; }")]
    [InlineData("message A { int32 a = 1; }", "message A { optional int32 a = 1; }")]
    public void Other_descriptors_have_other_identities(string one, string other) =>
        Parse(Proto3 + one).Identity.ShouldNotBe(Parse(Proto3 + other).Identity);

    /// <summary>The registry stores the hash of an identity.</summary>
    [Fact]
    public void Identity_never_changes() => Parse(Proto3 + "package p; message A { A a_b = 1 [deprecated = true, (x) = 1]; }").Identity.ShouldBe(
        "CgdkZWZhdWx0EgFwIh4KAUESGQoDYV9iGAEgASgLMgQucC5BQgIYAVICYUJiBnByb3RvMw==\np.A.a_b (x) = 1");

    [Fact]
    public void Normalizing_sorts_and_qualifies_but_keeps_the_indexes()
    {
        const string Time = "import 'google/protobuf/timestamp.proto';", Any = "import 'google/protobuf/any.proto';";
        ProtobufSchema one = Parse(Proto3 + Time + Any + "option java_package = 'j'; option go_package = 'g'; package p;"
            + "message Z { map<int32, A> m = 2; message N {} map<int32, A> k = 1; } message A {}");
        ProtobufSchema other = Parse(Proto3 + "package p;" + Any + Time + "option go_package = 'g'; option java_package = 'j';"
            + "message Z { map<int32, p.A> k = 1; message N {} map<int32, .p.A> m = 2; } message A {}");

        one.NormalizedText.ShouldBe(other.NormalizedText);
        one.NormalizedText.ShouldContain("map<int32, .p.A> k = 1;");
        Parse(one.NormalizedText).Find("N")!.Indexes.ToArray().ShouldBe([4, 0, 2]);
    }

    [Theory]
    [InlineData("google/protobuf/", "any api descriptor duration empty field_mask source_context struct timestamp type wrappers compiler/plugin")]
    [InlineData("google/protobuf/", "cpp_features java_features go_features")]
    [InlineData("google/type/", "calendar_period color date datetime dayofweek decimal expr fraction interval latlng localized_text money month")]
    [InlineData("google/type/", "phone_number postal_address quaternion timeofday")]
    [InlineData("confluent/", "meta type/decimal type/variant")]
    public void Well_known_imports_need_no_reference(string folder, string names)
    {
        string[] paths = [.. names.Split(' ').Select(name => $"{folder}{name}.proto")];

        DescriptorOf(Parse(Proto3 + string.Concat(paths.Select(path => $"import '{path}';")))).Dependency.ShouldBe(paths);
    }

    [Fact]
    public void Well_known_imports_may_have_a_reference()
    {
        ProtobufSchema descriptor = Parse(DescriptorReflection.Descriptor.SerializedData.ToBase64());

        Parse(Case("shop.base64"), ("google/protobuf/descriptor.proto", descriptor)).Identity.ShouldBe(Parse(Case("shop.proto")).Identity);
    }

    [Fact]
    public void Only_public_imports_are_passed_on()
    {
        ProtobufSchema bottom = Parse(Proto3 + "package a; message Bottom {}");
        ProtobufSchema open = Parse(Proto3 + "import public 'bottom';", ("bottom", bottom));
        ProtobufSchema closed = Parse(Proto3 + "import 'bottom';", ("bottom", bottom));
        const string Top = Proto3 + "package a.b; import 'left'; import 'right'; message Top { Bottom b = 1; }";

        Parse(Top, ("left", open), ("right", open)).NormalizedText.ShouldContain(".a.Bottom b = 1;");
        Should.Throw<InvalidDataException>(() => Parse(Top, ("left", closed), ("right", closed))).Message.ShouldContain("'Bottom' is unknown");
    }

    [Theory]
    [InlineData("message A {", "Line 2: Expected a name, but found the end")]
    [InlineData("message A {\n int32 n; }", "Line 3: Expected '='")]
    [InlineData("message A { B n = 1; }", "Line 2: The type 'B' is unknown")]
    [InlineData("message A { int32 a = 1; int32 b = 1; }", "number of another field")]
    [InlineData("message A { int32 a = 1; int32 a = 2; }", "already defined")]
    [InlineData("message A {} enum A { X = 0; }", "already defined")]
    [InlineData("message A { int32 a = 0; }", "needs a number from 1")]
    [InlineData("message A { int32 a = 536870912; }", "needs a number from 1")]
    [InlineData("message A { int32 a = 99999999999; }", "too large")]
    [InlineData("message A { int32 a = 19500; }", "Protobuf reserves")]
    [InlineData("message A { reserved 1 to 3; int32 a = 2; }", "reserved")]
    [InlineData("message A { reserved 'a'; int32 a = 2; }", "reserved name")]
    [InlineData("message A { reserved 1 to 3, 3; }", "overlap")]
    [InlineData("message A { required int32 a = 1; }", "cannot be required")]
    [InlineData("message A { int32 a = 1 [default = 1]; }", "cannot have this default")]
    [InlineData("message A { int32 a = 1 [packed = true]; }", "cannot be packed")]
    [InlineData("message A { int32 a = 1 [deprecated = 'x']; }", "wrong type")]
    [InlineData("message A { int32 a_b = 1; int32 aB = 2; }", "JSON name")]
    [InlineData("message A { map<float, int32> m = 1; }", "as its key")]
    [InlineData("message A { oneof o { repeated int32 a = 1; } }", "cannot have a label")]
    [InlineData("message A { oneof o { } }", "empty oneof")]
    [InlineData("message A {} extend A { int32 a = 1; }", "outside the extension ranges")]
    [InlineData("enum E { A = 1; }", "begin with the number 0")]
    [InlineData("enum E { A = 0; B = 0; }", "allow_alias")]
    [InlineData("enum E { }", "has no value")]
    [InlineData("service S { rpc M(A) returns (A); }", "'A' is unknown")]
    [InlineData("option go_package = 'a'; option go_package = 'b';", "set twice")]
    [InlineData("option go_package = '\\q';", "invalid escape")]
    [InlineData("import 'address.proto';", "Add a reference")]
    [InlineData("import 'default';", "Add a reference")]
    [InlineData("import 'google/protobuf/../../x.proto';", "Add a reference")]
    [InlineData("package a; package b;", "only one package")]
    [InlineData("/* open", "does not end")]
    public void Invalid_file_is_refused(string text, string words) => Refusal($"{Proto3}\n{text}").ShouldContain(words);

    [Theory]
    [InlineData("", "empty")]
    [InlineData("abcd", "neither")]
    [InlineData("{\"type\":\"string\"}", "Line 1")]
    [InlineData("syntax = 'proto4';", "syntax must be")]
    [InlineData("message A { int32 a = 1; }", "needs the label")]
    [InlineData("message A { optional uint32 a = 1 [default = -1]; }", "does not fit")]
    public void Other_text_is_refused(string text, string words) => Refusal(text).ShouldContain(words);

    private static FileDescriptorProto DescriptorOf(ProtobufSchema schema) =>
        FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(schema.SerializedText));

    [GeneratedRegex("""
        "[^"]*"|\w+|\S
        """)]
    private static partial Regex Word();

    [GeneratedRegex(@"//.*|/\*.*?\*/")]
    private static partial Regex Comment();

    [GeneratedRegex(""", "jsonName": "\w*["]""")]
    private static partial Regex JsonName();
}
