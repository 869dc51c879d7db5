extern alias ProtoParser;

using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using LibraryFiles = ProtoParser::Google.Protobuf.Reflection.FileDescriptorSet;

namespace StreamHouse.Schemas.Protobuf;

/// <summary>The files that a schema can import without a reference. Most are resources of protobuf-net.Reflection.</summary>
internal static partial class WellKnownFiles
{
    private static readonly ConcurrentDictionary<string, LinkedFile> Linked = [];

    private static readonly Dictionary<string, string> Texts = new()
    {
        ["confluent/meta.proto"] = """
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """,
        ["confluent/type/decimal.proto"] = "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
        ["confluent/type/variant.proto"] = "package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }",
        ["google/type/decimal.proto"] = "package google.type; message Decimal { string value = 1; }",
        ["google/type/localized_text.proto"] = "package google.type; message LocalizedText { string text = 1; string language_code = 2; }",
        ["google/type/interval.proto"] = """
            package google.type;
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """,
        ["google/type/phone_number.proto"] = """
            package google.type;
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """,
    };

    /// <summary>descriptor.proto, which defines the options. It comes from its descriptor, because its text has options itself.</summary>
    public static LinkedFile Descriptor { get; } = new Linker(new FileDraft(DescriptorReflection.Descriptor.ToProto()), _ => null).File;

    public static LinkedFile? Find(string path) => path == DescriptorReflection.Descriptor.Name ? Descriptor
        : Linked.TryGetValue(path, out LinkedFile? file) ? file
        : TextOf(path) is { } text ? Linked.GetOrAdd(path, new Linker(TextParser.Parse(new ProtoTokens(text)), Find).File) : null;

    private static string? TextOf(string path)
    {
        if (Texts.TryGetValue(path, out string? text))
        {
            return "syntax = \"proto3\"; " + text;
        }
        Stream? resource = !GooglePath().IsMatch(path) ? null
            : typeof(LibraryFiles).Assembly.GetManifestResourceStream("ProtoBuf." + path.Replace('/', '.'));
        using StreamReader? reader = resource is null ? null : new StreamReader(resource);
        return reader?.ReadToEnd();
    }

    [GeneratedRegex(@"^google/(protobuf(/compiler)?|type)/[a-z_]{1,50}\.proto\z")]
    private static partial Regex GooglePath();
}
