using System.Reflection;
using System.Runtime.Loader;
using System.Text;

namespace StreamHouse.ReleaseGuard.Running;

/// <summary>Runs a release's streamctl inside this process, as the tests run today's. Hundreds of process starts would take minutes.</summary>
/// <param name="path">The path of <c>streamctl.dll</c>.</param>
internal sealed class LoadedStreamctl(string path) : AssemblyLoadContext
{
    private readonly AssemblyDependencyResolver _files = new(path);

    public async Task<CommandResult> RunAsync(string[] args, string input, IReadOnlyDictionary<string, string> environment)
    {
        if (LoadFromAssemblyName(new("streamctl")).GetType("StreamHouse.Cli.Streamctl")?.GetMethod("RunAsync") is not { } run)
        {
            // Early releases have another entry point.
            return await Command.RunAsync(Path.ChangeExtension(path, null), args, input, environment);
        }
        object terminal = Activator.CreateInstance(run.GetParameters()[1].ParameterType)!;
        using MemoryStream typed = new(Encoding.UTF8.GetBytes(input));
        using MemoryStream output = new();
        await using StringWriter error = new();
        using CancellationTokenSource late = new(Command.Patience);
        Set("Input", typed);
        Set("Output", output);
        Set("Error", error);
        Set("Environment", new Func<string, string?>(environment.GetValueOrDefault));
        int exitCode = await (Task<int>)run.Invoke(null, [args, terminal, late.Token])!;
        return new CommandResult(exitCode, Encoding.UTF8.GetString(output.ToArray()), error.ToString());

        void Set(string property, object value) => terminal.GetType().GetProperty(property)!.SetValue(terminal, value);
    }

    protected override Assembly? Load(AssemblyName assemblyName) =>
        _files.ResolveAssemblyToPath(assemblyName) is { } file ? LoadFromAssemblyPath(file) : null;

    protected override nint LoadUnmanagedDll(string unmanagedDllName) =>
        _files.ResolveUnmanagedDllToPath(unmanagedDllName) is { } file ? LoadUnmanagedDllFromPath(file) : 0;
}
