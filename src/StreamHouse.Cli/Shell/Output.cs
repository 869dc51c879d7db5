using System.CommandLine;
using System.Text;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>The format of a command's result.</summary>
internal enum OutputFormat
{
    /// <summary>Text and tables for people.</summary>
    Plain,

    /// <summary>JSON for scripts.</summary>
    Json,

    /// <summary>Values only. Only <c>consume</c> has this format.</summary>
    Raw,
}

/// <summary>Writes results as tables or as JSON.</summary>
internal static class Output
{
    /// <summary>The option <c>--output plain|json</c>.</summary>
    public static Option<OutputFormat> Option() => Option(["plain", "json"], "Format of the result: plain for people, json for scripts");

    /// <summary>The option <c>--output</c> with the given choices.</summary>
    public static Option<OutputFormat> Option(string[] choices, string description) => new("--output", "-o")
    {
        Description = $"{description}; or {OutputTemplate.Prefix}TEXT, such as '{OutputTemplate.Prefix}{{{{ name }}}}', with the fields of json",
        HelpName = string.Join('|', choices),
        CustomParser = result =>
        {
            string text = result.Tokens[0].Value;
            if (text == "json")
            {
                JsonOutput.WarmUp();
            }
            if (text.StartsWith(OutputTemplate.Prefix, StringComparison.Ordinal))
            {
                // The command writes JSON, and Streamctl puts the template before the output.
                return OutputFormat.Json;
            }
            if (!choices.Contains(text, StringComparer.OrdinalIgnoreCase))
            {
                result.AddError($"--output must be {string.Join(" or ", choices)} or {OutputTemplate.Prefix}TEXT, not '{text}'.");
                return default;
            }
            return text.ToLowerInvariant() switch
            {
                "json" => OutputFormat.Json,
                "raw" => OutputFormat.Raw,
                _ => OutputFormat.Plain,
            };
        },
    };

    /// <summary>Writes a result as one JSON document.</summary>
    public static void Json(Terminal terminal, object? result) => Write(terminal, JsonOutput.Document(result));

    /// <summary>Writes one of a series of results as a line of JSON.</summary>
    public static void JsonLine(Terminal terminal, object result) => Write(terminal, JsonOutput.Line(result));

    /// <summary>Writes a table with aligned columns. Rows never wrap.</summary>
    /// <param name="terminal">Receives the text.</param>
    /// <param name="columns">The headings. A heading that starts with '>' aligns its column to the right.</param>
    /// <param name="rows">The cells.</param>
    public static void Table(Terminal terminal, string[] columns, IEnumerable<string[]> rows) =>
        Write(terminal, Encoding.UTF8.GetBytes(TableLayout.Format(columns, rows)));

    /// <summary>Writes text with its line ends and tabs. Pass names through <see cref="Line"/>, a table or <see cref="Fields"/>.</summary>
    public static void Text(Terminal terminal, string text) => Write(terminal, Encoding.UTF8.GetBytes(ForeignText.Printable(text, kept: "\n\t")));

    /// <summary>Writes exactly one line.</summary>
    public static void Line(Terminal terminal, string text) => Text(terminal, ForeignText.Printable(text) + "\n");

    /// <summary>Clears a terminal for the next table. Elsewhere, an empty line separates the tables.</summary>
    public static void BeginScreen(Terminal terminal, bool isFirst) =>
        terminal.Output.Write(terminal.IsOutputInteractive ? "\e[H\e[J"u8 : isFirst ? [] : "\n"u8);

    private static void Write(Terminal terminal, byte[] bytes)
    {
        terminal.Output.Write(bytes);
        terminal.Output.Flush();
    }
}
