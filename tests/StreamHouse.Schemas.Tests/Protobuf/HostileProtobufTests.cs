using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

/// <summary>The allocated bytes bound both the memory and the work.</summary>
[Full]
public sealed class HostileProtobufTests
{
    private const long AllocatedBytesMax = 200 << 20;

    private static readonly Dictionary<string, (Func<string> Text, string? Refusal)> Schemas = new()
    {
        ["deep messages"] = (() => Repeat("message A {", 90_000), "32 levels"),
        ["deep groups"] = (() => "message A {" + Repeat("optional group G = 1 {", 40_000), "32 levels"),
        ["deep option"] = (() => "option (o) = " + Repeat("{a", 400_000), "32 levels"),
        ["deep lists"] = (() => "option (o) = {" + Repeat("a:[{", 200_000), "32 levels"),
        ["deep maps"] = (() => "message A {" + Repeat("map<int32,", 90_000), "Expected '>'"),
        ["long option name"] = (() => "option " + Repeat("a.", 400_000) + "a = 1;", "32 levels"),
        ["long type name"] = (() => "message A { optional " + Repeat("a.", 400_000) + "a f = 1; }", "too long"),
        ["long package"] = (() => "package " + Repeat("a.", 100) + "a;", "32 words"),
        ["long number"] = (() => "message A { optional int32 a = " + Repeat("9", 900_000) + "; }", "too large"),
        ["ambiguous name"] = (() => $"message a {{ message a {{ message a {{ optional {Repeat("a.", 60)}z f = 1; }} }} }}", "is unknown"),
        ["repeated long names"] = (() =>
            $"{Proto3} package {Repeat("p", 240)}; message A {{ {Many(40_000, n => $"A f{n}={n + 20_000};")} }}", "in sum"),
        ["too many messages"] = (() => Many(61_000, n => $"message M{n}{{}}"), "too large"),
        ["many messages"] = (() => Many(59_000, n => $"message M{n}{{}}"), null),
        ["many fields"] = (() => $"{Proto3} message A {{ {Many(55_000, n => $"A f{n}={n + 20_000};")} }}", null),
        ["many ranges"] = (() => $"message A {{ {Many(20_000, n => $"reserved {2 * n + 20_001}; optional A f{n}={2 * n + 20_000};")} }}", null),
        ["many options"] = (() => Repeat("option (a)=1;", 70_000), null),
        ["long list with a long name"] = (() => $$"""
            package {{Repeat("a.", 30)}}a; import 'google/protobuf/descriptor.proto';
            extend google.protobuf.FileOptions { optional L l = 5000; } message L { extensions 1; } extend L { repeated int32 n = 1; }
            option (l) = { [{{Repeat("a.", 31)}}n]: [{{Repeat("1,", 450_000)}}1] };
            """, null),
        ["many strings"] = (() => "option go_package = " + Repeat("'a'", 300_000) + ";", null),
        ["many statements"] = (() => Repeat(";", 1_000_000), null),
        ["descriptor of empty messages"] = (() =>
            Convert.ToBase64String([.. Enumerable.Repeat<byte[]>([0x22, 0], 350_000).SelectMany(b => b)]), "too large"),
        ["descriptor of groups"] = (() => Convert.ToBase64String([.. Enumerable.Repeat((byte)0x7b, 700_000)]), "neither"),
        ["deep descriptor"] = (() => Nested(90), "32 levels"),
        ["deeper descriptor"] = (() => Nested(500), "neither"),
        ["descriptor that imports itself"] = (() =>
            Base64(new() { Name = "a.proto", Dependency = { "a.proto" }, PublicDependency = { 0 } }), "unknown"),
        ["text in a name"] = (() => Base64(new() { MessageType = { new DescriptorProto { Name = "A {} message B" } } }), "is invalid"),
    };

    public static TheoryData<string> Names => [.. Schemas.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Schema_is_answered_with_bounded_work(string name)
    {
        (string text, string? refusal) = (Schemas[name].Text(), Schemas[name].Refusal);
        text.Length.ShouldBeLessThanOrEqualTo(SchemaLimits.TextCharsMax);
        long before = GC.GetAllocatedBytesForCurrentThread();

        if (refusal is null)
        {
            Parse(text).Identity.ShouldNotBeEmpty();
        }
        else
        {
            Refusal(text).ShouldContain(refusal);
        }

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(AllocatedBytesMax);
    }

    /// <summary>Each file imports the two before it, so the paths to the first one double at each step.</summary>
    [Fact]
    public void Long_chain_of_public_diamonds_is_linked_and_compared()
    {
        Chain("string").FindFaults(Chain("int32")).ShouldHaveSingleItem().Path.ShouldBe("#/M0/1");

        static ProtobufSchema Chain(string type)
        {
            ProtobufSchema older = Parse(Proto3), newer = Parse(Proto3 + $"message M0 {{ {type} n = 1; }}");
            for (int n = 1; n < 500; n++)
            {
                string text = Proto3 + $"import public 'a'; import public 'b'; message M{n} {{ M{n - 1} a = 1; M{n - 1} b = 2; }}";
                (older, newer) = (newer, Parse(text, ("a", older), ("b", newer)));
            }
            return newer;
        }
    }

    [Fact]
    public void Long_chain_of_references_needs_no_stack()
    {
        Chain("string").FindFaults(Chain("int32")).ShouldHaveSingleItem().Path.ShouldBe("#/M0/1");

        static ProtobufSchema Chain(string type) => Enumerable.Range(1, 10_000).Aggregate(
            Parse(Proto3 + $"message M0 {{ {type} n = 1; }}"), (last, n) =>
                Parse(Proto3 + $"import 'a'; message M{n} {{ M{n - 1} a = 1; }}", ("a", last)));
    }

    private static string Many(int count, Func<int, string> part) => string.Concat(Enumerable.Range(0, count).Select(part));

    private static string Base64(FileDescriptorProto file) => file.ToByteString().ToBase64();

    private static string Nested(int depth) => Base64(new FileDescriptorProto
    {
        MessageType =
        {
            Enumerable.Range(0, depth).Aggregate(new DescriptorProto { Name = "A" }, (inner, _) => new() { Name = "A", NestedType = { inner } }),
        },
    });
}
