using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>Provides the registry clients for their drivers.</summary>
internal static class RegistryTools
{
    /// <summary>The folder with the drivers and their schemas, copied by the build.</summary>
    public static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Registry", "clients");

    public static string Read(string file) => File.ReadAllText(Path.Combine(Folder, file));

    public static Task InstallJavaScriptAsync() => PackageInstaller.InstallNpmAsync(Folder);

    /// <summary>Returns the interpreter, or null on a machine without micromamba.</summary>
    public static async Task<string?> InstallPythonAsync()
    {
        if (!RequiredTools.IsInstalled("micromamba"))
        {
            return null;
        }

        string prefix = await PackageInstaller.InstallAsync(Folder, "environment.yml");
        return Path.Combine(prefix, "bin", "python");
    }

    public static async Task<byte[]> CompileProtosAsync()
    {
        await Tool.OutputAsync("protoc", ["--include_imports", "--descriptor_set_out=order.pb", "order.proto"], Folder);
        return await File.ReadAllBytesAsync(Path.Combine(Folder, "order.pb"));
    }
}
