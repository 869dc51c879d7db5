using Confluent.Kafka;
using Npgsql;
using StreamHouse.Contracts;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.Storage.Metadata.Postgres;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>A server opens its ports before it joins its fleet.</summary>
public sealed class JoiningServerTests(S3Server s3) : IClassFixture<S3Server>
{
    [Fact]
    public async Task Only_api_server_lists_no_agent_while_it_joins()
    {
        string database = await PostgresServer.CreateDatabaseAsync();
        TestSite site = TestSite.Quiet.With("Kafka:Leaders=Api");
        await using EmbeddedServer agent = await site.InFleet(s3, database, "agent").StartEmbeddedAsync();
        await using NpgsqlConnection blocker = new(DatabaseUrl.Parse(database).Settings.ConnectionString);
        await blocker.OpenAsync(Ct);
        int port = FreePorts.Next();
        Task released = Task.CompletedTask;
        AdminClientConfig config = new() { BootstrapServers = $"127.0.0.1:{port}", ReconnectBackoffMaxMs = 100 };
        using IAdminClient client = new AdminClientBuilder(config).SetLogHandler(static (_, _) => { }).Build();
        Task<Metadata> first = Task.Run(() => client.GetMetadata(Eventually.Limit), Ct);

        await using EmbeddedServer api = await site.InFleet(s3, database, "api").With("Role=Api", $"KafkaPort={port}")
            .StartEmbeddedAsync(host => host with { WrapBroker = DelayJoin });

        await released;
        (await first).Brokers.Select(broker => broker.Port).ShouldBe([port]);

        // The start calls this just before it opens the ports.
        IBroker DelayJoin(IBroker broker)
        {
            using NpgsqlCommand block = new("BEGIN; LOCK sessions IN SHARE MODE", blocker);
            block.ExecuteNonQuery();
            released = ReleaseAsync();
            return broker;
        }

        async Task ReleaseAsync()
        {
            await RealTime.PassAsync(1500, Ct);
            await using NpgsqlCommand release = new("COMMIT", blocker);
            await release.ExecuteNonQueryAsync(Ct);
        }
    }
}
