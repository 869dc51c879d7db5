using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Http;

public sealed class HomeEndpointTests : HttpApiTest
{
    private const string Browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8";

    [Fact]
    public async Task Browsers_get_a_page_without_scripts_whose_links_work()
    {
        Answer page = await GetAsync("/", Browser);

        page.Type.ShouldBe("text/html");
        page.Text.ShouldContain("This server is ready.");
        page.Text.ShouldNotContain("<script");
        page.Headers["Content-Security-Policy"].ShouldContain("default-src 'none'");
        string[] links = [.. page.Text.Split("href=\"").Skip(1).Select(l => l[..l.IndexOf('"')])];
        links.ShouldContain("/metrics");
        foreach (string link in links)
        {
            (await GetAsync(link, Browser)).Status.ShouldBe(HttpStatusCode.OK, link);
        }
    }

    [Fact]
    public async Task Addresses_are_those_that_the_client_can_reach()
    {
        Answer page = await GetAsync("/", "application/json");

        page.Json["addresses"]!.ToJsonString().ShouldBe(
            """[{"name":"Kafka (internal)","address":"127.0.0.1:9092"},{"name":"gRPC","address":"http://127.0.0.1:50051"}]""");
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        request.Headers.Host = "streams.example:8080";
        (await Server.SendAsync(request)).Text.ShouldContain("streams.example:9092");
    }

    [Fact]
    public async Task Terminals_get_text_with_the_failing_stores()
    {
        Faults.Health = () => Task.FromResult(
            new HealthReport(HealthState.Degraded, [new HealthCheck("objectStore", "<b>gone</b>", TimeSpan.FromSeconds(5))]));

        Answer page = await GetAsync("/", "*/*");

        page.Type.ShouldBe("text/plain");
        page.Text.ShouldContain("is degraded.\nobjectStore fails: <b>gone</b>\n");
        (await GetAsync("/", Browser)).Text.ShouldContain("&lt;b&gt;gone&lt;/b&gt;");
    }

    [Fact]
    public async Task Every_guide_is_shown_and_an_unknown_one_is_a_problem()
    {
        foreach (string file in Directory.EnumerateFiles(Repository.PathOf("docs"), "*.md", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(Repository.PathOf("docs"), file)[..^".md".Length];
            Answer guide = await GetAsync($"/guides/{name}", Browser);
            guide.Status.ShouldBe(HttpStatusCode.OK, name);
            guide.Text.ShouldContain($"<h1 id=", customMessage: name);
        }
        (await GetAsync("/guides/../appsettings", Browser)).Status.ShouldBe(HttpStatusCode.NotFound);
        (await GetAsync("/guides/nothing", Browser)).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.InvalidRequest, "'nothing'");
    }

    private async Task<Answer> GetAsync(string path, string accept)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.TryAddWithoutValidation("Accept", accept);
        return await Server.SendAsync(request);
    }
}
