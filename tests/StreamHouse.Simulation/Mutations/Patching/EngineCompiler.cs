using System.Diagnostics;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Simulation.Mutations.Patching;

/// <summary>Compiles the patched engine, and keeps the result in <c>artifacts/</c> until a source or a patch changes.</summary>
/// <remarks>It starts the SDK's compiler. That one is compiled ahead of time, unlike the compiler's package.</remarks>
internal static class EngineCompiler
{
    private const string Usings =
        "global using System; global using System.Collections.Generic; global using System.IO; global using System.Linq; "
        + "global using System.Net.Http; global using System.Threading; global using System.Threading.Tasks;";

    private static readonly Assembly[] Libraries = [typeof(IBroker).Assembly, typeof(RecordBatchView).Assembly, typeof(ILogger).Assembly];

    private static readonly string[] Projects = ["StreamHouse.Client.dll", "StreamHouse.PlainText.dll", "StreamHouse.Threads.dll"];

    private static readonly string[] StorePackages =
        ["AWSSDK.", "Azure.", "Microsoft.Data.", "Microsoft.Identity.", "Npgsql", "Polly.", "SQLitePCLRaw.", "System."];

    private static readonly string[] Generators =
        ["System.Text.RegularExpressions.Generator", "Microsoft.Interop.LibraryImportGenerator", "Microsoft.Interop.SourceGeneration"];

    /// <summary>Returns the images of the engine, of the stores, and of the nodes of a Raft cluster.</summary>
    /// <exception cref="InvalidOperationException">A patch does not match, or does not compile.</exception>
    public static byte[][] Compile(IEnumerable<Patch> patches)
    {
        SortedDictionary<string, string> sources = PatchedSources.Read(patches);
        string[] shared =
            [.. Libraries.Select(library => library.Location), .. Projects.Select(name => Path.Combine(AppContext.BaseDirectory, name))];
        string engine = Compile(PatchedSources.Projects[0], sources, ReadResource("Mutant.cs"), shared);
        string[] packages = [engine, .. shared, .. StorePackages.SelectMany(name => Directory.GetFiles(AppContext.BaseDirectory, $"{name}*dll").Order())];
        string stores = Compile(PatchedSources.Projects[1], sources, $"{Usings} {VisibleTo("Simulation")} {VisibleTo("Replication")}", packages);
        string nodes = Compile(
            PatchedSources.Projects[2], sources, $"{Usings} {VisibleTo("Simulation")}",
            [stores, .. packages, typeof(Raft.RaftNode).Assembly.Location, typeof(Raft.Hosting.RaftHost).Assembly.Location]);
        return [File.ReadAllBytes(engine), File.ReadAllBytes(stores), File.ReadAllBytes(nodes)];

        static string VisibleTo(string project) => $"[assembly: System.Runtime.CompilerServices.InternalsVisibleTo(\"StreamHouse.{project}\")]";
    }

    /// <summary>Returns the path of one project's assembly.</summary>
    private static string Compile(string project, SortedDictionary<string, string> all, string helpers, string[] libraries)
    {
        SortedDictionary<string, string> sources = new(
            all.Where(file => file.Key.StartsWith(project, StringComparison.Ordinal)).ToDictionary(), StringComparer.Ordinal)
        {
            ["Mutant.cs"] = helpers,
            ["Version.cs"] = $"[assembly: System.Reflection.AssemblyVersion(\"{typeof(LocalBroker).Assembly.GetName().Version}\")]",
        };
        string inputs = string.Concat(sources.Values) + string.Concat(libraries.Select(file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))));
        string folder = Directory.CreateDirectory(Path.Combine(PatchedSources.Root, "artifacts", "mutated-engine", project)).FullName;
        string kept = Path.Combine(folder, $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(inputs)))}.dll");
        if (File.Exists(kept))
        {
            return kept;
        }
        byte[] image = Run(project, sources, libraries);
        Array.ForEach(Directory.GetFiles(folder, "*.dll"), File.Delete);

        // Another process must not find half a file.
        string partial = $"{kept}.{Environment.ProcessId}";
        File.WriteAllBytes(partial, image);
        File.Move(partial, kept, overwrite: true);
        return kept;
    }

    private static byte[] Run(string project, SortedDictionary<string, string> sources, string[] libraries)
    {
        DirectoryInfo work = Directory.CreateTempSubdirectory("streamhouse-mutated-");
        try
        {
            foreach ((string path, string text) in sources)
            {
                FileInfo file = new(Path.Combine(work.FullName, path));
                file.Directory!.Create();
                File.WriteAllText(file.FullName, text);
            }
            string runtime = RuntimeEnvironment.GetRuntimeDirectory();
            IEnumerable<string> references = Directory.GetFiles(runtime, "System.*.dll")
                .Where(file => !file.Contains(".Native.", StringComparison.Ordinal)).Concat(libraries)
                .Concat([Path.Combine(runtime, "netstandard.dll"), Path.Combine(runtime, "Microsoft.Win32.Primitives.dll")]);
            File.WriteAllLines(Path.Combine(work.FullName, "arguments"),
            [
                "-nologo -target:library -optimize+ -parallel- -warn:0 -nullable:annotations -langversion:latest -skipanalyzers+ -unsafe+",
                $"-out:{project}.dll -recurse:*.cs -analyzer:\"{BuildPath("LoggerGenerator")}\" -analyzer:\"{BuildPath("JsonGenerator")}\"",
                .. Generators.Where(_ => project == PatchedSources.Projects[1])
                    .Select(name => $"-analyzer:\"{Path.Combine(Path.GetDirectoryName(BuildPath("JsonGenerator"))!, name)}.dll\""),
                .. references.Select(file => $"-reference:\"{file}\""),
            ]);
            ProcessStartInfo start = new(Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", "dotnet")))
            {
                // The compiler's server is still warm after a build, and then needs less than half the time.
                ArgumentList = { "exec", BuildPath("Compiler"), "-shared", "-noconfig", "@arguments" },
                WorkingDirectory = work.FullName,
                RedirectStandardOutput = true,

                // If no server runs, this call starts one. That one collects seldom and on one thread, and does not optimize its own code again.
                Environment =
                {
                    ["DOTNET_gcServer"] = "0", ["DOTNET_GCgen0size"] = "0x10000000", ["DOTNET_TieredPGO"] = "0",
                    ["DOTNET_TC_CallCountThreshold"] = "0xffff",
                },
            };
            using Process compiler = Process.Start(start)!;
            string errors = compiler.StandardOutput.ReadToEnd();
            compiler.WaitForExit();
            return compiler.ExitCode == 0 ? File.ReadAllBytes(Path.Combine(work.FullName, $"{project}.dll"))
                : throw new InvalidOperationException($"The patched engine does not compile. Adapt the patches:\n{errors}");
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }

    // The project file records these paths of the SDK.
    private static string BuildPath(string name) =>
        typeof(EngineCompiler).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == name).Value!;

    private static string ReadResource(string name)
    {
        using StreamReader reader = new(typeof(EngineCompiler).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
