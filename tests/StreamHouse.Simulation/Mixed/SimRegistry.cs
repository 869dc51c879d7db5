using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Security;
using StreamHouse.Contracts.Topics;
using StreamHouse.Registry;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Following;
using StreamHouse.Schemas.Model;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Regions;
using StreamHouse.Simulation.World.Network;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Mixed;

/// <summary>The real schema registry of one process, with its links. No call can be cancelled: a cancelled wait would leave the thread.</summary>
internal sealed class SimRegistry : ILinkedSchemas
{
    private readonly SimProcess _process;
    private readonly SimNetwork _network;
    private readonly RegistryParts _parts;
    private readonly ISchemaAnswers _answers;
    private readonly Caller _caller;

    public SimRegistry(SimNode node, BrokerPorts ports, IMetadataStore store, SimNetwork network, IEnumerable<SimRegion> others)
    {
        (_process, _network) = (node.Process, network);
        ILogger log = ports.Loggers.CreateLogger(nameof(SimRegistry));
        AccessControl access = new((IAccessStore)store, new() { Logins = false }, new(), ports.Metrics.Meter, ports.Clock, log);
        _caller = new(access, Login.Anonymous, new(FrontEnd.Kafka, IPAddress.Loopback));
        SchemaRegistry registry = new(
            (ISchemaStore)store, new(), isShared: true, ports.Metrics.Meter, ports.Clock,
            others.Select(other => new LinkedRegistry(other.Name, (name, _) => AskAsync(other, name), Rest: null, Subjects: null)));
        (_parts, _answers) = (registry.Parts, registry.Answers);
        _parts.Keeper.Random = (first, end) => _process.Random.Between(first, end - 1);
        _process.Start(async () =>
        {
            while (node.Broker is null)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(50), ports.Clock);
            }
            BackgroundLoops loops =
                new(loop => _process.Kernel.Fail(new InvalidOperationException($"The loop {loop} has failed.")), ports.Clock, log);
            await _parts.Links.RunAsync(node.Broker, node.Broker.Mirrors, access.Audit, node.Options.Regions.SyncInterval, loops, log, default);
        });
    }

    public static SimRegistry Of(LocalBroker broker) => (SimRegistry)broker.Engine.Core.Ports.LinkedSchemas!;

    /// <summary>Returns the id of an Avro record with this one field. All of them are compatible.</summary>
    public async Task<int> RegisterAsync(string field)
    {
        string text = $$"""{"type":"record","name":"Order","fields":[{"name":"{{field}}","type":"int","default":0}]}""";
        return (await _parts.WritesOf(_caller, default)
            .RegisterAsync($"{Stage.Topic}-value", new(SchemaFormat.Avro, text, []), normalize: false, default)).Schema.Id;
    }

    /// <summary>Returns the field of the schema with this id. Null for an unknown id.</summary>
    public async Task<string?> FindFieldAsync(int id) =>
        (await _parts.Keeper.ReadAsync()).Find(id) is { } schema ? (string?)JsonNode.Parse(schema.ReadText())!["fields"]![0]!["name"] : null;

    public string? FindProblem(string link, string topic) => _parts.Links.FindProblem(link, topic);

    public Task<string?> CatchUpAsync(string link, string topic, TopicId mirror, CancellationToken ct) =>
        _parts.Links.CatchUpAsync(link, topic, mirror, CancellationToken.None);

    // Does the work of the Kafka client and of the Kafka front end.
    private async Task<IReadOnlyDictionary<string, string>?> AskAsync(SimRegion source, string name)
    {
        try
        {
            string answer = await new SimConnection(_network, _process, _process.Random.Pick(source.World.Nodes))
                .CallAsync(broker => Of(broker).AnswerAsync(name), TimeSpan.FromSeconds(3));
            return new Dictionary<string, string> { [ISchemaAnswers.Fact] = answer };
        }
        catch (BrokerException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    private Task<string> AnswerAsync(string name) => name.StartsWith(ISchemaAnswers.Prefix, StringComparison.Ordinal)
        ? _answers.AnswerAsync(_caller, name[ISchemaAnswers.Prefix.Length..], default)
        : Task.FromResult("true");
}
