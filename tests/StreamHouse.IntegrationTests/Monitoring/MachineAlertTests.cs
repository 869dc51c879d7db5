using StreamHouse.IntegrationTests.Fleet.Chaos;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Monitoring;

/// <summary>A real Prometheus scrapes a server on a faulty machine.</summary>
[Long("It waits for Prometheus's real intervals.")]
public sealed class MachineAlertTests
{
    [Fact]
    public async Task A_wrong_clock_and_a_hanging_disk_fire()
    {
        RequiredTools.Require("strace", ChaosFleet.FakeTime);
        await using ServerProcess server = await TestSite.Quiet.StartProcessAsync(new Dictionary<string, string>
        {
            ["LD_PRELOAD"] = ChaosFleet.FakeTime, ["FAKETIME"] = "+30d", ["FAKETIME_DONT_FAKE_MONOTONIC"] = "1", ["FAKETIME_FORCE_MONOTONIC_FIX"] = "0",
        });
        await using PrometheusServer prometheus = new([server.Http]);
        using HttpCalls http = new(server.Http);
        await http.CreateTopicAsync("orders");

        await prometheus.UntilFiresAsync("ClockWrong", server.Http);

        // strace delays the writes and syncs of files, and ends with the server.
        const string calls = "pwrite64,pwritev,pwritev2,fdatasync";
        Task tracing = Tool.RunAsync("strace", ["-f", "-o", "/dev/null", $"-etrace={calls}", $"-einject={calls}:delay_enter=9s", $"-p{server.Id}"], "");
        await prometheus.UntilFiresAsync("DiskHangs", server.Http, () => http.ProduceAsync("orders", """{"records":[{"value":"a"}]}"""));
        await server.KillAsync();
        await tracing;
    }
}
