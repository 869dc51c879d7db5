using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Tests.Topics;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>Topics as programs made for Kafka define them, created through one interface and described by another.</summary>
public sealed class TopicDefinitionTests(SharedServer server) : IClassFixture<SharedServer>
{
    [Theory]
    [MemberData(nameof(WellKnownDefinitions.All), MemberType = typeof(WellKnownDefinitions))]
    public async Task Definition_is_created_and_given_back_by_every_interface(string program, string settings)
    {
        Dictionary<string, string> wanted = WellKnownDefinitions.Parse(settings).ToDictionary(s => s.Name, s => s.Value);
        (string byHttp, string byStreamctl) = ($"http-{Guid.NewGuid():n}", $"streamctl-{Guid.NewGuid():n}");
        using HttpClient http = new() { BaseAddress = server.Server.Http };

        using HttpResponseMessage created = await http.PostAsJsonAsync("/v1/topics", new { name = byHttp, config = wanted }, Ct);
        CliRun run = await CliRun.RunAsync(
            server.Server.Grpc, ["topic", "create", byStreamctl, .. wanted.SelectMany(s => new[] { "--config", $"{s.Key}={s.Value}" })]);

        created.IsSuccessStatusCode.ShouldBeTrue(program);
        run.ExitCode.ShouldBe(ExitCode.Success, program + run.Error);
        foreach (string topic in new[] { byHttp, byStreamctl })
        {
            JsonElement fromHttp = await http.GetFromJsonAsync<JsonElement>($"/v1/topics/{topic}", Ct);
            JsonElement fromStreamctl = (await CliRun.RunAsync(server.Server.Grpc, "topic", "describe", topic, "-o", "json")).Json;
            Settings(fromHttp, "configOverrides").ShouldBe(wanted, ignoreOrder: true);
            Settings(fromStreamctl, "config").ShouldBe(wanted, ignoreOrder: true);
        }
    }

    [Fact]
    public async Task Record_without_a_key_is_refused_by_a_compacted_topic_with_the_reason()
    {
        string topic = $"compacted-{Guid.NewGuid():n}";
        await CliRun.RunAsync(server.Server.Grpc, "topic", "create", topic, "--config", "cleanup.policy=compact");
        using HttpClient http = new() { BaseAddress = server.Server.Http };

        CliRun byStreamctl = await CliRun.RunAsync(server.Server.Grpc, "produce", topic, "no key");
        using HttpResponseMessage byHttp = await http.PostAsJsonAsync(
            $"/v1/topics/{topic}/records", new { records = new[] { new { value = "no key" } } }, Ct);
        CliRun keyed = await CliRun.RunAsync(server.Server.Grpc, "produce", topic, "--key", "k", "value");

        byStreamctl.ExitCode.ShouldNotBe(ExitCode.Success);
        byStreamctl.Error.ShouldContain("cleanup.policy=compact");
        ((int)byHttp.StatusCode).ShouldBe(400);
        (await byHttp.Content.ReadAsStringAsync(Ct)).ShouldContain("cleanup.policy=compact");
        keyed.ExitCode.ShouldBe(ExitCode.Success, keyed.Error);
    }

    [Fact]
    public async Task Streamctl_marks_the_settings_without_effect()
    {
        await CliRun.RunAsync(server.Server.Grpc, "topic", "create", "marked", "--config", "segment.ms=100");

        string[] lines = (await CliRun.RunAsync(server.Server.Grpc, "topic", "describe", "marked", "--all")).Lines;

        Columns(lines, "segment.ms").ShouldBe(["segment.ms", "100", "here", "none"]);
        Columns(lines, "retention.ms").ShouldBe(["retention.ms", "604800000", "default", "yes"]);
    }

    private static Dictionary<string, string> Settings(JsonElement topic, string name) =>
        topic.GetProperty(name).EnumerateObject().ToDictionary(s => s.Name, s => s.Value.GetString()!);

    private static string[] Columns(string[] lines, string setting) =>
        lines.Single(l => l.StartsWith(setting + " ", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
