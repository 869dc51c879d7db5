using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Audits;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.IntegrationTests.Deploying;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>The real programs with their objects in a container of Azurite.</summary>
[Long("It starts many processes. CI tests the store itself.")]
public sealed class AzureServerTests(Azurite azurite, ITestOutputHelper output) : FolderTest
{
    [Fact]
    public async Task A_killed_server_keeps_everything_acknowledged()
    {
        AzureStoreOptions container = await azurite.CreateContainerAsync();
        Dictionary<string, string> environment = new(Azurite.VariablesOf(container))
        {
            ["STREAMHOUSE_LOCAL_UPLOADS__FLUSH_INTERVAL"] = "200ms",
            ["STREAMHOUSE_TAIL__RETAINED_BYTES_MAX"] = "0",
        };
        int rounds = Tier.IsLong ? 30 : 3;

        string summary = await new CrashAudit(AuditSeed.Next(), environment) { Bucket = container }.RunAsync(rounds);

        output.WriteLine(summary);
        summary.ShouldNotContain(" 0 objects");
    }

    [Fact]
    public async Task A_server_moves_into_a_fleet_on_Azure()
    {
        string data = Path.Combine(Folder, "data");
        await using (ServerProcess old = await TestSite.Busy.In(data).StartProcessAsync())
        {
            await Traffic.CreateAsync(old, "orders", RecordDurability.Object);
            await Traffic.ProduceAsync(old, "orders", "old", 3);
            await old.StopAsync();
        }
        AzureStoreOptions container = await azurite.CreateContainerAsync();
        Dictionary<string, string> stores = new(Azurite.VariablesOf(container)) { ["DATABASE_URL"] = await PostgresServer.CreateDatabaseAsync() };

        CliRun missing = await MigrateAsync(new(stores) { ["STREAMHOUSE_CONTAINER"] = "not-there" });
        missing.Error.ShouldContain("correct STREAMHOUSE_CONTAINER. Do not start a server");
        CliRun moved = await MigrateAsync(stores);
        moved.ExitCode.ShouldBe(0, moved.Error);

        await using ServerProcess fleet = await TestSite.Busy.In(Folder)
            .With($"EndpointsFile={Folder}/endpoints.json")
            .StartProcessAsync(new Dictionary<string, string>(stores) { ["STREAMHOUSE_MODE"] = "Distributed", ["AGENT_ID"] = "node-1" });
        await Traffic.ProduceAsync(fleet, "orders", "new", 2);
        (await Traffic.ReadAsync(fleet, "orders")).ShouldBe([.. Traffic.Values("old", 3), .. Traffic.Values("new", 2)]);
        (await Site.StreamctlAsync(fleet, "status")).ShouldContain($"stored in {container}");
        (await Site.StreamctlAsync(fleet, "cost --output json")).ShouldContain("\"puts\": 2");
        fleet.Log.ShouldNotContain(azurite.Key);

        Task<CliRun> MigrateAsync(Dictionary<string, string> variables) =>
            CliRun.RunWithAsync(variables.GetValueOrDefault, [], ["cluster", "migrate", data], Ct);
    }

    [Fact]
    public async Task A_managed_identity_gets_its_token_and_an_unknown_one_is_named()
    {
        const string Identity = "6f1c2b9e-0000-4000-8000-000000000001";
        ConcurrentQueue<string> asked = [];
        using MockServer tokens = new(context =>
        {
            asked.Enqueue($"{context.Request.Query["resource"]} {context.Request.Headers["X-IDENTITY-HEADER"]}");
            bool isKnown = context.Request.Query["client_id"] == Identity;
            context.Response.StatusCode = isKnown ? 200 : 400;
            return context.Response.WriteAsync(isKnown ? TokenResponse() : """{"statusCode":400,"message":"No such identity"}""");
        });
        using TestAuthority authority = new(Folder, "authority") { Address = IPAddress.Loopback };
        await using Azurite secured = new() { Tls = authority.Issue("azurite") };
        AzureStoreOptions container = await secured.NextContainerAsync();

        // App Service and Container Apps name their token service like this. Azure's library then leaves the metadata address alone.
        Dictionary<string, string> environment = new()
        {
            ["IDENTITY_ENDPOINT"] = tokens.Endpoint, ["IDENTITY_HEADER"] = "proof", ["AZURE_POD_IDENTITY_AUTHORITY_HOST"] = tokens.Endpoint,
            ["STREAMHOUSE_CONTAINER"] = container.Container, ["AZURE_STORAGE_SERVICE_ENDPOINT"] = container.EndpointUrl!,
            ["SSL_CERT_FILE"] = authority.Path, ["AZURE_CLIENT_ID"] = Identity,
        };
        await using (ServerProcess server = await TestSite.Busy.StartProcessAsync(environment, args: ["--create-bucket"]))
        {
            await Traffic.CreateAsync(server, "orders", RecordDurability.Object);
            await Traffic.ProduceAsync(server, "orders", "a", 2);
            server.Log.ShouldContain($"Created {container}");
        }
        asked.ShouldHaveSingleItem("The token is cached.").ShouldBe("https://storage.azure.com proof");

        environment["AZURE_CLIENT_ID"] = Guid.Empty.ToString();
        await using ServerProcess refused = TestSite.Busy.LaunchProcess(environment);
        (await refused.WaitForExitAsync()).ShouldBe(ExitCode.ObjectStoreUnusable, refused.Log);
        refused.Log.ShouldContain("No such identity", customMessage: refused.Log);
    }

    // Azurite checks the issuer, the audience and the times of a token, but not its signature.
    private static string TokenResponse()
    {
        long now = DateTimeOffset.UtcNow.ToUnixTimeSeconds();
        string claims = $$"""{"aud":"https://storage.azure.com","iss":"https://sts.windows.net/test/","iat":1,"nbf":1,"exp":{{now + 7200}}}""";
        string token = $"{Base64Url.EncodeToString("""{"alg":"RS256"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.c2ln";
        return $$"""{"access_token":"{{token}}","expires_on":"{{now + 7200}}","resource":"https://storage.azure.com","token_type":"Bearer"}""";
    }
}
