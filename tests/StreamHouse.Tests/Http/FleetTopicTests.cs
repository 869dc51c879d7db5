using System.Net;
using System.Text.Json.Nodes;
using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Http;

/// <summary>HTTP requests about a topic whose partitions are spread over two servers.</summary>
public sealed class FleetTopicTests : IAsyncLifetime
{
    private const int Partitions = 4;

    private ClusterRig _rig = null!;
    private LocalBroker _asked = null!;
    private HttpTestServer _server = null!;
    private int[] _here = [];
    private int[] _elsewhere = [];

    public async ValueTask InitializeAsync()
    {
        _rig = await ClusterRig.StartAsync();
        await _rig.AddAsync("a");
        _asked = (await _rig.AddAsync("b")).Broker;
        await _rig.SettleAsync();
        TopicDescription topic = await _asked.TopicAdmin.CreateAsync("t", Partitions, null, TopicConfig.Default, Ct);
        await Eventually.TrueAsync(async () =>
        {
            await _asked.Cluster.ReadAsync(isFresh: true);
            _here = [.. _asked.Partitions.Describe(topic.Id).Where(p => p.Online).Select(p => p.Partition.Partition)];
            _elsewhere = [.. Enumerable.Range(0, Partitions).Where(p => _asked.Cluster.View!.LeaderOf(new TopicPartition(topic.Id, p)).Node?.AgentId == "a")];
            return _here.Length == Partitions / 2 && _elsewhere.Length == Partitions / 2;
        });
        _server = await HttpTestServer.StartAsync(_asked);
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task Offsets_name_the_leaders_of_the_other_partitions()
    {
        Answer answer = await _server.GetAsync("/v1/topics/t/offsets");

        answer.Status.ShouldBe(HttpStatusCode.OK, answer.Text);
        JsonArray offsets = answer.Json["offsets"]!.AsArray();
        offsets.Select(o => (int)o!["partition"]!).ShouldBe(Enumerable.Range(0, Partitions));
        _here.ShouldAllBe(p => (long?)offsets[p]!["offset"] == 0 && offsets[p]!["leader"] == null);
        _elsewhere.ShouldAllBe(p => offsets[p]!["offset"] == null && (string?)offsets[p]!["code"] == "NotLeader" && (string?)offsets[p]!["leader"] == "a:8080");
        (await _server.GetAsync($"/v1/topics/t/offsets?partition={_elsewhere[0]}"))
            .ShouldBeProblem(HttpStatusCode.MisdirectedRequest, BrokerErrorCode.NotLeader, "");
    }

    [Fact]
    public async Task Event_stream_follows_the_partitions_here_and_names_the_leaders_of_the_others()
    {
        await ProduceAsync("one");
        await ProduceAsync("two");
        ServerEvent first;
        await using (EventStream events = await EventStream.OpenAsync(_server, "/v1/topics/t/events?from=earliest"))
        {
            ShouldName(await events.ReadAsync(), _elsewhere);
            first = (await events.ReadAsync())!;
            first.Value.ShouldBe("one");
        }

        // As EventSource does after a lost connection.
        await using EventStream again = await EventStream.OpenAsync(_server, "/v1/topics/t/events?from=earliest", first.Id);
        ShouldName(await again.ReadAsync(), _elsewhere);
        (await again.ReadAsync())!.Value.ShouldBe("two");
        await _asked.DrainAsync(Ct);
        ServerEvent last = (await again.ReadAsync()).ShouldNotBeNull();
        (await again.ReadAsync()).ShouldBeNull();

        // The stream ends with the first move that it sees. The other partition may move a moment later, so the next stream names all.
        int[] moved = [.. _here.Intersect(last.Json["partitions"]!.AsArray().Select(p => (int)p!["partition"]!))];
        moved.ShouldNotBeEmpty(last.Data);
        ShouldName(last, moved);
        await Eventually.TrueAsync(async () => await _asked.Cluster.ReadAsync(isFresh: true) is { } view
            && _here.All(p => view.LeaderOf(new TopicPartition(_asked.Topics.Find("t")!.Id, p)).Node?.AgentId == "a"));
        await using EventStream third = await EventStream.OpenAsync(_server, "/v1/topics/t/events?from=earliest", first.Id);
        ShouldName(await third.ReadAsync(), [.. Enumerable.Range(0, Partitions)]);
        (await third.ReadAsync()).ShouldBeNull();
    }

    [Fact]
    public async Task Records_with_acks_0_for_a_partition_elsewhere_are_refused_with_their_leader()
    {
        Answer refusal = await _server.PostAsync(
            "/v1/topics/t/records?acks=0", $$"""{"records":[{"value":"v","partition":{{_elsewhere[0]}}}]}""");

        refusal.ShouldBeProblem(HttpStatusCode.MisdirectedRequest, BrokerErrorCode.NotLeader, "");
        ((string?)refusal.Json["records"]![0]!["leader"]).ShouldBe("a:8080");
    }

    [Fact]
    public async Task Event_stream_of_partitions_elsewhere_is_refused_with_their_leader()
    {
        Answer refusal = await _server.GetAsync($"/v1/topics/t/events?partitions={string.Join(',', _elsewhere)}");

        refusal.ShouldBeProblem(HttpStatusCode.MisdirectedRequest, BrokerErrorCode.NotLeader, "");
        ((string?)refusal.Json["leader"]).ShouldBe("a:8080");
    }

    private static void ShouldName(ServerEvent? told, int[] partitions)
    {
        told.ShouldNotBeNull().Kind.ShouldBe("elsewhere", told.Data);
        told.Json["partitions"]!.AsArray().Select(p => ((int)p!["partition"]!, (string?)p["leader"])).ShouldBe(partitions.Select(p => (p, (string?)"a:8080")));
    }

    private async Task ProduceAsync(string value)
    {
        Answer answer = await _server.PostAsync("/v1/topics/t/records", $$"""{"records":[{"value":"{{value}}","partition":{{_here[0]}}}]}""");
        answer.Status.ShouldBe(HttpStatusCode.OK, answer.Text);
    }
}
