using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.Json;
using System.Text.RegularExpressions;
using Fluid;
using Fluid.Values;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>The Liquid template of <c>--output template=TEXT</c>. Its variables are the fields of the command's JSON. Not thread-safe.</summary>
internal sealed partial class OutputTemplate
{
    public const string Prefix = "template=";

    // The variable of an item that has no fields.
    private const string LoneValue = "value";
    private const int NameCharsMax = 64;

    private readonly TemplateOptions _options = new TemplateOptionsBuilder().WithStrictFilters(true).Build();
    private readonly IFluidTemplate _template;
    private readonly TemplateOptions.UndefinedDelegate _undefined;
    private readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _words;
    private readonly bool _computesNames;
    private ReadOnlyMemory<byte> _item;

    /// <exception cref="CommandException">The text is not a template.</exception>
    public OutputTemplate(string text)
    {
        // A shell passes \t and \n as two characters.
        string unescaped = text.Replace(@"\t", "\t", StringComparison.Ordinal).Replace(@"\n", "\n", StringComparison.Ordinal);
        if (!new FluidParser().TryParse(unescaped, out _template, out string error))
        {
            throw new CommandException(ExitCode.Usage, $"The template is invalid: {error}", $"Write it like '{Prefix}{{{{ name }}}}'.");
        }
        _undefined = (name, _) => ResolveUndefined(name);

        // Fluid ignores the case of a variable's name.
        _words = Word().Matches(unescaped).Select(word => word.Value).ToHashSet(StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        _computesNames = _words.Contains("self") || unescaped.Contains('[', StringComparison.Ordinal);
    }

    /// <summary>Returns the template of a command line, or null.</summary>
    /// <exception cref="CommandException">The text is not a template.</exception>
    public static OutputTemplate? Of(ParseResult parse) =>
        parse.CommandResult.Children.OfType<OptionResult>().FirstOrDefault(result => result.Option is Option<OutputFormat>)?.Tokens is [{ } given]
        && given.Value.StartsWith(Prefix, StringComparison.Ordinal) ? new OutputTemplate(given.Value[Prefix.Length..]) : null;

    /// <summary>Writes a line for a document, or for each item if it is a list. Empty lines are left out, so that a condition can filter.</summary>
    /// <exception cref="CommandException">The template names a field or a filter that does not exist.</exception>
    public void Write(ReadOnlyMemory<byte> document, TextWriter output, bool isTerminal)
    {
        Utf8JsonReader reader = new(document.Span);
        if (reader.Read() && reader.TokenType != JsonTokenType.StartArray)
        {
            WriteItem(document, output, isTerminal);
            return;
        }
        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            int start = (int)reader.TokenStartIndex;
            reader.Skip();
            WriteItem(document[start..(int)reader.BytesConsumed], output, isTerminal);
        }
    }

    private void WriteItem(ReadOnlyMemory<byte> item, TextWriter output, bool isTerminal)
    {
        _item = item;
        if (Render() is { Length: > 0 } line)
        {
            output.Write(isTerminal ? ForeignText.Printable(line, kept: "\n\t") : line);
            output.Write(line.EndsWith('\n') ? "" : "\n");
        }
    }

    private string Render()
    {
        TemplateContext context = new(_options) { Undefined = _undefined };
        Utf8JsonReader reader = new(_item.Span);
        if (reader.Read() && reader.TokenType != JsonTokenType.StartObject)
        {
            SetValue(context, LoneValue, ref reader);
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (FindUsed(reader) is { } name && reader.Read())
            {
                SetValue(context, name, ref reader);
            }
            else
            {
                reader.Skip();
            }
        }
        try
        {
            return _template.Render(context);
        }
        catch (Exception e) when (e is FluidException or InvalidOperationException or ArgumentException or ArithmeticException)
        {
            throw new CommandException(ExitCode.Usage, $"The template failed: {e.Message}", $"The fields are {ListFields()}.");
        }
    }

    private void SetValue(TemplateContext context, string name, ref Utf8JsonReader reader) =>
        context.SetValue(name, FluidValue.Create(TemplateValues.Read(ref reader), _options));

    // Returns the name of the reader's field, or null if the template cannot use it. Converting the others would take most of the time.
    private string? FindUsed(in Utf8JsonReader reader)
    {
        Span<char> room = stackalloc char[NameCharsMax];
        if (_computesNames || reader.ValueSpan.Length > room.Length)
        {
            return reader.GetString();
        }
        return _words.TryGetValue(room[..reader.CopyString(room)], out string? name) ? name : null;
    }

    // Fluid's strict mode would also refuse a field that is null.
    private ValueTask<FluidValue> ResolveUndefined(string name) => TemplateValues.HasField(_item.Span, name.AsSpan(name.LastIndexOf('.') + 1))
        ? new(NilValue.Instance) : throw new InvalidOperationException($"There is no field '{name}'.");

    private string ListFields()
    {
        Utf8JsonReader reader = new(_item.Span);
        reader.Read();
        return TemplateValues.Read(ref reader) is Dictionary<string, object?> fields ? string.Join(", ", fields.Keys) : LoneValue;
    }

    [GeneratedRegex(@"\w+(-\w+)*")]
    private static partial Regex Word();
}
