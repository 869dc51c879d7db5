using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Client;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Inspection;

/// <summary>The real engine behind gRPC and HTTP, shared by the tests of a class. Each test uses names of its own.</summary>
public sealed class InspectionRig : IAsyncLifetime
{
    private HttpClient _http = null!;

    /// <summary>The super user's client.</summary>
    public StreamHouseClient Client { get; private set; } = null!;

    internal SecuredRig Server { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await SecuredRig.StartAsync();
        (Client, _http) = (Server.ClientOf("admin"), Server.HttpOf("admin"));
    }

    public ValueTask DisposeAsync() => Server.DisposeAsync();

    /// <summary>Sends a GET, or a POST if there is a body.</summary>
    public async Task<(int Status, JsonNode? Json)> CallAsync(string path, string? body = null)
    {
        using StringContent content = new(body ?? "", Encoding.UTF8, "application/json");
        using HttpResponseMessage response = await (body is null ? _http.GetAsync(path) : _http.PostAsync(path, content));
        return ((int)response.StatusCode, (int)response.StatusCode == 204 ? null : await response.Content.ReadFromJsonAsync<JsonNode>());
    }

    public async Task<JsonNode> ReadAsync(string path, string? body = null)
    {
        (int status, JsonNode? json) = await CallAsync(path, body);
        status.ShouldBe(200, json?.ToJsonString());
        return json!;
    }

    /// <summary>Creates a topic with ten records in each partition: five at 1 s after 1970, and five at 2 s.</summary>
    internal async Task<TopicDescription> FillAsync(string name, int partitions)
    {
        TopicDescription topic = await Server.Engine.Broker.TopicAdmin.CreateAsync(
            name, partitions, null, TopicConfig.Default.With("retention.ms", "-1"), CancellationToken.None);
        for (int partition = 0; partition < partitions; partition++)
        {
            await Server.Engine.Append(topic, EngineRig.Batch(["a", "b", "c", "d", "e"], timestamp: 1000), partition);
            await Server.Engine.Append(topic, EngineRig.Batch(["f", "g", "h", "i", "j"], timestamp: 2000), partition);
        }
        return topic;
    }

    /// <summary>Commits an offset in each of the first partitions.</summary>
    internal Task CommitAsync(string group, string topic, params long[] offsets) =>
        Client.Admin.CommitGroupOffsetsAsync(group, offsets.Select((offset, partition) => new GroupOffset(topic, partition, offset)));
}
