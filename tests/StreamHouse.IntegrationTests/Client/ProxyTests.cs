using System.Diagnostics;
using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Client;

/// <summary>The .NET client reaches the server through HAProxy, which speaks HTTP/2 to both.</summary>
public sealed class ProxyTests
{
    private const string HaProxy = "/usr/sbin/haproxy";

    [Fact]
    public async Task Records_and_errors_pass_through_a_proxy()
    {
        RequiredTools.Require(HaProxy);
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();
        int port = FreePorts.Next();
        using TempFile settings = new();
        await File.WriteAllTextAsync(settings.Path, $"""
            defaults
              mode http
              timeout connect 5s
              timeout client 1m
              timeout server 1m
            frontend clients
              bind 127.0.0.1:{port} proto h2
              default_backend streamhouse
            backend streamhouse
              server one 127.0.0.1:{server.Grpc.Port} proto h2

            """);
        using Process proxy = Process.Start(HaProxy, ["-db", "-f", settings.Path]);
        try
        {
            await using StreamHouseClient client = new($"http://127.0.0.1:{port}");
            await client.Admin.CreateTopicAsync(new NewTopic("orders") { Partitions = 3 });
            string[] sent = [.. Enumerable.Range(0, 2000).Select(i => $"{i}-{new string('x', i)}")];
            await using (Producer producer = client.CreateProducer())
            {
                await Task.WhenAll(sent.Select(value => producer.SendAsync("orders", default, Encoding.UTF8.GetBytes(value)).AsTask()));
            }

            HashSet<string> read = [];
            await using (Consumer consumer = client.CreateConsumer())
            {
                consumer.Assign("orders", ConsumerStart.Earliest);
                await foreach (ConsumedRecord record in consumer)
                {
                    read.Add(Encoding.UTF8.GetString(record.Value!.Value.Span)).ShouldBeTrue();
                    if (read.Count == sent.Length)
                    {
                        break;
                    }
                }
            }
            read.SetEquals(sent).ShouldBeTrue();

            StreamHouseException refused = await Should.ThrowAsync<StreamHouseException>(client.Admin.GetTopicAsync("Größe"));
            (refused.Code, refused.Message).ShouldBe((StreamHouseErrorCode.UnknownTopic, "There is no topic 'Größe'."));
        }
        finally
        {
            proxy.Kill();
            await proxy.WaitForExitAsync(CancellationToken.None);
        }
    }
}
