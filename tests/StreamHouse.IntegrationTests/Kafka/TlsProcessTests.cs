using System.Net;
using System.Security.Cryptography;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>TLS as in production: a certificate authority, a certificate issued by it, a real server, and real clients that verify it.</summary>
public sealed class TlsProcessTests : FolderTest
{
    private string Authority => Path.Combine(Folder, "ca.pem");

    private string Certificate => Path.Combine(Folder, "server.pem");

    private string Key => Path.Combine(Folder, "server.key");

    [Fact]
    public async Task Real_clients_produce_and_consume_over_TLS_and_trust_only_the_authority_they_know()
    {
        await KafkaTools.RequireAsync();
        Issue();
        await using ServerProcess server = await TestSite.Quiet
            .With($"Kafka:TlsCertificatePath={Certificate}", $"Kafka:TlsKeyPath={Key}")
            .StartProcessAsync();
        server.Log.ShouldContain($"Kafka listens on {server.Kafka} with TLS");
        string[] trusting = ["-b", server.Kafka, "-X", "security.protocol=ssl", "-X", $"ssl.ca.location={Authority}"];

        (await Tool.RunAsync("kcat", [.. trusting, "-P", "-t", "secret", "-p", "0"], "by kcat\n")).ExitCode.ShouldBe(0);
        ToolRun python = await Tool.RunAsync("/usr/bin/python3", ["-c", Python, server.Kafka, Authority], "");
        python.ExitCode.ShouldBe(0, python.ToString());
        python.Output.Trim().ShouldBe("by kcat, by confluent-kafka");
        ToolRun read = await Tool.RunAsync("kcat", [.. trusting, "-C", "-t", "secret", "-p", "0", "-o", "beginning", "-e", "-q"], "");
        read.Output.ShouldBe("by kcat\nby confluent-kafka\n", read.Error);

        Issue("other", "unused");
        ToolRun stranger = await Tool.RunAsync(
            "kcat",
            ["-b", server.Kafka, "-X", "security.protocol=ssl", "-X", $"ssl.ca.location={Path.Combine(Folder, "other.pem")}", "-L", "-m", "5"], "");
        stranger.ExitCode.ShouldNotBe(0, "this client knows another authority");
        ToolRun clear = await Tool.RunAsync("kcat", ["-b", server.Kafka, "-L", "-m", "5"], "");
        clear.ExitCode.ShouldNotBe(0, "this client speaks clear text");
        (await Tool.RunAsync("kcat", [.. trusting, "-L", "-t", "secret"], "")).Output.ShouldContain("topic \"secret\" with 4 partitions");
    }

    [Fact]
    public async Task One_listener_speaks_TLS_and_the_other_clear_text_when_only_one_is_named()
    {
        await KafkaTools.RequireAsync();
        Issue();
        File.AppendAllText(Certificate, $"\n{File.ReadAllText(Key)}");
        await using EmbeddedServer server = await TestSite.Quiet
            .With("Kafka:Listeners=secure://127.0.0.1:0", "Kafka:TlsListeners=secure", $"Kafka:TlsCertificatePath={Certificate}")
            .StartEmbeddedAsync();
        string secure = server.Endpoints.KafkaListeners["secure"];

        (await Tool.RunAsync("kcat", ["-b", server.Kafka, "-P", "-t", "t", "-p", "0"], "in the clear\n")).ExitCode.ShouldBe(0);
        ToolRun read = await Tool.RunAsync(
            "kcat",
            [
                "-b", secure, "-X", "security.protocol=ssl", "-X", $"ssl.ca.location={Authority}", "-C", "-t", "t", "-p", "0", "-o", "beginning", "-e", "-q",
            ],
            "");

        // The metadata names the listener that the client used. Otherwise the client could not continue.
        read.Output.ShouldBe("in the clear\n", read.Error);
    }

    [Theory]
    [InlineData("missing certificate", "gone.pem")]
    [InlineData("missing key", "gone.key")]
    [InlineData("no certificate in the file", "server.key")]
    [InlineData("key of another certificate", "other.key")]
    [InlineData("key has a password", "locked.key")]
    public async Task Certificate_that_cannot_be_used_stops_the_start_and_says_which_setting(string what, string named)
    {
        Issue();
        string certificate = Certificate;
        string key = Key;
        switch (what)
        {
            case "missing certificate":
                certificate = Path.Combine(Folder, named);
                break;
            case "missing key":
                key = Path.Combine(Folder, named);
                break;
            case "no certificate in the file":
                certificate = Key;
                break;
            case "key of another certificate":
                key = Path.Combine(Folder, named);
                Issue("other-ca", "other");
                break;
            default:
                key = Path.Combine(Folder, named);
                using (ECDsa locked = ECDsa.Create())
                {
                    locked.ImportFromPem(await File.ReadAllTextAsync(Key, TestContext.Current.CancellationToken));
                    PbeParameters parameters = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 10_000);
                    await File.WriteAllTextAsync(key, locked.ExportEncryptedPkcs8PrivateKeyPem("a password", parameters), TestContext.Current.CancellationToken);
                }
                break;
        }
        await using ServerProcess server = TestSite.Quiet.With($"Kafka:TlsCertificatePath={certificate}", $"Kafka:TlsKeyPath={key}").LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.InvalidConfiguration, server.Log);
        server.Log.ShouldContain(named);
        server.Log.ShouldContain("Kafka:TlsKeyPath");
        server.Log.Contains("has a password", StringComparison.Ordinal).ShouldBe(what == "key has a password", server.Log);
        server.Log.ShouldNotContain("   at ", Case.Sensitive, "an operator is told what to do, not where the program was");
    }

    /// <summary>Writes a certificate authority, and a certificate issued by it for the loopback address.</summary>
    private void Issue(string authorityName = "ca", string name = "server")
    {
        using TestAuthority authority = new(Folder, authorityName) { Address = IPAddress.Loopback, Hosts = { "localhost" } };
        authority.Issue(name);
    }

    private const string Python = """
        import sys
        from confluent_kafka import Consumer, Producer, TopicPartition
        tls = {"bootstrap.servers": sys.argv[1], "security.protocol": "ssl", "ssl.ca.location": sys.argv[2]}
        producer = Producer({**tls, "enable.idempotence": True})
        producer.produce("secret", "by confluent-kafka", partition=0)
        assert producer.flush(30) == 0
        consumer = Consumer({**tls, "group.id": "g", "auto.offset.reset": "earliest"})
        consumer.subscribe(["secret"])
        values = []
        while len(values) < 2:
            message = consumer.poll(30)
            assert message is not None and not message.error(), message and message.error()
            values.append(message.value().decode())
        consumer.close()
        print(", ".join(values))
        """;
}
