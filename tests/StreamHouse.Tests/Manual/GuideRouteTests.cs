using System.Net;
using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Tests.Http;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Manual;

/// <summary>The manual as a server shows it below <c>/guides/</c>.</summary>
public sealed partial class GuideRouteTests : HttpApiTest
{
    /// <summary>Every page that one of the releases 0.1.0 to 0.4.0 served. Never remove a name.</summary>
    private static readonly string[] Released =
    [
        "ARCHITECTURE", "adr/0001-record-architecture-decisions", "adr/0002-streamctl-reads-files", "adr/0003-objects-newer-than-the-metadata",
        "adr/0004-consumer-groups", "adr/0005-kafka-connections-on-an-event-loop", "adr/0006-topic-settings-without-effect",
        "adr/0007-managed-codecs", "adr/0008-refusals-that-producers-can-trust", "adr/0009-changes-are-polled", "adr/0010-grpc-by-the-library",
        "adr/0011-reads-past-the-page-cache", "adr/0012-only-api-servers-forward", "adr/0013-appends-by-reference", "adr/0014-leaders-merge",
        "adr/0015-usage-in-the-metadata", "adr/0016-traces-travel-with-batches", "adr/0017-migration-copies",
        "adr/0018-the-cluster-api-reads-only-the-metadata", "adr/0019-grpc-memory-by-connection", "adr/0020-rules-as-documents",
        "adr/0021-compaction", "adr/0022-transactions-are-rows", "adr/0023-server-side-assignment", "adr/0024-the-console-is-a-client",
        "adr/0025-searches-are-pages", "adr/0026-history-in-memory-collected-on-demand", "adr/0027-lag-history-and-resets", "adr/0028-the-raft-core",
        "adr/0029-raft-hosting", "adr/0030-the-start-probes-the-bucket", "adr/0031-servers-ask-each-other", "adr/0032-a-restore-replays-the-bucket",
        "benchmarks", "cluster-api", "compaction", "configuration", "conformance", "console", "cost", "deployment", "dotnet-client", "fleet",
        "formats", "http-api", "kafka", "load-balancing", "merging", "metrics", "migration", "operations", "postgresql", "raft", "raft-hosting",
        "records", "reliability", "restore", "runbook", "scaling", "security", "simulation", "stores", "streamctl", "threads", "tls", "tracing",
        "transactions", "zones",
    ];

    [Fact]
    public async Task Every_page_of_a_release_is_still_served()
    {
        foreach (string name in Released)
        {
            Answer page = await GetAsync($"/guides/{name}");

            (page.Status, page.Type).ShouldBe((HttpStatusCode.OK, "text/html"), name);
        }
    }

    [Theory]
    [InlineData("kafka", "use/kafka")]
    [InlineData("ARCHITECTURE", "internals/architecture")]
    [InlineData("runbook", "operate/monitoring")]
    [InlineData("adr/0021-compaction", "internals/decisions/0021-compaction")]
    [InlineData("", "README")]
    public async Task Alias_shows_the_same_page_with_the_same_links(string alias, string name)
    {
        Answer page = await GetAsync($"/guides/{alias}");

        (page.Status, page.Text).ShouldBe((HttpStatusCode.OK, (await GetAsync($"/guides/{name}")).Text));
    }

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
        Answer page = await GetAsync("/guides/console");

        page.Text.ShouldContain("<img src=\"/guides/use/pictures/overview-light.png\"");
        page.Headers["Content-Security-Policy"].ShouldContain("img-src 'self'");
        (await GetAsync("/guides/use/pictures/overview-light.png")).Type.ShouldBe("image/png");
    }

    [Theory]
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
