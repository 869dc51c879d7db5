namespace StreamHouse.WebConsole.Parts;

/// <summary>What a colour says. The text beside it must say the same, because not everybody sees colours.</summary>
public enum Tone
{
    /// <summary>Nothing special.</summary>
    Neutral,

    /// <summary>Chosen, or in progress.</summary>
    Accent,

    /// <summary>Healthy.</summary>
    Good,

    /// <summary>Needs a look.</summary>
    Warning,

    /// <summary>Failed.</summary>
    Bad,
}

/// <summary>Connects tones to the style sheet.</summary>
internal static class Tones
{
    /// <summary>Returns the class that sets the variable <c>--tone</c>.</summary>
    public static string ToClass(this Tone tone) => $"tone-{tone.ToString().ToLowerInvariant()}";
}
