using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>Tools that the tests with other Kafka clients need.</summary>
internal static class KafkaTools
{
    private static readonly Lazy<Task> Installed = new(() => PackageInstaller.InstallNpmAsync(ClientProcess.Folder));

    /// <summary>Checks that all tools are installed. Installs the JavaScript clients beside the drivers on first use.</summary>
    public static async Task RequireAsync()
    {
        RequiredTools.Require(
            "kcat", "tshark", "node", "npm", "/usr/bin/python3", PythonPackage("confluent_kafka"), PythonPackage("kafka"), PythonPackage("lz4"),
            PythonPackage("snappy"), PythonPackage("zstandard"));
        await Installed.Value;
    }

    private static string PythonPackage(string name) => $"/usr/lib/python3/dist-packages/{name}/__init__.py";
}
