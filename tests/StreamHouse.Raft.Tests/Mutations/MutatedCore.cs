using System.Reflection;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Emit;
using StreamHouse.Raft.Tests.Simulation;
using StreamHouse.Raft.Tests.Transcripts;
using StreamHouse.Tests.Server;

namespace StreamHouse.Raft.Tests.Mutations;

/// <summary>A second copy of the core and of these tests, in which any one mutation can be switched on.</summary>
/// <remarks>The copy is compiled from the core's sources, once for all mutations. So the product has no switches for tests.</remarks>
public sealed class MutatedCore
{
    private const string Preamble =
        """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        public static class Mutant { [ThreadStatic] public static int Active; }
        """;

    private readonly FieldInfo _active;
    private readonly Func<int, string?> _runSeed;
    private readonly Func<string, string?> _playTranscript;

    public MutatedCore()
    {
        AssemblyLoadContext context = new(nameof(MutatedCore));
        using MemoryStream image = Compile();
        _active = context.LoadFromStream(image).GetType("Mutant")!.GetField("Active")!;
        Assembly tests = context.LoadFromAssemblyPath(typeof(MutatedCore).Assembly.Location);
        MethodInfo run = tests.GetType(typeof(Cluster).FullName!)!.GetMethod(nameof(Cluster.FindFailure))!;
        _runSeed = seed => (string?)run.Invoke(null, [seed, null]);
        _playTranscript = tests.GetType(typeof(Transcript).FullName!)!.GetMethod(nameof(Transcript.FindFailure))!
            .CreateDelegate<Func<string, string?>>();
    }

    internal string? RunSeed(Mutation? mutation, int seed)
    {
        Activate(mutation);
        return _runSeed(seed);
    }

    internal string? Play(Mutation? mutation, string transcript)
    {
        Activate(mutation);
        return _playTranscript(transcript);
    }

    private static int NumberOf(Mutation? mutation) => mutation is null ? 0 : 1 + Array.IndexOf(Mutation.All, mutation);

    private static MemoryStream Compile()
    {
        string folder = Repository.PathOf("src/StreamHouse.Raft");
        Dictionary<string, string> sources = Directory.EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Where(file => Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar)[0] is not ("obj" or "bin"))
            .ToDictionary(file => Path.GetFileNameWithoutExtension(file), File.ReadAllText);
        foreach (Mutation mutation in Mutation.All)
        {
            sources[mutation.File] = Mutate(sources[mutation.File], mutation.Code, mutation.Replacement, NumberOf(mutation));
        }
        AssemblyName name = typeof(RaftNode).Assembly.GetName();
        sources["Version"] = $"[assembly: System.Reflection.AssemblyVersion(\"{name.Version}\")]";
        sources["Preamble"] = Preamble;
        sources["Crc32C"] = $"#define SHARED_CHECKSUM\n{File.ReadAllText(Repository.PathOf("src/StreamHouse.Records/Crc32C.cs"))}";
        string runtime = Path.GetDirectoryName(typeof(object).Assembly.Location)!;
        string[] libraries = ["Private.CoreLib", "Runtime", "Collections", "Linq", "Memory"];
        var compilation = CSharpCompilation.Create(
            name.Name,
            sources.Select(source => CSharpSyntaxTree.ParseText(source.Value, path: source.Key)),
            libraries.Select(library => MetadataReference.CreateFromFile(Path.Combine(runtime, $"System.{library}.dll"))),
            new CSharpCompilationOptions(
                OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release, allowUnsafe: true, concurrentBuild: false));
        MemoryStream image = new();
        EmitResult result = compilation.Emit(image);
        result.Diagnostics.Where(d => d.Severity == DiagnosticSeverity.Error).ShouldBeEmpty();
        image.Position = 0;
        return image;
    }

    /// <summary>Makes the replacement run while <c>Mutant.Active</c> is the number. See <see cref="Mutation"/>.</summary>
    internal static string Mutate(string source, string code, string replacement, int number)
    {
        string[] parts = code.Contains('«') ? code.Split('«', '»') : ["", code, ""];
        string[] around = source.Split(string.Concat(parts));
        around.Length.ShouldBe(2, $"The code '{code}' must occur once in its file. Adapt the mutation.");
        string isActive = $"Mutant.Active == {number}";
        string both = parts[1].EndsWith(';')
            ? $"if ({isActive}) {{ {replacement} }} else {{ {parts[1]} }}"
            : $"({isActive} ? ({replacement}) : ({parts[1]}))";
        return around[0] + parts[0] + both + parts[2] + around[1];
    }

    private void Activate(Mutation? mutation) => _active.SetValue(null, NumberOf(mutation));
}
