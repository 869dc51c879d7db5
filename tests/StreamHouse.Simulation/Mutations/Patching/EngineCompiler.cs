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
    private static readonly Assembly[] Libraries = [typeof(IBroker).Assembly, typeof(RecordBatchView).Assembly, typeof(ILogger).Assembly];

    /// <summary>Returns the image of the assembly.</summary>
    /// <exception cref="InvalidOperationException">A patch does not match, or does not compile.</exception>
    public static byte[] Compile(IEnumerable<Patch> patches)
    {
        SortedDictionary<string, string> sources = PatchedSources.Read(patches);
        sources["Mutant.cs"] = ReadResource("Mutant.cs");
        sources["Version.cs"] = $"[assembly: System.Reflection.AssemblyVersion(\"{typeof(LocalBroker).Assembly.GetName().Version}\")]";
        string inputs = string.Concat(sources.Values) + string.Concat(Libraries.Select(library => library.ManifestModule.ModuleVersionId));
        string folder = Directory.CreateDirectory(Path.Combine(PatchedSources.Root, "artifacts", "mutated-engine")).FullName;
        string kept = Path.Combine(folder, $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(inputs)))}.dll");
        if (File.Exists(kept))
        {
            return File.ReadAllBytes(kept);
        }
        byte[] image = Run(sources);
        Array.ForEach(Directory.GetFiles(folder, "*.dll"), File.Delete);

        // Another process must not find half a file.
        string partial = $"{kept}.{Environment.ProcessId}";
        File.WriteAllBytes(partial, image);
        File.Move(partial, kept, overwrite: true);
        return image;
    }

    private static byte[] Run(SortedDictionary<string, string> sources)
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
                .Where(file => !file.Contains(".Native.", StringComparison.Ordinal)).Concat(Libraries.Select(library => library.Location));
            File.WriteAllLines(Path.Combine(work.FullName, "arguments"),
            [
                "-nologo -target:library -optimize+ -parallel- -warn:0 -nullable:annotations -langversion:latest -skipanalyzers+",
                $"-out:StreamHouse.Broker.dll -recurse:*.cs -analyzer:\"{BuildPath("LoggerGenerator")}\"",
                .. references.Select(file => $"-reference:\"{file}\""),
            ]);
            ProcessStartInfo start = new(Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", "dotnet")))
            {
                ArgumentList = { "exec", BuildPath("Compiler"), "-noconfig", "@arguments" },
                WorkingDirectory = work.FullName,
                RedirectStandardOutput = true,

                // One short run: collect seldom and on one thread, and do not optimize the compiler's own code again.
                Environment =
                {
                    ["DOTNET_gcServer"] = "0", ["DOTNET_GCgen0size"] = "0x10000000", ["DOTNET_TieredPGO"] = "0",
                    ["DOTNET_TC_CallCountThreshold"] = "0xffff",
                },
            };
            using Process compiler = Process.Start(start)!;
            string errors = compiler.StandardOutput.ReadToEnd();
            compiler.WaitForExit();
            return compiler.ExitCode == 0 ? File.ReadAllBytes(Path.Combine(work.FullName, "StreamHouse.Broker.dll"))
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
