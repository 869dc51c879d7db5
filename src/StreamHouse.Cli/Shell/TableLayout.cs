using System.Text;
using Spectre.Console;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Shell;

/// <summary>Aligns the columns of a table, and escapes its cells. Spectre's own table takes seconds for many rows.</summary>
internal static class TableLayout
{
    private const int Gap = 2;

    /// <summary>Returns the lines. See <see cref="Output.Table"/>.</summary>
    public static string Format(string[] columns, IEnumerable<string[]> rows)
    {
        string[] headings = Array.ConvertAll(columns, static column => column.StartsWith('>') ? column[1..] : column);
        string[][] lines = [.. rows.Prepend(headings).Select(static row => Array.ConvertAll(row, static cell => ForeignText.Printable(cell)))];
        int[] widths = new int[columns.Length];
        foreach (string[] cells in lines)
        {
            for (int i = 0; i < cells.Length; i++)
            {
                widths[i] = Math.Max(widths[i], WidthOf(cells[i]));
            }
        }
        StringBuilder text = new();
        foreach (string[] cells in lines)
        {
            AppendLine(text, cells, columns, widths);
        }
        return text.ToString();
    }

    // A line does not end in spaces, and an empty one is left out.
    private static void AppendLine(StringBuilder text, string[] cells, string[] columns, int[] widths)
    {
        int start = text.Length;
        for (int i = 0; i < cells.Length; i++)
        {
            int padding = widths[i] - WidthOf(cells[i]);
            int before = columns[i].StartsWith('>') ? padding : 0;
            text.Append(' ', before).Append(cells[i]).Append(' ', padding - before + Gap);
        }
        int end = text.Length;
        while (end > start && text[end - 1] == ' ')
        {
            end--;
        }
        text.Length = end;
        text.Append(end > start ? "\n" : "");
    }

    private static int WidthOf(string cell) => Ascii.IsValid(cell) ? cell.Length : cell.GetCellWidth();
}
