using System.Diagnostics;
using System.Globalization;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>A network namespace with one address and no way out, except relays to some loopback ports of the tests.</summary>
internal sealed class IsolatedNetwork(Process keeper) : IAsyncDisposable
{
    // The kernel counts the attempts that find no route. The prohibited default route keeps all addresses but the watched one out of that count.
    // The relays end with the standard input, so they do not outlive a killed test.
    private const string Script =
        """
        set -e
        PATH=$PATH:/sbin:/usr/sbin
        ip link set lo up
        ip address add "$1" dev lo
        ip route add prohibit default
        ip route add throw "$2"
        trap 'kill $(jobs -p)' EXIT
        for port in "${@:3}"; do
          socat "TCP4-LISTEN:$port,bind=127.0.0.1,fork,nodelay,backlog=64" \
            "EXEC:nsenter -t $PPID -n socat - TCP4\:127.0.0.1\:$port\,nodelay,nofork" >/dev/null 2>&1 &
          until ss -Hltn "sport = $port" | grep -q .; do kill -0 $!; sleep 0.02; done
        done
        echo ready
        cat
        """;

    /// <summary>The shell command that makes a <see cref="ServerProcess"/> run inside.</summary>
    public string Enter => $"exec nsenter -t {keeper.Id} -n \"$0\" \"$@\"";

    /// <summary>Creates a namespace. Skips the test if this machine does not allow that.</summary>
    /// <param name="address">Its own address.</param>
    /// <param name="watched">The address for <see cref="CountAttempts"/>.</param>
    /// <param name="ports">The ports that stay reachable.</param>
    public static async Task<IsolatedNetwork> CreateAsync(string address, string watched, int[] ports)
    {
        ToolRun trial = await Tool.RunAsync("unshare", ["--net", "nsenter", "-t", $"{Environment.ProcessId}", "-n", "true"], "");
        Assert.SkipUnless(trial.ExitCode == 0, $"The test needs network namespaces. Run it as root with CAP_SYS_ADMIN. {trial.Error}");
        string[] arguments = ["--net", "bash", "-c", Script, "network", address, watched, .. ports.Select(p => $"{p}")];
        Process process = Process.Start(new ProcessStartInfo("unshare", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        (await process.StandardOutput.ReadLineAsync()).ShouldBe("ready");
        return new IsolatedNetwork(process);
    }

    /// <summary>Runs a program inside.</summary>
    public Task<ToolRun> RunAsync(string[] command, string input = "") => Tool.RunAsync("nsenter", ["-t", $"{keeper.Id}", "-n", .. command], input);

    /// <summary>How often any process inside has tried to reach the watched address.</summary>
    public long CountAttempts()
    {
        string[][] table = [.. File.ReadLines($"/proc/{keeper.Id}/net/snmp").Take(2).Select(line => line.Split(' '))];
        return long.Parse(table[1][Array.IndexOf(table[0], "OutNoRoutes")], CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        keeper.StandardInput.Close();
        await keeper.WaitForExitAsync();
        keeper.Dispose();
    }
}
