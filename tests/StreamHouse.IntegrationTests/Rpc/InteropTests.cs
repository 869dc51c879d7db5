using StreamHouse.IntegrationTests.Guides;
using StreamHouse.IntegrationTests.Server;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Rpc;

/// <summary>gRPC clients in other languages understand this server: Debian's Python client and Node's.</summary>
public sealed class InteropTests
{
    private const string PythonGrpc = "/usr/lib/python3/dist-packages/grpc/__init__.py";
    private static readonly string Here = AppContext.BaseDirectory;
    private static readonly string Protos = Path.Combine(Here, "proto");

    [Fact]
    public async Task Pythons_client_uses_a_real_server()
    {
        RequiredTools.Require("/usr/bin/python3", "/usr/bin/protoc", PythonGrpc);
        using TempFolder generated = new();
        string[] files = [.. Directory.GetFiles(Protos, "*.proto", SearchOption.AllDirectories)];
        await Tool.OutputAsync("/usr/bin/protoc", [$"-I{Protos}", $"--python_out={generated.Path}", .. files], Here);
        string batch = Path.Combine(generated.Path, "batch");
        await File.WriteAllBytesAsync(batch, GrpcCalls.BatchOf("a", "b", "c"));
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        string output = await Tool.OutputAsync(
            "/usr/bin/python3", [Path.Combine(Here, "Rpc", "server.py"), $"{server.Grpc.Port}", generated.Path, batch], Here);
        Held(output).ShouldBe(26);
    }

    [Fact]
    public async Task Nodes_client_uses_a_real_server()
    {
        RequiredTools.Require("node", "npm");
        string modules = await PackageInstaller.InstallAsync(Path.Combine(GuidePages.Root, "tests/StreamHouse.IntegrationTests/Rpc/clients"));
        using TempFile batch = new();
        await File.WriteAllBytesAsync(batch.Path, GrpcCalls.BatchOf("a", "b", "c"));
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        string output = await Tool.OutputAsync(
            "node", [Path.Combine(Here, "Rpc", "server.cjs"), $"{server.Grpc.Port}", Protos, modules, batch.Path], Here);
        Held(output).ShouldBe(14);
    }

    private static int Held(string output) => output.Split('\n').Count(line => line.StartsWith("held:", StringComparison.Ordinal));
}
