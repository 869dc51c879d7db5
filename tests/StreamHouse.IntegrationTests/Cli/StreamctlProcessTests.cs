using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary>Runs the real streamctl process: signals and pipes.</summary>
public sealed class StreamctlProcessTests
{
    [Fact]
    public async Task Following_process_ends_with_success_on_interrupt()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t");
        await CliRun.RunAsync(server.Grpc, "produce", "t", "hello");
        // Restore the default handling of SIGINT. A background job of a shell, as this test may be, ignores the signal, and its child processes
        // inherit that.
        using Process process = Start($"exec env --default-signal=INT '{CliRun.Executable}' --addr {server.Grpc.Authority} consume t --follow --output raw");

        (await process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Limit)).ShouldBe("hello");
        Kill(process.Id, 2).ShouldBe(0);
        await process.WaitForExitAsync().WaitAsync(Eventually.Limit);

        process.ExitCode.ShouldBe(ExitCode.Success);
        (await process.StandardError.ReadToEndAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Signal_that_arrives_twice_still_lets_a_member_leave_its_group()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t");
        await CliRun.RunAsync(server.Grpc, "produce", "t", "hello");
        using Process process = Start(
            $"exec env --default-signal=INT '{CliRun.Executable}' --addr {server.Grpc.Authority} consume t --group g --follow --output raw");
        (await process.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Limit)).ShouldBe("hello");

        Kill(process.Id, 2).ShouldBe(0);
        Kill(process.Id, 2).ShouldBe(0);
        await process.WaitForExitAsync().WaitAsync(Eventually.Limit);

        process.ExitCode.ShouldBe(ExitCode.Success);
        (await CliRun.RunAsync(server.Grpc, "group", "delete", "g")).ExitCode.ShouldBe(ExitCode.Success);
    }

    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Following_member_outlasts_a_commit_that_fails()
    {
        await using ServerProcess server = await TestSite.Quiet.StartProcessAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t");
        await CliRun.RunAsync(server.Grpc, "produce", "t", new string('x', 500_000));
        using Process process = Start($"exec '{CliRun.Executable}' --addr {server.Grpc.Authority} consume t --group g --follow --output raw");
        try
        {
            // The record does not fit into the pipe, so the commit starts only when the rest is read.
            await process.StandardOutput.ReadAsync(new char[1], 0, 1).WaitAsync(Eventually.Limit);
            await server.KillAsync();
            await process.StandardOutput.ReadLineAsync();

            string? line;
            do
            {
                line = await process.StandardError.ReadLineAsync().WaitAsync(Eventually.Limit);
            }
            while (line?.StartsWith("The commit failed", StringComparison.Ordinal) == false);

            line.ShouldNotBeNull();
            process.HasExited.ShouldBeFalse();
        }
        finally
        {
            process.Kill();
        }
    }

    [Theory]
    [InlineData(2, ExitCode.Interrupted)]
    [InlineData(15, ExitCode.Terminated)]
    public async Task Signal_decides_the_exit_code(int signal, int expected)
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t");
        using Process process = Start($"exec env --default-signal=INT '{CliRun.Executable}' --addr {server.Grpc.Authority} bench consume t");
        // The first line of progress shows that the command has installed its signal handler.
        await process.StandardError.ReadLineAsync().WaitAsync(Eventually.Limit);

        Kill(process.Id, signal).ShouldBe(0);
        await process.WaitForExitAsync().WaitAsync(Eventually.Limit);

        process.ExitCode.ShouldBe(expected);
    }

    [Fact]
    public async Task Reader_that_goes_early_ends_it_quietly()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t", "-p", "1");
        await CliRun.RunAsync(server.Grpc, "bench", "produce", "t", "--count", "50000");
        using Process process = Start($"set -o pipefail; '{CliRun.Executable}' --addr {server.Grpc.Authority} consume t | head -1");

        await process.WaitForExitAsync().WaitAsync(Eventually.Limit);

        process.ExitCode.ShouldBe(ExitCode.Success);
        (await process.StandardError.ReadToEndAsync()).ShouldBeEmpty();
        (await process.StandardOutput.ReadToEndAsync()).ShouldStartWith("0@0\t");
    }

    [Fact]
    public async Task Records_that_nobody_reads_are_not_finished_and_end_a_following_consumer()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t", "-p", "1");
        await CliRun.RunAsync(server.Grpc, "produce", "t", "job");
        await CliRun.RunAsync(server.Grpc, "queue", "create", "t", "q");
        string streamctl = $"'{CliRun.Executable}' --addr {server.Grpc.Authority}";
        using Process process = Start($"exec > >(true); wait $!; {streamctl} consume t --follow && {streamctl} queue receive t q");

        await process.WaitForExitAsync().WaitAsync(Eventually.Limit);

        (await process.StandardError.ReadToEndAsync()).ShouldContain("the records were released");
        (await CliRun.RunAsync(server.Grpc, "queue", "receive", "t", "q")).Output.ShouldEndWith("job\n");
    }

    // A proxy may be on another machine, and would get the login in clear text.
    [Fact]
    public async Task Import_from_a_registry_on_this_machine_uses_no_proxy()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using TcpListener proxy = new(IPAddress.Loopback, 0);
        proxy.Start();
        using Process process = Start(
            $"exec env -u no_proxy -u NO_PROXY http_proxy=http://{proxy.LocalEndpoint} "
            + $"'{CliRun.Executable}' --addr {server.Grpc.Authority} schema import --from {server.Http} --dry-run");

        await Eventually.TrueAsync(() => process.HasExited || proxy.Pending());

        process.Kill();
        proxy.Pending().ShouldBeFalse();
        process.ExitCode.ShouldBe(ExitCode.Success);
    }

    private static Process Start(string script) => Process.Start(new ProcessStartInfo("bash", ["-c", script])
    {
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    [DllImport("libc", EntryPoint = "kill", SetLastError = true)]
    private static extern int Kill(int pid, int signal);
}
