using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using StreamHouse.PlainText;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace StreamHouse.ApplyFiles;

/// <summary>Writes JSON as YAML. It quotes each text that another program could take for a number or a flag.</summary>
internal static partial class YamlOutput
{
    public static string Write(JsonNode document)
    {
        using StringWriter text = new();
        Emitter yaml = new(text, EmitterSettings.Default.WithIndentedSequences().WithNewLine("\n"));
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        Write(yaml, document);
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());
        return ForeignText.PrintableCode(text.ToString(), kept: "\n");
    }

    private static void Write(Emitter yaml, JsonNode node)
    {
        switch (node)
        {
            case JsonObject map:
                yaml.Emit(new MappingStart());
                foreach ((string key, JsonNode? value) in map)
                {
                    yaml.Emit(new Scalar(key));
                    Write(yaml, value!);
                }
                yaml.Emit(new MappingEnd());
                break;
            case JsonArray list:
                SequenceStyle layout = list.All(item => item is JsonValue) ? SequenceStyle.Flow : SequenceStyle.Block;
                yaml.Emit(new SequenceStart(default, default, isImplicit: true, layout));
                foreach (JsonNode? item in list)
                {
                    Write(yaml, item!);
                }
                yaml.Emit(new SequenceEnd());
                break;
            default:
                ScalarStyle style = node.GetValueKind() == JsonValueKind.String ? StyleOf(node.ToString()) : ScalarStyle.Plain;
                yaml.Emit(new Scalar(default, default, node.ToString(), style, isPlainImplicit: true, isQuotedImplicit: true));
                break;
        }
    }

    private static ScalarStyle StyleOf(string text) => text switch
    {
        _ when Word().IsMatch(text) => ScalarStyle.Plain,
        _ when text.AsSpan().ContainsAny('\n', '"') && ForeignText.Printable(text, kept: "\n") == text => ScalarStyle.Literal,
        _ => ScalarStyle.DoubleQuoted,
    };

    [GeneratedRegex(@"\A(?!(?i:y|n|yes|no|on|off|true|false|null)\z)(?:[0-9]+ )?[A-Za-z][A-Za-z0-9_./-]*\z")]
    private static partial Regex Word();
}
