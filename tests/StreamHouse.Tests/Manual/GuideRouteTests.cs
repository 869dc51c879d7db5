using System.Net;
using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Server.Guides;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Manual;

/// <summary>The manual as a server shows it below <c>/guides/</c>.</summary>
public sealed partial class GuideRouteTests : HttpApiTest
{
    /// <summary>Every picture that 0.5.0 served. Never remove a name.</summary>
    private static readonly string[] ReleasedPictures =
    [
        "audit-light", "cluster-light", "group-light", "load-light", "login-dark", "nodes-light", "objects-light", "overview-light", "records-light",
        "replicas-light", "topics-light", "why-slow-dark",
    ];

    [Fact]
    public async Task Every_picture_of_a_release_is_still_served()
    {
        foreach (string name in ReleasedPictures)
        {
            Answer picture = await GetAsync($"/guides/use/pictures/{name}.png");

            (picture.Status, picture.Type).ShouldBe((HttpStatusCode.OK, "image/png"), name);
        }
    }

    [Fact]
    public async Task Route_alone_shows_the_index() => (await GetAsync("/guides/")).Text.ShouldBe((await GetAsync("/guides/README")).Text);

    [Fact]
    public async Task Links_from_the_index_reach_every_file_and_all_their_anchors_exist()
    {
        Dictionary<string, Answer> seen = [];
        Queue<(string From, string Link)> links = new([("", "/guides/README")]);
        while (links.TryDequeue(out (string From, string Link) next))
        {
            string[] parts = next.Link.Split('#');
            string path = parts[0].Length == 0 ? next.From : parts[0];
            if (!seen.TryGetValue(path, out Answer? answer))
            {
                seen[path] = answer = await GetAsync(path);
                Link().Matches(answer.Text).ToList().ForEach(link => links.Enqueue((path, link.Groups[1].Value)));
            }
            answer.Status.ShouldBe(HttpStatusCode.OK, $"{next}");
            (parts.Length == 1 || answer.Text.Contains($" id=\"{parts[1]}\"", StringComparison.Ordinal)).ShouldBeTrue($"{next}");
        }

        string docs = Repository.PathOf("docs");
        Directory.EnumerateFiles(docs, "*", SearchOption.AllDirectories)
            .Select(file => $"/guides/{Path.GetRelativePath(docs, file)}".Replace(".md", "", StringComparison.Ordinal))
            .Except(seen.Keys).ShouldBeEmpty();
    }

    [Fact]
    public async Task Page_may_load_its_pictures()
    {
        Answer page = await GetAsync("/guides/use/console");

        page.Text.ShouldContain("<img src=\"/guides/use/pictures/overview-light.png\"");
        page.Headers["Content-Security-Policy"].ShouldContain("img-src 'self'");
        (await GetAsync("/guides/use/pictures/overview-light.png")).Type.ShouldBe("image/png");
    }

    [Fact]
    public async Task Diagram_cannot_run_a_script()
    {
        Answer diagram = await GetAsync("/guides/pictures/quorum.svg");

        (diagram.Status, diagram.Type).ShouldBe((HttpStatusCode.OK, "image/svg+xml"));
        diagram.Headers["Content-Security-Policy"].ShouldBe("default-src 'none'; style-src 'unsafe-inline'; sandbox");
        diagram.Headers["X-Content-Type-Options"].ShouldBe("nosniff");
    }

    [Fact]
    public async Task Field_of_a_page_leads_to_results_whose_sections_exist()
    {
        Answer page = await GetAsync("/guides/use/kafka");
        page.Text.ShouldContain("<form role=\"search\" action=\"/guides/search\">\n<input type=\"search\" name=\"q\"");
        page.Headers["Content-Security-Policy"].ShouldContain("form-action 'self'");

        Answer results = await GetAsync("/guides/search?q=How+do+I+split+topics%3F");

        string[][] links = [.. Link().Matches(results.Text).Select(link => link.Groups[1].Value.Split('#')).Where(parts => parts.Length == 2)];
        links[0][0].ShouldBe("/guides/operate/splits");
        results.Text.ShouldContain("<mark>split</mark>");
        foreach (string[] link in links)
        {
            (await GetAsync(link[0])).Text.ShouldContain($" id=\"{link[1]}\"");
        }
    }

    [Theory]
    [InlineData("", 1, HttpStatusCode.OK, "Enter a few words")]
    [InlineData("\"><script>zzz\u001b", 1, HttpStatusCode.OK, "No page has “&quot;&gt;&lt;script&gt;zzz&#x1B;”")]
    [InlineData("e ", SearchQuery.LengthMax / 2, HttpStatusCode.OK, "<ol>")]
    [InlineData("e", SearchQuery.LengthMax + 1, HttpStatusCode.BadRequest, "at most 200 characters")]
    public async Task Query_stays_text_and_is_bounded(string part, int repeats, HttpStatusCode status, string words)
    {
        Answer page = await GetAsync($"/guides/search?q={Uri.EscapeDataString(string.Concat(Enumerable.Repeat(part, repeats)))}");

        (page.Status, page.Type).ShouldBe((status, "text/html"));
        page.Text.ShouldContain(words);
        page.Text.ShouldNotContain("<script");
    }

    [Theory]
    [InlineData("pictures/nothing.svg")]
    [InlineData("use/pictures/nothing.png")]
    [InlineData("adr/nothing")]
    [InlineData("use")]
    public async Task Unknown_file_is_a_problem(string name) =>
        (await GetAsync($"/guides/{name}")).ShouldBeProblem(HttpStatusCode.NotFound, BrokerErrorCode.InvalidRequest, $"'{name}'");

    private async Task<Answer> GetAsync(string path)
    {
        using HttpRequestMessage request = new(HttpMethod.Get, path);
        return await Server.SendAsync(request);
    }

    [GeneratedRegex("<(?:a href|img src)=\"(?!https?:)([^\"]+)\"")]
    private static partial Regex Link();
}
