namespace StreamHouse.Simulation.Mutations.Patching;

/// <summary>Gives an <see cref="EngineBreak"/> a <see cref="Patch"/>.</summary>
[AttributeUsage(AttributeTargets.Field, AllowMultiple = true)]
internal sealed class PatchAttribute(string file, string code, string replacement) : Attribute
{
    public string File => file;

    public string Code => code;

    public string Replacement => replacement;
}
