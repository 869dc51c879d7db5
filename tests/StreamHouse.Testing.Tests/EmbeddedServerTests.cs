using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Confluent.Kafka;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Hosting;
using StreamHouse.Hosting.Stores;
using StreamHouse.Testing.Resources;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Testing.Tests;

public sealed class EmbeddedServerTests : FolderTest
{
    [Fact]
    public async Task Stop_completes_the_server_and_the_next_one_has_its_records()
    {
        StreamHouseServer first = await StreamHouseServer.StartAsync(Options());
        using (IProducer<Null, string> producer = Clients.Producer(first.Endpoints.Kafka))
        {
            await producer.SendAsync("t", "kept");
        }
        first.Completion.IsCompleted.ShouldBeFalse();

        await Task.WhenAll(first.StopAsync(), first.StopAsync(), first.DisposeAsync().AsTask());

        File.Exists(Path.Combine(Folder, "endpoints.json")).ShouldBeFalse();
        await using StreamHouseServer second = await StreamHouseServer.StartAsync(Options());
        (await Clients.ReadAsync(second.Endpoints.Http, "t")).ShouldBe(["kept"]);
    }

    [Theory]
    [InlineData("HttpPort", "many", 2, "HttpPort: ")]
    [InlineData("Kafka:Nothing", "1", 2, "Kafka:Nothing: there is no such setting")]
    [InlineData("Drain", "true", 2, "streamhouse --drain")]
    [InlineData("Kafka:AdvertisedListeners", "outer://host:1", 2, "There is no Kafka listener 'outer'")]
    [InlineData("TlsCertificatePath", "absent.pem", 2, "absent.pem")]
    [InlineData("EndpointsFile", "absent/folder/endpoints.json", 1, "endpoints.json")]
    [InlineData("Audit:Path", "absent/folder/audit.jsonl", 2, "Audit:Path")]
    public async Task Bad_setting_throws_the_programs_message_and_leaves_the_folder_free(string key, string value, int exitCode, string message)
    {
        StreamHouseServerOptions options = Options();
        options.Settings[key] = value;

        StreamHouseServerException error = await Should.ThrowAsync<StreamHouseServerException>(() => StreamHouseServer.StartAsync(options));

        error.Message.ShouldContain(message);
        error.ExitCode.ShouldBe(exitCode);
        await using StreamHouseServer next = await StreamHouseServer.StartAsync(Options());
    }

    [Fact]
    public async Task Folder_or_port_of_another_server_in_the_same_process_is_refused()
    {
        await using StreamHouseServer first = await StreamHouseServer.StartAsync(Options());
        StreamHouseServerOptions samePort = Options();
        (samePort.Settings["DataDir"], samePort.Settings["KafkaPort"]) = (Path.Combine(Folder, "other"), first.Endpoints.Kafka.Split(':')[1]);

        (await Should.ThrowAsync<StreamHouseServerException>(() => StreamHouseServer.StartAsync(Options()))).ExitCode.ShouldBe(4);
        (await Should.ThrowAsync<StreamHouseServerException>(() => StreamHouseServer.StartAsync(samePort))).ExitCode.ShouldBe(5);
        File.Exists(Path.Combine(Folder, "endpoints.json")).ShouldBeTrue();
    }

    [Fact]
    public async Task Generated_password_goes_to_the_output_of_the_options()
    {
        using StringWriter output = new();
        StreamHouseServerOptions options = Options();
        (options.Output, options.Settings["Security:CreateAdmin"]) = (output, "true");

        await using StreamHouseServer server = await StreamHouseServer.StartAsync(options);

        string password = output.ToString().Trim().Split(' ')[^1];
        using HttpClient client = new() { BaseAddress = new Uri(server.Endpoints.Http) };
        (await client.GetAsync("/v1/topics")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        client.DefaultRequestHeaders.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"admin:{password}")));
        (await client.GetAsync("/v1/topics")).StatusCode.ShouldBe(HttpStatusCode.OK, output.ToString());
    }

    [Fact]
    public async Task Next_connection_gets_the_reloaded_certificate()
    {
        StreamHouseServerOptions options = Options();
        string path = options.Settings["TlsCertificatePath"] = Path.Combine(Folder, "server.pem");
        string first = WriteCertificate(path);
        await using StreamHouseServer server = await StreamHouseServer.StartAsync(options);
        await HandshakeAsync(server, first);
        string second = WriteCertificate(path);

        server.ReloadCertificates();

        await Should.NotThrowAsync(HandshakeAsync(server, second));
    }

    [Fact]
    public async Task Start_that_waits_for_its_folder_can_be_cancelled()
    {
        await using StreamHouseServer first = await StreamHouseServer.StartAsync(Options());
        StreamHouseServerOptions patient = Options();
        (patient.Settings["StartTimeout"], patient.Settings["ShutdownTimeout"]) = ("5m", "5m");
        using WatchedLogger log = new();
        patient.LoggerFactory = log;
        using CancellationTokenSource cancel = new();
        Task start = StreamHouseServer.StartAsync(patient, cancel.Token);
        await log.HasAsync("Cannot start yet");

        await cancel.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(() => start);
    }

    [Fact]
    public async Task After_a_failed_sync_the_server_acknowledges_nothing_and_closes_its_ports()
    {
        await using TestData data = new(isInMemory: true, TimeProvider.System);
        GatedLogDevice? log = null;
        await using StreamHouseServer server = await StartOnAsync(data, device => log = new GatedLogDevice(device));
        using IProducer<Null, string> producer = Clients.Producer(server.Endpoints.Kafka, c => (c.EnableIdempotence, c.MessageSendMaxRetries) = (false, 0));
        await producer.SendAsync("t", "safe");
        using HttpClient http = new();
        await using Stream events = await http.GetStreamAsync($"{server.Endpoints.Http}/v1/topics/t/events?from=latest");

        log!.InFlight = static frame => frame.Span.IndexOf("lost"u8) < 0 ? Task.CompletedTask : throw new IOException("The disk is gone.");

        await Should.ThrowAsync<ProduceException<Null, string>>(() => producer.SendAsync("t", "lost"));
        StreamHouseServerException failure = await Should.ThrowAsync<StreamHouseServerException>(() => server.Completion.WaitAsync(Eventually.Limit));
        failure.ExitCode.ShouldBe(8);
        failure.Message.ShouldStartWith("Storage failed.");
        await Should.ThrowAsync<IOException>(() => events.CopyToAsync(Stream.Null));
        foreach (string address in new[] { server.Endpoints.Kafka, server.Endpoints.Grpc, server.Endpoints.Http })
        {
            using TcpClient probe = new();
            await Should.ThrowAsync<SocketException>(() => probe.ConnectAsync(IPEndPoint.Parse(address.Split("//")[^1])));
        }
        await using StreamHouseServer next = await StartOnAsync(data, static device => device);
        (await Clients.ReadAsync(next.Endpoints.Http, "t")).ShouldBe(["safe"]);
    }

    [Fact]
    public async Task Stop_with_a_hanging_disk_ends_with_an_error_and_without_an_acknowledgement()
    {
        await using TestData data = new(isInMemory: true, TimeProvider.System);
        GatedLogDevice? log = null;
        await using StreamHouseServer server = await StartOnAsync(data, device => log = new GatedLogDevice(device), shutdownTimeout: "1s");
        using IProducer<Null, string> producer = Clients.Producer(server.Endpoints.Kafka, c => (c.EnableIdempotence, c.MessageSendMaxRetries) = (false, 0));
        await producer.SendAsync("t", "safe");
        TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously), disk = new();

        // An idle log writes an empty frame. A stop at that frame could come before the record, which would then wait for its whole timeout.
        log!.InFlight = frame =>
        {
            if (frame.Span.IndexOf("hangs"u8) < 0)
            {
                return Task.CompletedTask;
            }
            reached.TrySetResult();
            return disk.Task;
        };
        Task sent = producer.SendAsync("t", "hangs");
        await reached.Task.WaitAsync(Eventually.Limit);

        (await Should.ThrowAsync<StreamHouseServerException>(() => server.StopAsync().WaitAsync(Eventually.Limit))).ExitCode.ShouldBe(9);

        await Should.ThrowAsync<ProduceException<Null, string>>(() => sent);
        disk.SetResult();
    }

    /// <summary>Reads the calls in every assembly of the embedded server.</summary>
    [Fact]
    public void Library_has_no_call_that_ends_or_changes_its_process()
    {
        string[] forbidden =
        [
            "Environment.Exit", "Environment.FailFast", "Environment.SetEnvironmentVariable", "Environment.set_", "PosixSignalRegistration.",
            "AppDomain.add_", "AppContext.Set", "ThreadPool.Set", "GCSettings.set_", "Console.add_", "Console.Set", "Directory.SetCurrentDirectory",
            "CultureInfo.set_Default", "Activity.set_Default", "Activity.set_Force", "TaskScheduler.add_",
        ];
        string[] assemblies = [.. Directory.GetFiles(AppContext.BaseDirectory, "StreamHouse.*.dll").Where(file => !file.EndsWith("Tests.dll", StringComparison.Ordinal))];

        assemblies.Length.ShouldBeGreaterThan(10);
        assemblies.SelectMany(CallsOf).ShouldContain("Environment.get_ProcessId");
        assemblies.SelectMany(CallsOf).Where(call => forbidden.Any(f => call.StartsWith(f, StringComparison.Ordinal))).ShouldBeEmpty();
    }

    private static List<string> CallsOf(string assembly)
    {
        using PEReader file = new(File.OpenRead(assembly));
        MetadataReader metadata = file.GetMetadataReader();
        return
        [
            .. from member in metadata.MemberReferences.Select(metadata.GetMemberReference)
               where member.Parent.Kind == HandleKind.TypeReference
               select $"{metadata.GetString(metadata.GetTypeReference((TypeReferenceHandle)member.Parent).Name)}.{metadata.GetString(member.Name)}",
        ];
    }

    // Returns the thumbprint.
    internal static string WriteCertificate(string path)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(90));
        File.WriteAllText(path, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n");
        return certificate.Thumbprint;
    }

    private static async Task HandshakeAsync(StreamHouseServer server, string thumbprint)
    {
        using TcpClient connection = new();
        await connection.ConnectAsync(IPEndPoint.Parse(server.Endpoints.Kafka));
        await using SslStream tls = new(connection.GetStream(), false, (_, shown, _, _) => shown?.GetCertHashString() == thumbprint);
        await tls.AuthenticateAsClientAsync("localhost");
    }

    private Task<StreamHouseServer> StartOnAsync(TestData data, Func<ILogDevice, ILogDevice> wrap, string shutdownTimeout = "1m")
    {
        StreamHouseServerOptions options = Options();
        options.Settings["ShutdownTimeout"] = shutdownTimeout;
        return StreamHouseServer.StartAsync(options, host => host with { OpenStores = OpenAsync }, CancellationToken.None);

        async Task<ServerStores> OpenAsync(CancellationToken ct)
        {
            ServerStores stores = await data.OpenInMemoryAsync(ct);
            return stores with { LogDevice = wrap(stores.LogDevice) };
        }
    }

    private StreamHouseServerOptions Options() => new()
    {
        Settings =
        {
            ["DataDir"] = Folder, ["KafkaPort"] = "0", ["GrpcPort"] = "0", ["HttpPort"] = "0", ["StartTimeout"] = "0s",
            ["Topics:PartitionsDefault"] = "1", ["ShutdownTimeout"] = "2m", ["Kafka:TlsHandshakeTimeout"] = "2m", ["Security:LoginTimeout"] = "2m",
        },
    };
}
