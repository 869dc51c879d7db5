using Microsoft.CodeAnalysis;

namespace StreamHouse.ReleaseGuard.Promises;

/// <summary>The libraries of one version, for the compiler.</summary>
public static class Assemblies
{
    private static readonly string[] Ours =
    [
        "StreamHouse.Client", "StreamHouse.Hosting", "StreamHouse.Raft", "StreamHouse.Raft.Hosting", "StreamHouse.Records", "StreamHouse.Rpc",
        "StreamHouse.Testing", "StreamHouse.Client.Schemas", "StreamHouse.Aspire.Client", "StreamHouse.Aspire.Hosting",
        "StreamHouse.Client.EntityFrameworkCore",
    ];

    /// <summary>Whether an assembly is one of the packages for other programs.</summary>
    public static bool IsPackage(string name) => Ours.Contains(name);

    /// <summary>Returns .NET, the packages in a folder, and the libraries that they use.</summary>
    public static IReadOnlyList<MetadataReference> In(string folder)
    {
        IEnumerable<string> loadable = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        return
        [
            .. loadable.Where(path => !IsOurs(path)).Concat(Directory.EnumerateFiles(folder, "*.dll"))
                .Where(path => !IsOurs(path) || IsPackage(Path.GetFileNameWithoutExtension(path)))
                .DistinctBy(Path.GetFileName).Select(path => MetadataReference.CreateFromFile(path)),
        ];

        static bool IsOurs(string path) =>
            Path.GetFileName(path).StartsWith("stream", StringComparison.OrdinalIgnoreCase) || Path.GetFileName(path) == "release-guard.dll";
    }
}
