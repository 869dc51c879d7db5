using System.Text;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Fleet;

/// <summary>Each agent group has its own topics, but all share the rights, the quotas and the schemas.</summary>
public sealed class AgentGroupApplyTests
{
    private const string Password = "a-test-password";

    private const string Shared = """
        rights: [{user: shop, allow: write, topic: orders}]
        quotas: [{user: shop, producer_byte_rate: 1MB/s}]
        schemas: [{subject: orders-value, type: avro, schema: '"string"'}]
        """;

    [Fact]
    public async Task Prune_asks_before_it_deletes_what_another_group_shares()
    {
        string[] empty = ["rights: []", "quotas: []", "schemas: []"];
        using S3Mock s3 = new();
        TestSite fleet = TestSite.Quiet.With(
            "Mode=Distributed", $"Postgres:Url={await PostgresServer.CreateDatabaseAsync()}", $"S3:Bucket={s3.Options.Bucket}",
            $"S3:EndpointUrl={s3.Endpoint}", "S3:AllowHttp=true", "S3:AccessKeyId=key", "S3:SecretAccessKey=secret", "Security:CreateAdmin=true",
            $"Security:AdminPassword={Password}");
        await using EmbeddedServer production = await fleet.With("Cluster:AgentId=production-1").StartEmbeddedAsync();
        await ApplyAsync(production, Shared);
        (await ApplyAsync(production, string.Join('\n', empty), "--prune")).Lines.Length.ShouldBe(3);
        await ApplyAsync(production, Shared);
        await using EmbeddedServer staging = await fleet.With("Cluster:AgentId=staging-1", "Cluster:AgentGroup=staging").StartEmbeddedAsync();

        foreach (string file in empty)
        {
            (await ApplyAsync(staging, file, "--prune", "--yes")).Output.ShouldBeEmpty();
            ShouldAsk(await ApplyAsync(production, file, "--prune"), "the agent group 'staging'");
        }

        (await ApplyAsync(production, Shared)).Error.Trim().ShouldBe("Nothing to change.");
        (await ApplyAsync(production, string.Join('\n', empty), "--prune", "--yes")).Lines.Length.ShouldBe(3);

        static void ShouldAsk(CliRun run, string group)
        {
            run.Output.ShouldBeEmpty();
            run.Error.ShouldMatch($"(?s){group}.*--yes");
        }
    }

    private static Task<CliRun> ApplyAsync(EmbeddedServer server, string file, params string[] options)
    {
        Dictionary<string, string> variables =
            new() { ["STREAMHOUSE_ADDR"] = server.Endpoints.Grpc, ["STREAMHOUSE_USER"] = "admin", ["STREAMHOUSE_PASSWORD"] = Password };
        return CliRun.RunWithAsync(variables.GetValueOrDefault, Encoding.UTF8.GetBytes($"name: shop\n{file}"), ["apply", "-f", "-", .. options], Ct);
    }
}
