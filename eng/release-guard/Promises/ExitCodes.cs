using System.Text.RegularExpressions;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>Lists the exit codes that the programs define. <see cref="Probes"/> provoke many of them.</summary>
public static partial class ExitCodes
{
    // Releases up to 0.4.0 have the server's codes in the program's own project.
    private static readonly (string Name, string Project)[] Projects =
        [("streamhouse", "StreamHouse.Server"), ("streamhouse", "StreamHouse.Services"), ("streamctl", "StreamHouse.Cli")];

    /// <param name="source">The root of a checkout.</param>
    public static IEnumerable<string> Read(string source) =>
        from program in Projects
        let folder = Path.Combine(source, "src", program.Project)
        where Directory.Exists(folder)
        from file in Directory.EnumerateFiles(folder, "ExitCode.cs", SearchOption.AllDirectories)
        from code in Constant().Matches(File.ReadAllText(file))
        select $"{program.Name} {code.Groups[1]}";

    [GeneratedRegex(@"const int (\w+ = \d+);")]
    private static partial Regex Constant();
}
