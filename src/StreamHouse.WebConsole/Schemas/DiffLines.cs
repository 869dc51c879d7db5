using StreamHouse.Client;
using StreamHouse.WebConsole.Parts;

namespace StreamHouse.WebConsole.Schemas;

/// <summary>Shortens the lines of a comparison, so that a page stays small.</summary>
internal static class DiffLines
{
    /// <summary>The sign of a line that stands for omitted ones.</summary>
    public const char Gap = '…';

    private const int Context = 8, GapMin = 4, LinesMax = 3000;

    /// <summary>Replaces unchanged lines that are far from a change, and all lines beyond a limit, with their number.</summary>
    public static List<SchemaLineInfo> Fold(IReadOnlyList<SchemaLineInfo> lines)
    {
        List<SchemaLineInfo> shown = [];
        int at = 0;
        while (at < lines.Count && shown.Count < LinesMax)
        {
            int end = at;
            while (end < lines.Count && lines[end].Sign == ' ')
            {
                end++;
            }
            (int gapStart, int gapEnd) = (at == 0 ? 0 : at + Context, end == lines.Count ? end : end - Context);
            if (gapEnd - gapStart >= GapMin)
            {
                Copy(gapStart);
                shown.Add(new SchemaLineInfo(Gap, Formats.Count(gapEnd - gapStart, "unchanged line")));
                at = gapEnd;
            }
            Copy(Math.Min(end + 1, lines.Count));
        }
        if (at < lines.Count)
        {
            shown.Add(new SchemaLineInfo(Gap, $"{Formats.Count(lines.Count - at, "more line")}. 'streamctl schema diff' prints all changes."));
        }
        return shown;

        void Copy(int end)
        {
            for (; at < end; at++)
            {
                shown.Add(lines[at]);
            }
        }
    }
}
