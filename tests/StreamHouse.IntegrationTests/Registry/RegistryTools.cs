using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>Installs the registry clients beside their drivers on first use, and again when their lists of packages change.</summary>
internal static class RegistryTools
{
    /// <summary>The folder with the drivers and their schemas, copied by the build.</summary>
    public static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Registry", "clients");

    public static string Read(string file) => File.ReadAllText(Path.Combine(Folder, file));

    public static Task InstallJavaScriptAsync() =>
        InstallAsync("package-lock.json", "node_modules", "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund");

    /// <summary>Returns the interpreter, or null on a machine without micromamba.</summary>
    public static async Task<string?> InstallPythonAsync()
    {
        if (!RequiredTools.IsInstalled("micromamba"))
        {
            return null;
        }

        string prefix = Path.Combine(Folder, "python");
        await InstallAsync(
            "environment.yml", "python", "micromamba", "create", "-qy", "-p", prefix, "--override-channels", "-c", "conda-forge", "-f",
                "environment.yml");
        return Path.Combine(prefix, "bin", "python");
    }

    public static async Task<byte[]> CompileProtosAsync()
    {
        await RunAsync("protoc", "--include_imports", "--descriptor_set_out=order.pb", "order.proto");
        return await File.ReadAllBytesAsync(Path.Combine(Folder, "order.pb"));
    }

    private static async Task InstallAsync(string list, string target, string program, params string[] arguments)
    {
        string stamp = Path.Combine(Folder, target, ".installed");
        if (!File.Exists(stamp) || await File.ReadAllTextAsync(stamp) != Read(list))
        {
            await RunAsync(program, arguments);
            await File.WriteAllTextAsync(stamp, Read(list));
        }
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        ToolRun run = await Tool.RunAsync(program, arguments, "", Folder, TimeSpan.FromMinutes(10));
        run.ExitCode.ShouldBe(0, $"{program}: {run.Output}\n{run.Error}");
    }
}
