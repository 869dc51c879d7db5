using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using StreamHouse.Raft.Tests.Hosting;
using StreamHouse.Tests.Support;

namespace StreamHouse.Raft.Tests.Sample;

[Full]
public sealed partial class StoreProgramTests : FolderTest
{
    /// <summary>Runs the commands as they are, but on free ports. The build of the tests stands in for the README's.</summary>
    [Fact]
    public async Task Commands_of_the_readme_work()
    {
        RequiredTools.Require("curl");
        string built = Path.GetDirectoryName(StoreProcess.Program)!;
        string readme = await File.ReadAllTextAsync(Path.Combine(built, "../../../README.md"));
        IPEndPoint[] http = FreePorts.TakeConsecutive(3);
        string commands = string.Concat(ShellBlock().Matches(readme).Select(m => m.Groups[1].Value));
        string script = $$"""
            set -e
            trap 'kill -9 $(jobs -p) 2>/dev/null || true' EXIT
            dotnet() { [ "$1 $2 $3" = "build samples/ReplicatedStore --output" ] && mkdir -p "$(dirname "$4")" && ln -s "{{built}}" "$4"; }
            {{HttpPort().Replace(commands, port => $"{http[0].Port - 1 + (port.Value[^1] - '0')}")}}
            """;
        ProcessStartInfo start = new("bash", ["-c", script]) { WorkingDirectory = Folder };
        start.Environment["STORE_HTTP"] = string.Join<IPEndPoint>(',', http);
        start.Environment["STORE_RAFT"] = string.Join<IPEndPoint>(',', FreePorts.TakeConsecutive(3));
        using StoreProcess shell = new(start);

        (await shell.ExitCodeAsync()).ShouldBe(0, shell.Output);
        shell.Output.Split('\n').Where(line => line is "ok" or "hello" or "world").ShouldBe(["ok", "hello", "hello", "hello", "ok", "world"]);
    }

    [Fact]
    public async Task Failed_sync_ends_the_process_and_keeps_what_was_acknowledged()
    {
        RequiredTools.Require("strace");
        IPEndPoint address = FreePorts.Take();
        string[] arguments = StoreProcess.Arguments(1, Folder, [FreePorts.Take()], [address]);
        string[] failing = ["-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "trace=fdatasync", "-e", "inject=fdatasync:error=EIO:when=12"];
        using HttpClient http = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://{address}/keys/") };
        int acknowledged = 0;
        using (StoreProcess store = new(new("strace", [.. failing, StoreProcess.Program, .. arguments])))
        {
            await Eventually.TrueAsync(
                async () =>
                {
                    acknowledged += await SendAsync(http, HttpMethod.Put, $"k{acknowledged}") == HttpStatusCode.OK ? 1 : 0;
                    return store.HasExited;
                },
                "the process ends");
            (await store.ExitCodeAsync()).ShouldBe(1, store.Output);
            store.Output.ShouldContain("the last writes may not be on disk: Input/output error");
            acknowledged.ShouldBeInRange(1, 11);
        }

        using StoreProcess again = new(new(StoreProcess.Program, arguments));
        await ExpectAsync(HttpMethod.Get, $"k{acknowledged - 1}", HttpStatusCode.OK);
        await ExpectAsync(HttpMethod.Delete, "k0?if=other", HttpStatusCode.PreconditionFailed);
        await ExpectAsync(HttpMethod.Delete, "k0", HttpStatusCode.OK);
        await ExpectAsync(HttpMethod.Get, "k0", HttpStatusCode.NotFound);

        async Task ExpectAsync(HttpMethod method, string key, HttpStatusCode expected)
        {
            HttpStatusCode? status = null;
            await Eventually.TrueAsync(
                async () => (status = await SendAsync(http, method, key)) < HttpStatusCode.InternalServerError, "the store answers");
            status.ShouldBe(expected);
        }
    }

    private static async Task<HttpStatusCode?> SendAsync(HttpClient http, HttpMethod method, string key)
    {
        try
        {
            using HttpResponseMessage response = await http.SendAsync(new(method, key));
            return response.StatusCode;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();

    [GeneratedRegex(@"\b800[0-3]\b")]
    private static partial Regex HttpPort();
}
