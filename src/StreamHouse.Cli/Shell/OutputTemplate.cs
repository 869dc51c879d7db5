using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using Fluid;
using Fluid.Values;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>The Liquid template of <c>--output template=TEXT</c>. Its variables are the fields of the command's JSON.</summary>
internal sealed class OutputTemplate
{
    public const string Prefix = "template=";

    private readonly TemplateOptions _options = new TemplateOptionsBuilder().WithStrictFilters(true).Build();
    private readonly IFluidTemplate _template;

    /// <exception cref="CommandException">The text is not a template.</exception>
    private OutputTemplate(string text)
    {
        // A shell passes \t and \n as two characters.
        string unescaped = text.Replace(@"\t", "\t", StringComparison.Ordinal).Replace(@"\n", "\n", StringComparison.Ordinal);
        if (!new FluidParser().TryParse(unescaped, out _template, out string error))
        {
            throw new CommandException(ExitCode.Usage, $"The template is invalid: {error}", $"Write it like '{Prefix}{{{{ name }}}}'.");
        }
    }

    /// <summary>Returns the template of a command line, or null.</summary>
    /// <exception cref="CommandException">The text is not a template.</exception>
    public static OutputTemplate? Of(ParseResult parse) =>
        parse.CommandResult.Children.OfType<OptionResult>().FirstOrDefault(result => result.Option is Option<OutputFormat>)?.Tokens is [{ } given]
        && given.Value.StartsWith(Prefix, StringComparison.Ordinal) ? new OutputTemplate(given.Value[Prefix.Length..]) : null;

    /// <summary>Writes a line for a document, or for each item if it is a list. Empty lines are left out, so that a condition can filter.</summary>
    /// <exception cref="CommandException">The template names a field or a filter that does not exist.</exception>
    public void Write(JsonElement document, TextWriter output, bool isTerminal)
    {
        foreach (JsonElement item in document.ValueKind == JsonValueKind.Array ? document.EnumerateArray() : Enumerable.Repeat(document, 1))
        {
            if (Render(item) is { Length: > 0 } line)
            {
                output.Write(isTerminal ? ForeignText.Printable(line, kept: "\n\t") : line);
                output.Write(line.EndsWith('\n') ? "" : "\n");
            }
        }
    }

    private static object? ValueOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Object => FieldsOf(json),
        JsonValueKind.Array => json.EnumerateArray().Select(ValueOf).ToArray(),
        JsonValueKind.Number => json.TryGetDecimal(out decimal number) ? number : json.GetRawText(),
        JsonValueKind.String => json.GetString(),
        JsonValueKind.True or JsonValueKind.False => json.GetBoolean(),
        _ => null,
    };

    private static Dictionary<string, object?> FieldsOf(JsonElement json) =>
        json.EnumerateObject().DistinctBy(field => field.Name).ToDictionary(field => field.Name, field => ValueOf(field.Value));

    private static bool HasField(JsonElement json, string name) => json.ValueKind switch
    {
        JsonValueKind.Object => json.EnumerateObject().Any(field => field.NameEquals(name) || HasField(field.Value, name)),
        JsonValueKind.Array => json.EnumerateArray().Any(item => HasField(item, name)),
        _ => false,
    };

    private string Render(JsonElement item)
    {
        Dictionary<string, object?> fields = item.ValueKind == JsonValueKind.Object ? FieldsOf(item) : new() { ["value"] = ValueOf(item) };
        TemplateContext context = new(_options)
        {
            // Fluid's strict mode would also refuse a field that is null.
            Undefined = (name, _) => HasField(item, name.Split('.')[^1])
                ? ValueTask.FromResult<FluidValue>(NilValue.Instance) : throw new InvalidOperationException($"There is no field '{name}'."),
        };
        foreach ((string name, object? value) in fields)
        {
            context.SetValue(name, FluidValue.Create(value, _options));
        }
        try
        {
            return _template.Render(context);
        }
        catch (Exception e) when (e is FluidException or InvalidOperationException or ArgumentException or ArithmeticException)
        {
            throw new CommandException(ExitCode.Usage, $"The template failed: {e.Message}", $"The fields are {string.Join(", ", fields.Keys)}.");
        }
    }
}
