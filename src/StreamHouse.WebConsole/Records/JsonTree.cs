using System.Runtime.InteropServices;
using System.Text.Json;
using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.Components.Rendering;

namespace StreamHouse.WebConsole.Records;

/// <summary>Draws JSON as a tree. The browser folds it by itself. The first two levels are open.</summary>
internal sealed class JsonTree(Highlight marks)
{
    private const int OpenLevels = 2;

    private int _nodesLeft = 3000;

    public static RenderFragment Of(ReadOnlyMemory<byte> json, Highlight marks) => builder =>
    {
        using var document = JsonDocument.Parse(json);
        new JsonTree(marks).Draw(builder, null, document.RootElement, 0);
    };

    private void Span(RenderTreeBuilder builder, string kind, string text)
    {
        builder.OpenRegion(0);
        builder.OpenElement(0, "span");
        builder.AddAttribute(1, "class", kind);
        builder.AddContent(2, kind == "muted" ? plain => plain.AddContent(0, text) : marks.In(text));
        builder.CloseElement();
        builder.CloseRegion();
    }

    // JsonProperty.Name throws on an escape that is half a character.
    private static string NameOf(JsonProperty member) => RecordText.Unescaped(JsonMarshal.GetRawUtf8PropertyName(member));

    private void Draw(RenderTreeBuilder builder, string? name, JsonElement value, int level)
    {
        _nodesLeft--;
        bool isObject = value.ValueKind == JsonValueKind.Object;
        int count = isObject ? value.GetPropertyCount() : value.ValueKind == JsonValueKind.Array ? value.GetArrayLength() : 0;
        builder.OpenRegion(1);
        if (count == 0)
        {
            builder.OpenElement(0, "div");
            Span(builder, "json-name", name is null ? "" : $"{name}: ");
            Span(builder, value.ValueKind == JsonValueKind.String ? "json-text" : "json-plain",
                RecordText.Unescaped(JsonMarshal.GetRawUtf8Value(value)));
        }
        else
        {
            builder.OpenElement(1, "details");
            builder.AddAttribute(2, "open", level < OpenLevels);
            builder.OpenElement(3, "summary");
            Span(builder, "json-name", name is null ? "" : $"{name}: ");
            Span(builder, "muted", isObject ? $"{{{count}}}" : $"[{count}]");
            builder.CloseElement();
            DrawChildren(builder, isObject ? value.EnumerateObject().Select(m => (NameOf(m), m.Value))
                : value.EnumerateArray().Select((item, i) => ($"{i}", item)), level + 1);
        }
        builder.CloseElement();
        builder.CloseRegion();
    }

    private void DrawChildren(RenderTreeBuilder builder, IEnumerable<(string Name, JsonElement Value)> children, int level)
    {
        foreach ((string name, JsonElement child) in children)
        {
            if (_nodesLeft <= 0)
            {
                Span(builder, "muted", "… Copy or download the record to see the rest.");
                return;
            }
            Draw(builder, name, child, level);
        }
    }
}
