using System.Diagnostics;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Killing the server loses, duplicates or moves no acknowledged record. Runs 3 rounds, or 200 with <c>STREAMHOUSE_TEST_LONG=1</c>.
/// <c>STREAMHOUSE_AUDIT_ROUNDS</c> sets another number, and <c>STREAMHOUSE_AUDIT_SEED</c> repeats a run's random choices.
/// </summary>
public sealed class CrashAuditTests(ITestOutputHelper output)
{
    [Fact]
    [Long("It starts many processes, and a shorter crash audit runs in CI.")]
    public Task Killed_server_keeps_everything_acknowledged() => AuditAsync([]);

    [Fact]
    [Quick]
    public async Task Killed_after_a_count_of_acknowledgements_it_keeps_them_all()
    {
        Dictionary<string, string> environment = new() { ["STREAMHOUSE_OBJECT_UPLOADS__FLUSH_INTERVAL"] = "5ms" };
        output.WriteLine(await new CrashAudit(AuditSeed.Next(), environment) { AcknowledgementsPerRound = 300 }.RunAsync(rounds: 1));
    }

    [Fact]
    public Task Killed_among_uploads_commits_trims_and_recycling_it_keeps_everything_acknowledged() => AuditAsync(new Dictionary<string, string>
    {
        ["STREAMHOUSE_NODE_LOG__FILE_BYTES"] = "1060864",
        ["STREAMHOUSE_NODE_LOG__FILES_MAX"] = "8",
        ["STREAMHOUSE_NODE_LOG__FRAME_BYTES_MAX"] = "65536",
        ["STREAMHOUSE_LOCAL_UPLOADS__FLUSH_BYTES"] = "65536",
        ["STREAMHOUSE_LOCAL_UPLOADS__FLUSH_INTERVAL"] = "30ms",
        ["STREAMHOUSE_OBJECT_UPLOADS__FLUSH_BYTES"] = "16384",
        ["STREAMHOUSE_OBJECT_UPLOADS__FLUSH_INTERVAL"] = "5ms",
        ["STREAMHOUSE_TAIL__RETAINED_BYTES_MAX"] = "0",
        ["STREAMHOUSE_MANIFEST__ROWS_PER_PAGE"] = "3",
        ["STREAMHOUSE_SEGMENT_CACHE__BYTES_MAX"] = "1048576",
        ["STREAMHOUSE_SEGMENT_CACHE__BLOCK_BYTES"] = "65536",
    });

    [Fact]
    [Long("It starts many processes, and a shorter crash audit runs in CI.")]
    public async Task Server_asked_to_stop_under_load_drains_within_ten_seconds_and_loses_nothing() => output.WriteLine(
        await new CrashAudit(AuditSeed.Next(), new Dictionary<string, string>(), async server =>
        {
            long began = Stopwatch.GetTimestamp();
            (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);
            Stopwatch.GetElapsedTime(began).ShouldBeLessInLongRun(TimeSpan.FromSeconds(10));
        }).RunAsync(rounds: 4));

    [Fact]
    [Long("It starts many processes, and a shorter crash audit runs in CI.")]
    public async Task Server_paused_under_load_goes_on_where_it_was() => output.WriteLine(
        await new CrashAudit(AuditSeed.Next(), new Dictionary<string, string>(), async server =>
        {
            server.Signal(19);
            await RealTime.PassAsync(1500);
            server.Signal(18);
            await RealTime.PassAsync(500);
        }).RunAsync(rounds: 3));

    private async Task AuditAsync(Dictionary<string, string> environment)
    {
        int rounds = AuditSeed.GivenRounds ?? (Tier.IsLong ? 200 : 3);
        int seed = AuditSeed.Next();
        output.WriteLine(await new CrashAudit(seed, environment).RunAsync(rounds));
    }
}
