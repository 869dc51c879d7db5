using System.Globalization;
using System.Text.Json;
using StreamHouse.Cli.Shell;

namespace StreamHouse.Cli.Security;

/// <summary>Writes a list as a table, or as a JSON array.</summary>
internal static class Listing
{
    /// <param name="terminal">The terminal.</param>
    /// <param name="format">The format.</param>
    /// <param name="rows">The rows.</param>
    /// <param name="empty">The message for people if there are no rows.</param>
    /// <param name="columns">The JSON names, with values that are texts, numbers, booleans or null.</param>
    public static void Write<T>(
        Terminal terminal, OutputFormat format, IReadOnlyCollection<T> rows, string empty, params (string Name, Func<T, object?> Read)[] columns)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, rows.Select(row => columns.ToDictionary(column => column.Name, column => column.Read(row))));
        }
        else if (rows.Count == 0)
        {
            terminal.Error.WriteLine(empty);
        }
        else
        {
            Output.Table(
                terminal, Array.ConvertAll(columns, c => JsonNamingPolicy.SnakeCaseUpper.ConvertName(c.Name).Replace('_', ' ')),
                rows.Select(row => Array.ConvertAll(columns, c => TextOf(c.Read(row)))));
        }
    }

    private static string TextOf(object? value) => value switch
    {
        null => "-",
        bool isSet => isSet ? "yes" : "no",
        double number => number.ToString("0.###", CultureInfo.InvariantCulture),

        _ => $"{value}",
    };
}
