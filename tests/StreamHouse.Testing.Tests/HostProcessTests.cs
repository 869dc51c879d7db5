using System.Globalization;
using System.Text;
using System.Text.Json;
using Confluent.Kafka;
using Microsoft.Extensions.Logging;
using StreamHouse.Hosting.Running;
using StreamHouse.Schemas.Protobuf;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Testing.Tests;

/// <summary>A server in a host that does what hosts do. Some of that changes the whole process, so no other test runs beside these.</summary>
[CollectionDefinition(nameof(HostProcessTests), DisableParallelization = true)]
[Collection(nameof(HostProcessTests))]
public sealed class HostProcessTests : IDisposable
{
    private readonly string _workingFolder = Environment.CurrentDirectory;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("streamhouse-host-");

    public void Dispose()
    {
        Environment.CurrentDirectory = _workingFolder;
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Web_ports_serve_their_first_client_after_the_working_folder_was_deleted()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows does not delete a working folder.");
        DirectoryInfo gone = _folder.CreateSubdirectory("gone");
        Environment.CurrentDirectory = gone.FullName;
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Topics = { ["t"] = 1 } });

        gone.Delete();

        (await Clients.ReadAsync(server.HttpAddress, "t").WaitAsync(Eventually.Limit)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Relative_paths_keep_their_meaning_when_the_working_folder_changes()
    {
        DirectoryInfo other = _folder.CreateSubdirectory("other");
        Environment.CurrentDirectory = _folder.FullName;
        EmbeddedServerTests.WriteCertificate("server.pem");
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Settings = { ["Audit:Path"] = "audit.jsonl", ["Http:TlsCertificatePath"] = "server.pem" },
        });

        Environment.CurrentDirectory = other.FullName;

        await CreateTopicAsync("before");
        other.GetFiles().ShouldBeEmpty();
        await server.RestartAsync();
        await CreateTopicAsync("after");
        await server.StopAsync();
        string audit = await File.ReadAllTextAsync(Path.Combine(_folder.FullName, "audit.jsonl"));
        audit.ShouldContain("before");
        audit.ShouldContain("after");

        async Task CreateTopicAsync(string name)
        {
            await using Client.StreamHouseClient client = Clients.Own(server.GrpcAddress);
            await client.Admin.CreateTopicAsync(new Client.NewTopic(name));
        }
    }

    /// <summary>The loggers of test frameworks throw once their test has ended. On a timer's thread, that would end the process.</summary>
    [Fact]
    public async Task Logger_that_throws_harms_neither_the_server_nor_the_process()
    {
        string certificate = Path.Combine(_folder.FullName, "server.pem");
        EmbeddedServerTests.WriteCertificate(certificate);
        WatchedLogger log = new();
        await using TestServer server = await TestServer.StartAsync(
            new TestServerOptions { LoggerFactory = log, Topics = { ["t"] = 1 }, Settings = { ["Grpc:TlsCertificatePath"] = certificate } });
        log.IsBroken = true;
        log.Messages.Clear();

        File.Delete(certificate);
        server.Clock.Advance(TimeSpan.FromSeconds(6));

        await log.HasAsync("server.pem");
        (await Clients.ReadAsync(server.HttpAddress, "t").WaitAsync(Eventually.Limit)).ShouldBeEmpty();
        await server.StopAsync();
    }

    [Fact]
    public async Task Server_outlives_its_logger_factory()
    {
        ILoggerFactory logs = LoggerFactory.Create(static _ => { });
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { LoggerFactory = logs, Topics = { ["t"] = 1 } });

        logs.Dispose();

        (await Clients.ReadAsync(server.HttpAddress, "t").WaitAsync(Eventually.Limit)).ShouldBeEmpty();
        await server.StopAsync();
    }

    [Theory]
    [InlineData(TestStorage.Memory, "local")]
    [InlineData(TestStorage.Memory, "object")]
    [InlineData(TestStorage.TemporaryFolder, "local")]
    public async Task Server_never_needs_the_callers_synchronization_context(TestStorage storage, string durability)
    {
        CountingContext context = new();
        TestServer server = await context.Run(() => TestServer.StartAsync(
            new TestServerOptions { Storage = storage, Topics = { ["t"] = 1 }, Settings = { ["Topics:DurabilityDefault"] = durability } }));
        using (IProducer<Null, string> producer = Clients.Producer(server.BootstrapServers))
        {
            AppendFault hold = server.HoldAppends();
            Task sent = producer.SendAsync("t", "held");
            await hold.Reached.WaitAsync(Eventually.Limit);
            await context.Run(() =>
            {
                hold.Dispose();
                return sent;
            });
            await producer.SendAsync("t", "next");
            context.Posts.ShouldBe(0, "after the end of a hold");
            await context.Run(() =>
            {
                server.DropConnections();
                return server.RestartAsync();
            });
            context.Posts.ShouldBe(0, "after a restart");
        }
        await context.Run(() => server.StopAsync());
        await context.Run(() => server.DisposeAsync().AsTask());

        context.Posts.ShouldBe(0);
    }

    [Fact]
    public async Task Server_in_memory_keeps_its_audit_log_off_the_standard_output()
    {
        await using TestServer server = await TestServer.StartAsync(new TestServerOptions { Settings = { ["Audit:Enabled"] = "true" } });
        await using Client.StreamHouseClient client = Clients.Own(server.GrpcAddress);
        using HttpClient http = new();

        await client.Admin.CreateTopicAsync(new Client.NewTopic("audited"));

        await Eventually.TrueAsync(
            async () => (await http.GetStringAsync($"{server.HttpAddress}/v1/audit")).Contains("audited", StringComparison.Ordinal));
        SecurityStart.AuditPathOf(new AuditOptions(), folder: null, isInFleet: false).ShouldBeNull();
        SecurityStart.AuditPathOf(new AuditOptions(), folder: null, isInFleet: true).ShouldBe(AuditFile.StandardOutput);
    }

    /// <summary>Swedish, for example, has its own minus sign.</summary>
    [Fact]
    public void Decoded_values_do_not_depend_on_the_culture()
    {
        var culture = (CultureInfo)CultureInfo.InvariantCulture.Clone();
        culture.NumberFormat.NegativeSign = "\u2212";
        CultureInfo.CurrentCulture = culture;
        var decoder = ProtobufDecoder.Parse(
            "syntax = \"proto3\"; enum E { A = 0; } message M { sint32 n = 1; map<sint32, bool> m = 2; E e = 3; }", "");
        using MemoryStream text = new();

        using (Utf8JsonWriter json = new(text))
        {
            decoder.Decode(Convert.FromHexString("0809" + "120408031001" + "18FFFFFFFFFFFFFFFFFF01"), isFramed: false, json);
        }

        Encoding.UTF8.GetString(text.ToArray()).ShouldBe("""{"n":-5,"m":{"-2":true},"e":"-1"}""");
    }

    /// <summary>Counts the work that would wait for ever if the caller blocked its thread.</summary>
    private sealed class CountingContext : SynchronizationContext
    {
        private int _posts;

        public int Posts => Volatile.Read(ref _posts);

        public override void Post(SendOrPostCallback d, object? state)
        {
            Interlocked.Increment(ref _posts);
            base.Post(d, state);
        }

        public T Run<T>(Func<T> call)
        {
            SynchronizationContext? before = Current;
            SetSynchronizationContext(this);
            try
            {
                return call();
            }
            finally
            {
                SetSynchronizationContext(before);
            }
        }
    }
}
