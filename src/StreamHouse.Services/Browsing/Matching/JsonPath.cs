using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamHouse.Services.Browsing.Matching;

/// <summary>
/// The part of JSONPath (RFC 9535) that one pass over a document can evaluate: names, indexes, wildcards and descendants. A reader keeps a set of
/// states for each level. Bit n means that the first n steps have matched.
/// </summary>
internal sealed partial class JsonPath
{
    /// <summary>The states at the root of a document.</summary>
    public const uint Root = 1;

    private const int StepsMax = 30;

    private readonly Step[] _steps;

    private JsonPath(Step[] steps) => _steps = steps;

    /// <summary>Parses the path at the beginning of a text.</summary>
    /// <param name="text">The text.</param>
    /// <param name="rest">What follows the path.</param>
    /// <exception cref="FormatException">The text does not begin with a path.</exception>
    public static JsonPath Parse(string text, out string rest)
    {
        text = text.Trim();
        List<Step> steps = [];
        int at = 1;
        while (text.StartsWith('$') && StepPattern().Match(text, at) is { Success: true } step)
        {
            steps.Add(new Step(
                step.Groups["name"] is { Success: true } name ? Encoding.UTF8.GetBytes(name.Value) : null,
                step.Groups["index"] is { Success: true } index ? int.Parse(index.ValueSpan, CultureInfo.InvariantCulture) : null,
                IsDeep: step.Value.StartsWith("..", StringComparison.Ordinal)));
            at += step.Length;
        }
        if (!text.StartsWith('$') || steps.Count > StepsMax)
        {
            throw new FormatException($"A path begins with $ and has at most {StepsMax} steps, such as $.order.items[0].name or $..email.");
        }
        rest = text[at..].Trim();
        return new JsonPath([.. steps]);
    }

    /// <summary>Whether the path selects the value that has these states.</summary>
    public bool Selects(uint states) => states >> _steps.Length != 0;

    /// <summary>Returns the states of an object's member. The reader is at its name.</summary>
    public uint EnterMember(uint states, ref Utf8JsonReader reader)
    {
        uint next = 0;
        for (states &= (1u << _steps.Length) - 1; states != 0; states &= states - 1)
        {
            int at = BitOperations.TrailingZeroCount(states);
            Step step = _steps[at];
            next |= step.After(step.Index is null && (step.Name is null || reader.ValueTextEquals(step.Name))) << at;
        }
        return next;
    }

    /// <summary>Returns the states of an array's item.</summary>
    public uint EnterItem(uint states, int index)
    {
        uint next = 0;
        for (states &= (1u << _steps.Length) - 1; states != 0; states &= states - 1)
        {
            int at = BitOperations.TrailingZeroCount(states);
            Step step = _steps[at];
            next |= step.After(step.Name is null && (step.Index ?? index) == index) << at;
        }
        return next;
    }

    [GeneratedRegex("""\G(?:\.\.?(?:\*|(?<name>[\w@-]+))|(?:\.\.)?\[(?:\*|(?<index>[0-9]{1,9})|'(?<name>[^'\\]*)'|"(?<name>[^"\\]*)")\])""")]
    private static partial Regex StepPattern();

    /// <summary>A step without a name and an index is a wildcard.</summary>
    private sealed record Step(byte[]? Name, int? Index, bool IsDeep)
    {
        public uint After(bool isMatch) => (isMatch ? 2u : 0) | (IsDeep ? 1u : 0);
    }
}
