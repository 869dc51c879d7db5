using System.Text;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using StreamHouse.Schemas.Model;
using StreamHouse.Schemas.Protobuf;
using static StreamHouse.Schemas.Tests.Protobuf.Protos;

namespace StreamHouse.Schemas.Tests.Protobuf;

[Full]
public sealed partial class ProtobufFuzzTests
{
    private static readonly int Rounds = Tier.IsLong ? 40_000 : 1000;

    private readonly Random _random = new(36);

    public static TheoryData<string> Cases => ProtobufSchemaTests.Cases;

    [Theory]
    [MemberData(nameof(Cases))]
    public void Changed_text_is_refused_or_stable(string name)
    {
        string[] words = [.. Word().Matches(Parse(Case(name + ".proto")).Text).Select(word => word.Value)];
        string[] others = [.. words, "", "", "\"", "\\", "/*", "group", "0x", "1e", "\ud800", "\0", "-", "max", "2147483647", "option", "<", "."];

        Enumerable.Range(0, Rounds).Count(_ =>
        {
            string[] changed = [.. words];
            for (int left = _random.Next(1, 3); left > 0; left--)
            {
                changed[_random.Next(changed.Length)] = others[_random.Next(others.Length)];
            }
            return IsStable(string.Join(' ', changed));
        }).ShouldBeInRange(Rounds / 100, Rounds - 1);
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Changed_descriptor_is_refused_or_stable(string name)
    {
        FileDescriptorProto file = FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(Case(name + ".base64")));
        file.SourceCodeInfo = null;
        byte[] bytes = file.ToByteArray();

        Enumerable.Range(0, Rounds).Count(_ => IsStable(Convert.ToBase64String(Change(bytes)))).ShouldBeInRange(Rounds / 100, Rounds - 1);
    }

    [Fact]
    public void Payload_that_passes_the_check_is_read_by_the_library()
    {
        byte[] valid = Convert.FromBase64String(Parse(Case("legacy.proto")).SerializedText);
        PayloadType type = Parse(DescriptorReflection.Descriptor.SerializedData.ToBase64()).Find("FileDescriptorProto")!;
        int passed = 0;
        for (int round = 0; round < Rounds; round++)
        {
            byte[] payload = Change(valid);
            if (type.Check(payload) is null)
            {
                passed++;
                FileDescriptorProto.Parser.ParseFrom(payload);
                type.ToJson(payload).ShouldStartWith("{");
            }
        }
        passed.ShouldBeInRange(Rounds / 20, Rounds - 1);
    }

    [Fact]
    public void Changed_JSON_is_refused_or_gives_a_valid_payload()
    {
        PayloadType type = Parse(Case("shop.proto")).Find("Order")!;
        byte[] valid = Encoding.UTF8.GetBytes("""
            {"mail":"ü","linesBySku":{"a":{"count":1e1}},"states":{"true":"PAID"},"voucher":"5","at":"2026-01-01T00:00:00.5Z","loose":[1,-2]}
            """);
        int passed = 0;
        for (int round = 0; round < Rounds; round++)
        {
            if (Attempt(() => type.Encode(Change(valid))) is { } payload)
            {
                passed++;
                type.Check(payload).ShouldBeNull();
            }
        }
        passed.ShouldBeInRange(1, Rounds - 1);
    }

    private static T? Attempt<T>(Func<T> make)
        where T : class
    {
        try
        {
            return make();
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    private static bool IsStable(string text)
    {
        if (Attempt(() => Parse(text)) is not { } schema)
        {
            return false;
        }
        ProtobufSchema again = Parse(schema.Text), normalized = Parse(schema.NormalizedText);
        again.Text.ShouldBe(schema.Text);
        again.Identity.ShouldBe(schema.Identity);
        normalized.NormalizedText.ShouldBe(schema.NormalizedText);
        normalized.FindFaults(schema).ShouldBeEmpty();
        Parse(schema.SerializedText).SerializedText.ShouldBe(schema.SerializedText, schema.Text);
        return true;
    }

    [GeneratedRegex("""
        "(\\.|[^"])*"|\d[\w.]*|\w+|\S
        """)]
    private static partial Regex Word();

    private byte[] Change(byte[] bytes)
    {
        byte[] changed = [.. bytes];
        for (int left = _random.Next(1, 3); left > 0; left--)
        {
            ref byte target = ref changed[_random.Next(changed.Length)];
            target = (byte)(_random.Next(3) switch { 0 => _random.Next(256), 1 => _random.Next(20), _ => target ^ (1 << _random.Next(8)) });
        }
        return changed;
    }
}
