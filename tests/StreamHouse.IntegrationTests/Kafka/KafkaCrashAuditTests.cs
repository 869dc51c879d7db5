using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Support;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>
/// Killing the server while its object store fails loses, duplicates or moves no record acknowledged to a Kafka client. Runs one round for each
/// fault of the store, or 200 with <c>STREAMHOUSE_TEST_LONG=1</c>. <c>STREAMHOUSE_AUDIT_ROUNDS</c> sets another number, and
/// <c>STREAMHOUSE_AUDIT_SEED</c> repeats a run's random choices.
/// </summary>
public sealed class KafkaCrashAuditTests(S3Server s3, ITestOutputHelper output) : IClassFixture<S3Server>
{
    [Fact]
    [Long("It kills processes under load. CI has the simulation and a shorter crash audit.")]
    public async Task Killed_server_keeps_all_that_Kafka_clients_were_told()
    {
        await KafkaTools.RequireAsync();
        int rounds = AuditSeed.GivenRounds
            ?? (Tier.IsLong ? 200 : Enum.GetValues<StoreFault>().Length);
        output.WriteLine(await new KafkaCrashAudit(s3, AuditSeed.Next()).RunAsync(rounds));
    }
}
