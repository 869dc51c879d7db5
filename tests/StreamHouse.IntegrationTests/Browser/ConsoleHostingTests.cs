using System.Diagnostics;
using System.Net;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>The life of a read-only console without logins, on a server whose gRPC port demands certificates.</summary>
public sealed class ConsoleHostingTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    /// <summary>What a browser logs while it cannot reach the server.</summary>
    internal static readonly string[] ConnectionErrors =
        ["WebSocket", "Connection disconnected", "/_console/probe", "Failed to start the", "not in the 'Connected' State", "Invocation canceled"];

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Console_starts_with_the_first_browser_limits_names_and_tabs_and_survives_a_broken_connection()
    {
        using TempFolder folder = new();
        using TestAuthority authority = new(folder.Path, "authority");
        (string certificate, string key) = authority.Issue("server");
        string[] settings =
        [
            "Console:ReadOnly=true", "Console:TabsMax=2", "Console:Hosts=streams.example", "Audit:Enabled=true",
            $"Grpc:TlsCertificatePath={certificate}", $"Grpc:TlsKeyPath={key}", $"Grpc:TlsAuthorityPath={authority.Path}",
        ];
        await using ServerProcess server = await TestSite.Busy.With(settings).StartProcessAsync();
        using HttpClient curl = new(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = server.Http };
        (await curl.GetStringAsync("/")).ShouldContain("/guides/use/console");
        (await curl.PostAsync("/v1/topics", new StringContent("""{"name":"first"}""", null, "application/json"))).EnsureSuccessStatusCode();
        (await HasLoadedBlazorAsync(server)).ShouldBeFalse();

        using HttpClient browser = ConsoleGateTests.Connect(server.Http);
        (await StatusOfAsync("rebound.example")).ShouldBe(HttpStatusCode.Forbidden);
        (await StatusOfAsync("streams.example:8080")).ShouldBe(HttpStatusCode.OK);
        (await HasLoadedBlazorAsync(server)).ShouldBeTrue();

        using TcpProxy link = new(server.Http.Port);
        ConsoleTab tab = await OpenAsync("/audit", user: null, new Uri($"http://{link.Address}"));
        tab.ExpectedErrors.AddRange(ConnectionErrors);
        await Expect(tab.Row("first")).ToContainTextAsync("Create topic");
        await Expect(tab.Page.Locator(".side")).ToContainTextAsync("Read-only");

        await tab.Page.EvaluateAsync("window.isSamePage = true");
        long broken = Stopwatch.GetTimestamp();
        link.Refuse();
        link.Reset();
        await Expect(tab.Page.Locator("#connection")).ToContainTextAsync("Reconnecting");
        link.Accept();
        await Expect(tab.Page.Locator("#connection")).ToBeHiddenAsync();
        bool wasShort = Stopwatch.GetElapsedTime(broken) < TimeSpan.FromSeconds(20);
        await tab.Field("Show").SelectOptionAsync("Logins");
        await Expect(tab.Main).ToContainTextAsync("No events match");
        (!wasShort || await tab.Page.EvaluateAsync<bool>("window.isSamePage === true")).ShouldBeTrue("After a short break, the page resumes.");

        ConsoleTab second = await OpenAsync("/audit/nothing", user: null, new Uri($"http://{link.Address}"));
        (await (await browser.GetAsync("/")).Content.ReadAsStringAsync()).ShouldContain("Too many tabs are open");
        await second.Page.CloseAsync();
        await Eventually.TrueAsync(async () => await StatusOfAsync("localhost") == HttpStatusCode.OK, "A closed tab makes room");

        (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);
        await Expect(tab.Page.Locator("#connection")).ToContainTextAsync("The server does not respond");
        server.Log.ShouldNotContain("ERROR");

        async Task<HttpStatusCode> StatusOfAsync(string host) =>
            (await browser.SendAsync(new HttpRequestMessage(HttpMethod.Get, "/") { Headers = { Host = host } })).StatusCode;
    }

    private static async Task<bool> HasLoadedBlazorAsync(ServerProcess server) =>
        (await File.ReadAllTextAsync($"/proc/{server.Id}/maps")).Contains("Microsoft.AspNetCore.Components.Server.dll", StringComparison.Ordinal);
}
