using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>What the operator has done in one run.</summary>
internal sealed class Story(SimKernel kernel)
{
    public List<string> Lines { get; } = [];

    /// <summary>The features that took effect. A step that the product has refused does not count.</summary>
    public HashSet<Feature> Acted { get; } = [];

    public void Note(string what)
    {
        kernel.Trace.Add("operator", $"{what}");
        Lines.Add($"{kernel.Now} {what}");
    }

    public void Note(Feature feature, string what)
    {
        Acted.Add(feature);
        Note(what);
    }
}
