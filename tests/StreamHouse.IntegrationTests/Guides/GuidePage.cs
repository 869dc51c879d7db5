using StreamHouse.IntegrationTests.Kafka;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Guides;

/// <summary>Runs a page and checks its output.</summary>
internal static class GuidePage
{
    /// <summary>Text that the output of a page must contain, because commands can succeed without doing what the page says.</summary>
    private static readonly Dictionary<string, string[]> Expected = new()
    {
        ["README.md"] = ["hello", "world", "\"name\":\"orders\""],
        ["docs/operate/apply.md"] = ["create topic orders: partitions 3, retention.ms 3 d", "create queue orders/shipping"],
        ["docs/operate/cost.md"] = ["USD TOTAL", "\"puts\": 1"],
        ["docs/operate/hot-partitions.md"] = ["One key has 100 % of its bytes", "balancer  on"],
        ["docs/operate/splits.md"] = ["Split orders from 2 to 4 partitions", "the group has committed offset"],
        ["docs/operate/lose-a-region.md"] = ["Promoted orders by force", "with 1 stray offset", "\tstray", "first\nsecond\nthird\n"],
        ["docs/operate/recovery.md"] = ["\tgood", "can be restored", "Restored the backup"],
        ["docs/operate/move-from-kafka.md"] = ["Promoted shop.orders without loss", "billing continues with: second", "third"],
        ["docs/use/active-active.md"] = ["tea:3", "alice:[\"milk\",\"tea\"]"],
        ["docs/use/http-api.md"] = ["data: {\"partition\":2,\"offset\":0,\"timestamp\":1767225600000", "streamhouse_produce_requests_total"],
        ["docs/use/kafka.md"] =
            ["customer-7: first order", "customer-8: another", "b'customer-", "fourth order", "b'fifth order'", "topic \"orders\""],
        ["docs/operate/security.md"] = ["sent by alice", "\"name\":\"shop.orders\"", "add_acl"],
        ["docs/use/queues.md"] = ["\"deliveries\": 1", "\"ok\": true", "__dlq.errors.group=mailer"],
        ["docs/use/streamctl.md"] = ["hello", "billing", "intact"],
        ["docs/operate/tls.md"] = ["sent with TLS", "streamhouse_certificate_expiry_timestamp_seconds{listener=\"grpc\"}"],
        ["docs/operate/tracing.md"] = ["by HTTP: traceparent=00-"],
    };

    /// <summary>Runs the page. Every command must succeed, and each JSON block after commands must be their output.</summary>
    public static async Task CheckAsync(string page)
    {
        RequiredTools.Require("bash", "curl", "jq", "openssl");
        await KafkaTools.RequireAsync();
        IReadOnlyList<GuideBlock> blocks = GuidePages.BlocksOf(page);
        using GuideShell shell = new();

        GuideRun run = await shell.RunAsync([.. blocks.Where(b => b.IsRun)]);

        foreach (GuideBlock block in blocks.Where(b => b.IsRun))
        {
            GuideBlock? response = ResponseTo(block, blocks);
            if (response is not null)
            {
                run.Outputs[block.Line].ShouldContain(response.Text.Trim(), customMessage: $"{response} is not the output of {block}.");
            }
            // A page can show an error response on purpose. Then curl exits with 22, and the response follows.
            string allowed = response is null ? "nothing" : $"{block.Line}: exit code 22: ";
            run.Failures.Where(f => f.StartsWith($"{block.Line}: ", StringComparison.Ordinal) && !f.StartsWith(allowed, StringComparison.Ordinal))
                .ShouldBeEmpty($"{block}\n{run.Log}");
        }
        foreach (string text in Expected.GetValueOrDefault(page, []))
        {
            run.Output.ShouldContain(text, customMessage: run.Log);
        }
    }

    /// <summary>Returns the JSON block right after a block that runs, or null.</summary>
    public static GuideBlock? ResponseTo(GuideBlock block, IReadOnlyList<GuideBlock> blocks) =>
        block.IsRun ? blocks.SkipWhile(b => b != block).Skip(1).Take(1).SingleOrDefault(b => b.Language == "json") : null;
}
