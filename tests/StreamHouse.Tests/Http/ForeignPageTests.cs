using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Http;

/// <summary>A web page of another origin changes nothing, through any route.</summary>
public sealed class ForeignPageTests
{
    [Fact]
    public async Task Every_route_that_changes_something_refuses_a_foreign_page()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        using HttpClient http = new() { BaseAddress = server.Http };
        JsonObject paths = JsonNode.Parse(await http.GetStringAsync("/openapi/v1.json"))!["paths"]!.AsObject();
        List<(string Method, string Path)> routes =
        [
            .. from path in paths
               from method in path.Value!.AsObject()
               where method.Key != "get"
               select (method.Key, path.Key.Replace("{partition}", "0").Replace("{", "").Replace("}", "")),
            ("post", "/subjects/s/versions"), ("put", "/config"), ("delete", "/subjects/s"),
        ];
        routes.Count.ShouldBeGreaterThan(40);

        foreach ((string method, string path) in routes)
        {
            using HttpRequestMessage request = new(HttpMethod.Parse(method), path) { Headers = { { "Origin", "http://other.example" } } };
            using HttpResponseMessage response = await http.SendAsync(request);
            (await response.Content.ReadAsStringAsync()).ShouldContain("a page of another site", customMessage: $"{method} {path}");
        }
    }

    [Theory]
    [InlineData(null, null, true)]
    [InlineData("OWN", null, true)]
    [InlineData("null", null, false)]
    [InlineData("http://127.0.0.1:1", null, false)]
    [InlineData("http://localhost:3000", "same-site", false)]
    [InlineData(null, "cross-site", false)]
    [InlineData("https://proxy.example", "same-origin", true)]
    [InlineData("https://app.example", "cross-site", true)]
    public async Task Programs_and_own_pages_may_make_changes(string? origin, string? site, bool isAllowed)
    {
        await using EmbeddedServer server = await TestSite.Quiet.With("Http:Hosts=app.example,*").StartEmbeddedAsync();
        using HttpClient http = new() { BaseAddress = server.Http };
        if (origin is not null)
        {
            http.DefaultRequestHeaders.Add("Origin", origin == "OWN" ? server.Http.GetLeftPart(UriPartial.Authority) : origin);
        }
        if (site is not null)
        {
            http.DefaultRequestHeaders.Add("Sec-Fetch-Site", site);
        }

        using HttpResponseMessage response = await http.PostAsJsonAsync("/v1/topics", new { name = "t" });

        response.StatusCode.ShouldBe(isAllowed ? HttpStatusCode.Created : HttpStatusCode.Forbidden);
    }
}
