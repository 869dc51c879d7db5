namespace StreamHouse.Simulation.Mutations.Patching;

/// <summary>Reads the sources of the engine, and applies patches to them in memory.</summary>
internal static class PatchedSources
{
    /// <summary>The projects with breaks. A later one refers to the earlier ones.</summary>
    public static IReadOnlyList<string> Projects { get; } = ["StreamHouse.Broker", "StreamHouse.Storage", "StreamHouse.Replication"];

    /// <summary>The root of the checkout that this program was built in.</summary>
    public static string Root { get; } = FindRoot(AppContext.BaseDirectory);

    /// <summary>Returns the text of each file by its path in <c>src</c>, in a fixed order.</summary>
    /// <exception cref="InvalidOperationException">A patch does not match.</exception>
    public static SortedDictionary<string, string> Read(IEnumerable<Patch> patches)
    {
        string root = Path.Combine(Root, "src");
        SortedDictionary<string, string> sources = new(StringComparer.Ordinal);
        foreach (string file in Projects.SelectMany(project => Directory.EnumerateFiles(Path.Combine(root, project), "*.cs", SearchOption.AllDirectories)))
        {
            string path = Path.GetRelativePath(root, file);
            if (path.Split(Path.DirectorySeparatorChar)[1] is not ("obj" or "bin"))
            {
                sources[path] = File.ReadAllText(file).ReplaceLineEndings("\n");
            }
        }
        foreach (Patch patch in patches)
        {
            string path = sources.Keys.Where(p => p.Replace('\\', '/').EndsWith($"/{patch.File}.cs", StringComparison.Ordinal)).ToList()
                is [string only] ? only
                : throw new InvalidOperationException($"The engine must have one file {patch.File}.cs for the break {patch.Break}. Adapt the patch.");
            sources[path] = patch.ApplyTo(sources[path]);
        }
        return sources;
    }

    private static string FindRoot(string folder) => File.Exists(Path.Combine(folder, "StreamHouse.slnx")) ? folder : FindRoot(
        Path.GetDirectoryName(folder) ?? throw new InvalidOperationException("Breaks need the engine's sources. Run this in its checkout."));
}
