using Confluent.SchemaRegistry;
using StreamHouse.IntegrationTests.Security;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>The one record of a topic.</summary>
internal sealed record WrittenRecord(string Writer, SchemaType Format, WriteMode Mode)
{
    public string Topic => $"{Writer}-{Format}-{Mode}";

    public Order Value => new(Topic, 300, new("Zoë"));
}

/// <summary>One server with logins, to which each client has written in each of its formats and modes. All topics check their payloads.</summary>
public sealed class SerdesRun : IAsyncDisposable
{
    internal const string Dotnet = "dotnet", JavaScript = "javascript", KafkaJs = "kafkajs", Python = "python";

    private readonly Dictionary<string, ISerdes> _clients = [];
    private SecuredServer? _server;
    private Task? _started;

    internal RegistrySite Site { get; private set; } = null!;

    internal List<WrittenRecord> Records { get; } = [];

    /// <summary>Confluent's Protobuf serializer for .NET is not tested, and kafkajs knows no guids.</summary>
    internal static bool Supports(string client, SchemaType format, WriteMode mode) =>
        (client, format, mode) is not ((Dotnet, SchemaType.Protobuf, _) or (KafkaJs, _, WriteMode.Header));

    /// <summary>Returns a client. The first call starts the run.</summary>
    internal async Task<ISerdes> ClientAsync(string name)
    {
        RequiredTools.Require("node", "npm", "protoc");
        await (_started ??= StartAsync());
        if (!_clients.ContainsKey(name))
        {
            RequiredTools.Missing("Not installed: micromamba. The tests use it to install Confluent's Python client from conda-forge.");
        }

        return _clients[name];
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ISerdes client in _clients.Values)
        {
            await client.DisposeAsync();
        }

        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Registers the customer, and returns the order that refers to it.</summary>
    private static async Task<Schema> OrderSchemaAsync(CachedSchemaRegistryClient registry, SchemaType format)
    {
        string extension = format switch { SchemaType.Avro => "avsc", SchemaType.Json => "json", _ => "proto" }, file = $"customer.{extension}";
        await registry.RegisterSchemaAsync(file, new Schema(RegistryTools.Read(file), format));
        return new(RegistryTools.Read($"order.{extension}"), [new(format == SchemaType.Avro ? "shop.Customer" : file, file, 1)], format);
    }

    private async Task CreateTopicAsync(string name) => await _server!.Admin.Admin.CreateTopicAsync(new(name)
    {
        Partitions = 1,
        Config = new Dictionary<string, string> { ["confluent.value.schema.validation"] = "true", ["streamhouse.value.payload.validation"] = "true" },
    });

    private async Task StartAsync()
    {
        Task<string?> python = RegistryTools.InstallPythonAsync();
        await Task.WhenAll(python, RegistryTools.InstallJavaScriptAsync());
        _server = await SecuredServer.StartAsync(TestSite.Quiet);
        Site = new(_server.Running.Http.ToString(), _server.Running.Kafka, "admin", "admin-secret", await RegistryTools.CompileProtosAsync());
        DotnetSerdes dotnet = new(Site);
        _clients[Dotnet] = dotnet;
        _clients[JavaScript] = new ScriptedSerdes("node", "confluent.cjs", Site);
        _clients[KafkaJs] = new ScriptedSerdes("node", "kafkajs.cjs", Site);
        if (await python is { } interpreter)
        {
            _clients[Python] = new ScriptedSerdes(interpreter, "confluent.py", Site);
        }

        foreach (SchemaType format in Enum.GetValues<SchemaType>())
        {
            Schema schema = await OrderSchemaAsync(dotnet.Registry, format);
            foreach (WrittenRecord record in _clients.Keys.SelectMany(name => Enum.GetValues<WriteMode>()
                .Where(mode => Supports(name, format, mode)).Select(mode => new WrittenRecord(name, format, mode))))
            {
                await CreateTopicAsync(record.Topic);
                if (record.Mode == WriteMode.Latest)
                {
                    await dotnet.Registry.RegisterSchemaAsync($"{record.Topic}-value", schema);
                }

                await Should.NotThrowAsync(() => _clients[record.Writer].WriteAsync(record.Topic, record.Mode, schema, record.Value), record.Topic);
                Records.Add(record);
            }
        }
    }
}
