using System.Reflection;

namespace StreamHouse.Simulation.Mutations.Patching;

/// <summary>One change of the engine's source that runs only while its break is switched on.</summary>
/// <param name="Break">The break that it belongs to.</param>
/// <param name="File">The name of the source file, without its extension. It has a folder only if two files share the name.</param>
/// <param name="Code">
/// An expression or a statement that occurs once in the file. « and » mark it if the text includes its surroundings. «» marks a place between
/// statements.
/// </param>
/// <param name="Replacement">What runs instead.</param>
internal sealed record Patch(EngineBreak Break, string File, string Code, string Replacement)
{
    /// <summary>The patches in the order in which they are applied.</summary>
    public static IReadOnlyList<Patch> All { get; } =
    [
        .. from what in Enum.GetValues<EngineBreak>()
           from patch in typeof(EngineBreak).GetField(what.ToString())!.GetCustomAttributes<PatchAttribute>()
           select new Patch(what, patch.File, patch.Code, patch.Replacement),
    ];

    /// <summary>Returns the source with both the original code and the replacement, and a switch between them.</summary>
    /// <exception cref="InvalidOperationException">The code does not occur exactly once.</exception>
    public string ApplyTo(string source)
    {
        string[] parts = Code.Contains('«', StringComparison.Ordinal) ? Code.Split('«', '»') : ["", Code, ""];
        string[] around = source.Split(string.Concat(parts));
        if (around.Length != 2)
        {
            throw new InvalidOperationException(
                $"The code of the break {Break} must occur once in {File}.cs, but occurs {around.Length - 1} times. Adapt the patch: {Code}");
        }
        string isOn = $"Mutant.Break == {(int)Break}";
        string both = parts[1].Length == 0 || parts[1].EndsWith(';')
            ? $"if ({isOn}) {{ {Replacement} }} else {{ {parts[1]} }}"
            : $"({isOn} ? ({Replacement}) : ({parts[1]}))";
        return around[0] + parts[0] + both + parts[2] + around[1];
    }
}
