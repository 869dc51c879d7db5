using System.Collections;
using StreamHouse.Broker;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.CommandLine;
using StreamHouse.Services.Settings;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Server;

public sealed class ServerSettingsTests : FolderTest
{
    [Fact]
    public void Settings_have_their_defaults_without_any_source()
    {
        ServerOptions options = Read([]).Get<ServerOptions>();

        options.ShouldBe(new ServerOptions());
        options.BindAddress.ShouldBe(System.Net.IPAddress.Loopback);
    }

    [Fact]
    public void An_erasure_time_that_the_checkpoints_outlast_is_refused()
    {
        TryRead(["--set", "Lifecycle:EraseWithin=10m"], []).Error.ShouldContain("Lifecycle:EraseWithin must be at least 40m");

        Read(["--set", "Lifecycle:EraseWithin=40m"]);
        Read(["--set", "Lifecycle:DeleteDelay=7d"]);
    }

    [Fact]
    public void Command_line_wins_over_environment_and_environment_over_the_file()
    {
        string file = Write("""{ "GrpcPort": 1, "HttpPort": 2, /* why not */ "DataDir": "from-file", }""");
        Hashtable environment = new() { ["STREAMHOUSE_GRPC_PORT"] = "3", ["STREAMHOUSE_HTTP_PORT"] = "4" };

        ServerOptions options = Read(["--config", file, "--grpc-port", "5"], environment).Get<ServerOptions>();

        options.GrpcPort.ShouldBe(5);
        options.HttpPort.ShouldBe(4);
        options.DataDir.ShouldBe("from-file");
    }

    [Fact]
    public void Sections_bind_from_every_source()
    {
        string file = Write("""{ "Consume": { "HeartbeatInterval": "250ms", "BytesMax": 2097152 } }""");
        Hashtable environment = new() { ["STREAMHOUSE_CONSUME__BYTES_DEFAULT"] = "4096" };

        var consume = Read(["--config", file, "--set", "produce:StreamRequestsMax=7"], environment);

        consume.Get<StreamHouse.FrontEnds.Grpc.Consuming.ConsumeOptions>().HeartbeatInterval.ShouldBe(TimeSpan.FromMilliseconds(250));
        consume.Get<StreamHouse.FrontEnds.Grpc.Consuming.ConsumeOptions>().BytesMax.ShouldBe(2097152);
        consume.Get<StreamHouse.FrontEnds.Grpc.Consuming.ConsumeOptions>().BytesDefault.ShouldBe(4096);
        consume.Get<StreamHouse.FrontEnds.Grpc.Producing.ProduceOptions>().StreamRequestsMax.ShouldBe(7);
    }

    [Fact]
    public void A_node_log_too_small_for_the_default_batch_is_refused_naming_both_settings()
    {
        (_, string error, int exitCode) = TryRead(["--set", "NodeLog:FileBytes=262144"], []);

        exitCode.ShouldBe(ExitCode.InvalidConfiguration);
        error.ShouldContain("NodeLog:FileBytes: with files of 262144 bytes");
        error.ShouldContain("max.message.bytes");
    }

    [Fact]
    public void One_setting_scales_the_memory_limits_of_all_parts()
    {
        BrokerOptions usual = EngineOptions.From(Read(["--set", "MemoryBytesMax=536870912"]));
        BrokerOptions half = EngineOptions.From(Read(["--set", "MemoryBytesMax=268435456", "--set", "SegmentCache:BytesMax=10000000"]));

        usual.PooledBytesMax.ShouldBe(new BrokerOptions().PooledBytesMax);
        half.PooledBytesMax.ShouldBe(usual.PooledBytesMax / 2);
        half.Tail.UntieredBytesMax.ShouldBe(usual.Tail.UntieredBytesMax / 2);
        half.SegmentCache.BytesMax.ShouldBe(10_000_000, "a part's own setting wins");
    }

    [Fact]
    public void A_small_server_has_fewer_gRPC_connections_unless_the_limit_is_set()
    {
        MemoryShares.GrpcConnectionsOf(Read([]), processBytes: 384 << 20).ShouldBe(512);
        MemoryShares.GrpcConnectionsOf(Read(["--set", "ConnectionsMax=3000"]), processBytes: 384 << 20).ShouldBe(3000);
    }

    [Fact]
    public void Smallest_memory_limit_is_valid() =>
        EngineOptions.From(Read(["--set", "MemoryBytesMax=67108864"])).Tail.UntieredBytesMax.ShouldBeGreaterThanOrEqualTo(16 << 20);

    [Fact]
    public void Every_section_of_the_engine_reaches_it()
    {
        ServerSettings settings = Read([]);
        BrokerOptions options = EngineOptions.From(settings);

        foreach (System.Reflection.PropertyInfo part in typeof(BrokerOptions).GetProperties().Where(p => p.PropertyType.Name.EndsWith("Options", StringComparison.Ordinal)))
        {
            OptionSection section = ProgramFeatures.Settings.Sections.Single(
                s => s.Create().GetType() == part.PropertyType && (part.PropertyType != typeof(StreamHouse.Broker.Uploads.UploadOptions) || s.Name == part.Name));
            part.GetValue(options).ShouldBeSameAs(settings.Get<object>(section.Name), part.Name);
        }
    }

    [Fact]
    public void A_number_that_is_too_large_is_not_called_a_fraction()
    {
        (_, string error, _) = TryRead(["--set", "LocalUploads:FlushBytes=3000000000"], []);

        error.ShouldContain("'3000000000' is too large or too small");
    }

    [Fact]
    public void All_errors_are_reported_at_once_with_key_and_source()
    {
        string file = Write("""{ "GrpcPort": "x", "Nope": 1, "Consume": { "WaitMax": "5 parsecs" }, "HttpPort": [1] }""");

        (_, string error, int exitCode) = TryRead(["--config", file, "--bind", "nowhere", "--set", "LogLevel=loud", "--set", "broken"], []);

        exitCode.ShouldBe(ExitCode.InvalidConfiguration);
        error.ShouldContain($"GrpcPort: 'x' is not a whole number. ({file})");
        error.ShouldContain($"Nope: there is no such setting ({file})");
        error.ShouldContain("Consume:WaitMax: '5 parsecs' is not a duration such as");
        error.ShouldContain($"HttpPort: a single value is expected ({file})");
        error.ShouldContain("Bind: 'nowhere' is not an IP address");
        error.ShouldContain("LogLevel: 'loud' is not one of Trace, Debug");
        error.ShouldContain("broken: --set takes key=value");
    }

    [Theory]
    [InlineData("GrpcPort=-1", "GrpcPort: -1 is out of range, 0 to 65535 is allowed")]
    [InlineData("GrpcPort=65536", "GrpcPort: 65536 is out of range")]
    [InlineData("ShutdownTimeout=0s", "ShutdownTimeout: 0s is out of range, 1s to 5m is allowed")]
    [InlineData("AdvertisedHost=http://node-1", "AdvertisedHost: 'http://node-1' is not a host name or IP address")]
    [InlineData("AdvertisedHost=node-1:9092", "Leave out protocol and port")]
    [InlineData("AdvertisedHost=0.0.0.0", "AdvertisedHost: '0.0.0.0' is not a host name or IP address")]
    [InlineData("DataDir=", "DataDir: the value is empty")]
    [InlineData("LogLevel=1", "LogLevel: '1' is not one of")]
    [InlineData("GrpcPort=8080", "HttpPort: 8080 is also the port of the gRPC listener")]
    [InlineData("Consume:BytesDefault=33554432", "Consume:BytesDefault: BytesDefault is 33554432. It must not exceed")]
    [InlineData("Role=api", "Role: Api is a role in a fleet")]
    [InlineData("Mode=together", "Mode: 'together' is not one of Unified, Distributed")]
    [InlineData("Mode=distributed", "Cluster:AgentId: a distributed server needs a permanent name")]
    public void Invalid_value_is_rejected(string assignment, string expected)
    {
        (ServerSettings? settings, string error, _) = TryRead(["--set", assignment], []);

        settings.ShouldBeNull();
        error.ShouldContain(expected);
    }

    [Theory]
    [InlineData("Cluster:Seed", "Cluster:Seeds")]
    [InlineData("Cluster:Seeds:0", "Cluster:Seeds")]
    [InlineData("Seeds", "Cluster:Seeds")]
    [InlineData("Clustr:Voter", "Cluster:Voters")]
    [InlineData("Kafka:Port", "KafkaPort")]
    [InlineData("data-dir", "DataDir")]
    [InlineData("Links:east:Username", "Links:east:User")]
    [InlineData("Link:east:Address", "Links:east:Address")]
    public void Unknown_key_gets_a_suggestion(string key, string expected) =>
        TryRead(["--set", $"{key}=1"], []).Error.ShouldContain($"{key}: there is no such setting (--set). Did you mean {expected}?");

    [Fact]
    public void Unknown_variables_options_and_lists_get_suggestions()
    {
        Read([], new() { ["STREAMHOUSE_CLUSTER_ZONE"] = "a" }).Warnings.Single().ShouldContain("Did you mean STREAMHOUSE_CLUSTER__ZONE?");
        TryRead(["--datadir", "x"], []).Error.ShouldContain("did you mean --data-dir?");
        TryRead(["--config", Write("""{"Cluster":{"Seed":["a:1"]}}""")], []).Error.ShouldContain("Did you mean Cluster:Seeds?");
        TryRead(["--data-dir=", "--create-bucket"], []).Error.ShouldContain("DataDir: the value is empty");
    }

    [Fact]
    public void Lists_can_be_arrays()
    {
        string file = Write("""
            {
              "Mode": "Cluster", "Peers": { "SecretPath": "secret" }, "Cluster": { "AgentId": "a", "Seeds": ["a:1", "b:1"] },
              "Security": { "SuperUsers": ["CN=a,O=b", "c"] }, "Http": { "Hosts": [] }, "Links": { "east": { "Address": ["a:2", "b:2"] } }
            }
            """);

        string[] values = [.. Read(["--config", file]).InForce.Select(row => $"{row.Setting.Property.GetValue(row.Options)}")];

        values.ShouldContain("a:1,b:1");
        values.ShouldContain("CN=a,O=b;c");
        values.ShouldContain("a:2,b:2");
        TryRead(["--config", Write("""{"Cluster":{"Seeds":[1]}}""")], []).Error.ShouldContain("each item of the list must be a string");
    }

    [Fact]
    public void Missing_settings_file_is_an_error()
    {
        (ServerSettings? settings, string error, _) = TryRead(["--config", Path.Combine(Folder, "absent.json")], []);

        settings.ShouldBeNull();
        error.ShouldContain("absent.json: cannot be read");
    }

    [Fact]
    public void Invalid_JSON_is_reported_with_its_line()
    {
        (_, string error, _) = TryRead(["--config", Write("{\n\n \"GrpcPort\": }")], []);

        error.ShouldContain("line 3 is not valid JSON");
        TryRead(["--config", Write("{\n \"GrpcPort\": 1\n\n // Next\n \"HttpPort\": 2\n}")], []).Error
            .ShouldContain("line 5 is not valid JSON: '\"' is invalid after a value.");
    }

    [Fact]
    public void Unknown_variable_is_a_warning_unless_streamctl_uses_it()
    {
        ServerSettings settings = Read([], new Hashtable { ["STREAMHOUSE_GRPCPORT"] = "1", ["STREAMHOUSE_ADDR"] = "x", ["PATH"] = "y" });

        settings.Warnings.Single().ShouldContain("STREAMHOUSE_GRPCPORT");
    }

    [Fact]
    public void Help_names_every_flag_and_exits_with_success()
    {
        StringWriter output = new();

        ServerSettings? settings = new ServerCommand().Read(["--help"], new Hashtable(), output, output, out int exitCode);

        settings.ShouldBeNull();
        exitCode.ShouldBe(ExitCode.Success);
        string[] flags = ["--data-dir", "--bind", "--grpc-port", "--http-port", "--kafka-port", "--config", "--set", "--settings", "--log-level", "--log-format"];
        flags.ShouldAllBe(flag => output.ToString().Contains(flag));
    }

    [Fact]
    public void List_of_settings_explains_each()
    {
        StringWriter output = new();

        new ServerCommand().Read(["--settings"], new Hashtable(), output, output, out int exitCode).ShouldBeNull();

        exitCode.ShouldBe(ExitCode.Success);
        output.ToString().ShouldContain(
            $"HttpPort = 8080{Environment.NewLine}    Port of the HTTP listener; 0 picks a free port.{Environment.NewLine}    0 to 65535; STREAMHOUSE_HTTP_PORT");
    }

    [Fact]
    public void Unknown_flag_is_an_error()
    {
        (ServerSettings? settings, string error, int exitCode) = TryRead(["--grpc-prot", "1"], []);

        settings.ShouldBeNull();
        exitCode.ShouldBe(ExitCode.InvalidConfiguration);
        error.ShouldContain("--grpc-prot");
    }

    [Fact]
    public void Errors_of_the_command_line_do_not_hide_wrong_settings()
    {
        (_, string error, int exitCode) = TryRead(["--bogus", "--set", "HttpPort=70000", "--log-level"], new Hashtable { ["STREAMHOUSE_BIND"] = "nowhere" });

        exitCode.ShouldBe(ExitCode.InvalidConfiguration);
        error.ShouldContain("--bogus");
        error.ShouldContain("--log-level");
        error.ShouldContain("HttpPort: 70000 is out of range");
        error.ShouldContain("Bind: 'nowhere' is not an IP address");
    }

    [Fact]
    public void A_flag_asks_for_the_bucket_to_be_created()
    {
        Read([]).Get<S3StoreOptions>().CreateBucket.ShouldBeFalse();
        Read(["--create-bucket"]).Get<S3StoreOptions>().CreateBucket.ShouldBeTrue();
    }

    [Fact]
    public void Every_setting_has_its_own_key_and_variable()
    {
        ProgramFeatures.Settings.All.Select(s => s.Key.ToUpperInvariant()).ShouldBeUnique();
        ProgramFeatures.Settings.All.Select(s => s.EnvironmentVariable).ShouldBeUnique();
        SettingCatalog.EnvironmentAliases.Values.ShouldAllBe(key => ProgramFeatures.Settings.Find(key) != null);
    }

    [Fact]
    public void Every_default_is_in_its_range() => ProgramFeatures.Settings.All
        .Where(s => s.DefaultText.Length > 0 && !s.Accepts(SettingText.Parse(s.Property.PropertyType, s.DefaultText)))
        .Select(s => s.Key).ShouldBeEmpty();

    private static ServerSettings Read(string[] args, Hashtable? environment = null)
    {
        (ServerSettings? settings, string error, _) = TryRead(args, environment ?? []);
        return settings.ShouldNotBeNull(error);
    }

    private static (ServerSettings? Settings, string Error, int ExitCode) TryRead(string[] args, Hashtable environment)
    {
        StringWriter error = new();
        ServerSettings? settings = new ServerCommand().Read(args, environment, TextWriter.Null, error, out int exitCode);
        return (settings, error.ToString(), exitCode);
    }

    private string Write(string json)
    {
        string path = Path.Combine(Folder, "settings.json");
        File.WriteAllText(path, json);
        return path;
    }
}
