using System.Net;
using System.Text;
using System.Text.RegularExpressions;
using static StreamHouse.Services.Security.Rights.AclOperation;
using static StreamHouse.Tests.Security.Table.Need;
using static StreamHouse.Tests.Security.Table.RightsRow;

namespace StreamHouse.Tests.Security.Table;

/// <summary>The rights of all HTTP routes.</summary>
internal static class HttpRows
{
    private const string Group = RightsRow.Group;
    private const string OneOffset = $$"""{"offsets":[{"topic":"{{Topic}}","partition":0,"offset":0}]}""";
    private const string OneMove = $$"""{"moves":[{"topic":"{{Topic}}","partition":0,"from":0,"to":0}]}""";
    private const string OneTopic = $$"""{"topics":[{"topic":"{{Topic}}"}],"to":"latest"}""";

    public static RightsRow[] All { get; } =
    [
        Shows("GET /v1/topics", Topic, OnTopic(Describe)),
        Row($$"""POST /v1/topics {"name":"{{NewTopic}}"}""", OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row("GET /v1/topics/{topic}", OnTopic(Describe)),
        Shows("GET /v1/topics/{topic}", "max.message.bytes", OnTopic(Describe), OnTopic(DescribeConfigs)),
        Row("PATCH /v1/topics/{topic} {}", OnTopic(Describe)),
        Row("""PATCH /v1/topics/{topic} {"partitions":2}""", OnTopic(Alter)),
        Row("""PATCH /v1/topics/{topic} {"config":{"retention.ms":-1}}""", OnTopic(AlterConfigs)),
        Row("""PATCH /v1/topics/{topic} {"partitions":2,"config":{"retention.ms":-1}}""", OnTopic(Alter), OnTopic(AlterConfigs)),
        Row("DELETE /v1/topics/{topic}", OnTopic(Delete) | OnCluster(Delete)),
        Row("""POST /v1/topics/{topic}/records {"records":[{"value":"x"}]}""", OnTopic(Write)),
        Row("GET /v1/topics/{topic}/records", OnTopic(Read)),
        Row("GET /v1/topics/{topic}/records/events", OnTopic(Read)),
        Row("GET /v1/topics/{topic}/records/lines", OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/records/lookup {"positions":[]}""", OnTopic(Read)),
        Row($$"""POST /v1/topics/{topic}/records/replay {"target":"{{NewTopic}}","positions":[]}""", OnTopic(Read), OnTopic(Write, NewTopic)),
        Row("GET /v1/topics/{topic}/records/rules", OnTopic(Read)),
        Row("""PUT /v1/topics/{topic}/records/schema {"type":"","text":""}""", OnTopic(AlterConfigs)),
        Row("DELETE /v1/topics/{topic}/records/schema", OnTopic(AlterConfigs)),
        Row("PUT /v1/topics/{topic}/records/masks {}", OnTopic(AlterConfigs)),
        Row("GET /v1/topics/{topic}/partitions/{partition}/records", OnTopic(Read)),
        Row("DELETE /v1/topics/{topic}/partitions/{partition}/records?before=0", OnTopic(Delete)),
        Row("GET /v1/topics/{topic}/partitions/{partition}/segments", OnTopic(Describe)),
        Row("GET /v1/topics/{topic}/offsets", OnTopic(Describe)),
        Row("GET /v1/topics/{topic}/partitions", OnTopic(Describe)),
        Row("GET /v1/topics/{topic}/settings", OnTopic(DescribeConfigs)),
        Row("GET /v1/topics/{topic}/objects", OnTopic(Describe)),
        Row("GET /v1/topics/{topic}/events", OnTopic(Read)),

        Shows("GET /v1/groups", Group, OnGroup(Describe) | OnCluster(Describe)),
        Row("GET /v1/groups/{group}", OnGroup(Describe)),
        Row("DELETE /v1/groups/{group}", OnGroup(Delete)),
        Shows("GET /v1/groups/{group}/lag", Topic, OnGroup(Describe), OnTopic(Describe)),
        Row("GET /v1/groups/{group}/lag?topic={topic}", OnGroup(Describe), OnTopic(Describe)),
        Shows("GET /v1/groups/{group}/offsets", Topic, OnGroup(Describe), OnTopic(Describe)),
        Row($"PUT /v1/groups/{{group}}/offsets {OneOffset}", OnGroup(Read), OnTopic(Read)),
        Row("DELETE /v1/groups/{group}/offsets", OnGroup(Delete), OnTopic(Read)),
        Shows("GET /v1/lag", Group, OnGroup(Describe)),
        Row("GET /v1/groups/{group}/members", OnGroup(Describe)),
        Row($"POST /v1/groups/{{group}}/reset/preview {OneTopic}", OnGroup(Describe), OnTopic(Describe)),
        Shows("""POST /v1/groups/{group}/reset/preview {"to":"latest"}""", Topic, OnGroup(Describe), OnTopic(Describe)),
        Row($"POST /v1/groups/{{group}}/reset {OneMove}", OnGroup(Read), OnTopic(Read)),
        Row($"POST /v1/groups/{{group}}/reset/undo {OneMove}", OnGroup(Read), OnTopic(Read)),

        Row("GET /v1/cluster", OnCluster(Describe)),
        Row("GET /v1/cluster/agents", OnCluster(Describe)),
        Row("GET /v1/cluster/agents/{agent}", OnCluster(Describe)),
        Row("PUT /v1/cluster/agents/{agent}/drain", OnCluster(Alter)),
        Row("DELETE /v1/cluster/agents/{agent}/drain", OnCluster(Alter)),
        Row("GET /v1/cluster/nodes", OnCluster(Describe)),
        Row("GET /v1/cluster/nodes/{node}/check", OnCluster(Describe)),
        Row("PUT /v1/cluster/nodes/{node}/leave", OnCluster(Alter)),
        Row("DELETE /v1/cluster/nodes/{node}/leave", OnCluster(Alter)),
        Row("GET /v1/checkpoints", OnCluster(Describe)),
        Row("POST /v1/checkpoints", OnCluster(Alter)),
        Row("GET /v1/deleted-topics"),
        Row("GET /v1/topics/{topic}/branches", OnTopic(Describe)),
        Row($$"""POST /v1/topics/{topic}/branches {"name":"{{NewTopic}}"}""", OnTopic(Read), OnTopic(Create, NewTopic) | OnCluster(Create)),
        Row("POST /v1/topics/{topic}/undelete {}", OnTopic(Read), OnTopic(Create) | OnCluster(Create)),
        Row("""POST /v1/topics/{topic}/restore {"at":"1m"}""", OnTopic(Read), OnTopic(Create) | OnCluster(Create), OnTopic(Delete) | OnCluster(Delete)),
        Row("GET /v1/mirrors", OnCluster(Describe)),
        Row("GET /v1/mirrors/{topic}", OnCluster(Describe), OnTopic(Describe)),
        Row("""POST /v1/mirrors {"link":"east","topic":"copy"}""", OnCluster(Alter)),
        Row("POST /v1/mirrors/{topic}/pause", OnCluster(Alter)),
        Row("POST /v1/mirrors/{topic}/resume", OnCluster(Alter)),
        Row("""POST /v1/mirrors/{topic}/limit {"bytesPerSecond":1}""", OnCluster(Alter)),
        Row("POST /v1/mirrors/{topic}/promote {}", OnCluster(Alter)),
        Row("POST /v1/mirrors/{topic}/reset", OnCluster(Alter)),
        Row("""POST /v1/mirrors/{topic}/failback {"link":"east"}""", OnCluster(Alter)),
        Row("DELETE /v1/mirrors/{topic}", OnCluster(Alter)),
        Row("DELETE /v1/mirrors", OnCluster(Alter)),
        Row("GET /v1/cluster/loads", OnCluster(Describe)),
        Row("GET /v1/cluster/balance", OnCluster(Describe)),
        Row("GET /v1/groups/{group}/allow-unordered", OnGroup(DescribeConfigs)),
        Row("""POST /v1/groups/{group}/allow-unordered {"allowed":false}""", OnGroup(AlterConfigs)),
        Row("GET /v1/topics/{topic}/splits", OnTopic(Describe)),
        Row("""POST /v1/topics/{topic}/splits {"partitioner":"murmur2"}""", OnTopic(Alter)),
        Row("""POST /v1/topics/{topic}/splits {"dryRun":true}""", OnTopic(Alter)),
        Row("GET /v1/cluster/assignments", OnCluster(Describe)),
        Row("""PUT /v1/cluster/assignments/{topic}/{partition}/pin {"agent":"a"}""", OnCluster(Alter)),
        Row("DELETE /v1/cluster/assignments/{topic}/{partition}/pin", OnCluster(Alter)),
        Row("POST /v1/cluster/rebalance {}", OnCluster(Alter)),
        Row("GET /v1/cluster/replicas", OnCluster(Describe)),
        Row("PUT /v1/cluster/replicas/{topic} {}", OnCluster(Alter)),
        Row("PUT /v1/cluster/replicas/{topic}/{partition}/move {}", OnCluster(Alter)),
        Row("DELETE /v1/cluster/replicas/{topic}/{partition}/move", OnCluster(Alter)),
        Row("DELETE /v1/cluster/replicas/{topic}/{partition}/last-move", OnCluster(Alter)),
        Row("POST /v1/cluster/replicas/{topic}/{partition}/recover {}", OnCluster(Alter)),
        Row("POST /v1/cluster/elections {}", OnCluster(Alter)),
        Row("GET /v1/cluster/settings", OnCluster(DescribeConfigs)),
        Row("""PATCH /v1/cluster/settings {"settings":{}}""", OnCluster(AlterConfigs)),
        Row("GET /v1/cluster/events", OnCluster(Describe)),
        Row("GET /v1/cluster/timeline", OnCluster(Describe)),
        Row("GET /v1/cluster/timeline/events", OnCluster(Describe)),
        Row("GET /v1/overview", OnCluster(Describe)),
        Row("GET /v1/overview/events", OnCluster(Describe)),
        Row("GET /v1/health", OnCluster(Describe)),
        Row("GET /v1/rates"),
        Row("GET /v1/rates/events"),
        Row("GET /v1/latency", OnCluster(Describe)),
        Row("GET /v1/latency/events", OnCluster(Describe)),
        Row("GET /v1/cost", OnCluster(Describe)),
        Row("GET /v1/status", OnCluster(Describe)),
        Row("GET /metrics", OnCluster(Describe)),

        Row("GET /v1/queues?topic={topic}", OnTopic(Describe)),
        Row("PUT /v1/topics/{topic}/queues/{group}", OnGroup(Read), OnTopic(Read)),
        Row("""PUT /v1/topics/{topic}/queues/{group} {"settings":{"streamhouse.order":"key"}}""",
            OnGroup(Read), OnTopic(Read), OnGroup(AlterConfigs)),
        Row("GET /v1/topics/{topic}/queues/{group}", OnGroup(Describe), OnTopic(Describe)),
        Row("DELETE /v1/topics/{topic}/queues/{group}", OnGroup(Delete), OnTopic(Read)),
        Row("POST /v1/topics/{topic}/queues/{group}/receive", OnGroup(Read), OnTopic(Read)),
        Row("POST /v1/topics/{topic}/queues/{group}/redrive", OnGroup(Read), OnTopic(Read)),
        Row("POST /v1/topics/{topic}/queues/{group}/discard", OnGroup(Read), OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/queues/{group}/reset {"to":"latest"}""", OnGroup(Read), OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/queues/{group}/ack {"receipts":[]}""", OnGroup(Read), OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/queues/{group}/release {"receipts":[]}""", OnGroup(Read), OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/queues/{group}/reject {"receipts":[]}""", OnGroup(Read), OnTopic(Read)),
        Row("""POST /v1/topics/{topic}/queues/{group}/renew {"receipts":[]}""", OnGroup(Read), OnTopic(Read)),

        Row("GET /"),
        Row("HEAD /"),
        Row("GET /guides/{**page}"),
        Row("HEAD /guides/{**page}"),
        Row("GET /openapi/{documentName}.json"),
        Row("GET /v1/audit", OnTopic(Read, "__audit")),
        Row("GET /health/live") with { IsPublic = true },
        Row("GET /health/ready") with { IsPublic = true },
    ];

    private static RightsRow Row(string request, params Need[] needs) => Shows(request, null, needs);

    private static RightsRow Shows(string request, string? shows, params Need[] needs)
    {
        string[] parts = request.Split(' ', 3);
        string path = Regex.Replace(parts[1], @"\{\**(\w+)\}", name => name.Groups[1].Value switch
        {
            "topic" => Topic,
            "group" => Group,
            "page" => "kafka",
            "documentName" => "v1",
            _ => "0",
        });
        return new RightsRow($"{parts[0]} {parts[1].Split('?')[0]}", SendAsync, needs);

        async Task<Verdict> SendAsync(SecuredRig rig, string? user)
        {
            using HttpClient http = rig.HttpOf(user);
            using HttpRequestMessage message = new(new HttpMethod(parts[0]), path);
            message.Content = parts.Length > 2 ? new StringContent(parts[2], Encoding.UTF8, "application/json") : null;
            using HttpResponseMessage response = await http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead);
            ((int)response.StatusCode).ShouldBeLessThan(500, request);
            return response.StatusCode switch
            {
                HttpStatusCode.Unauthorized => Verdict.NeedsLogin,
                HttpStatusCode.Forbidden => Verdict.Denied,
                _ => shows is null ? Verdict.Served : Judge(await response.Content.ReadAsByteArrayAsync(), shows),
            };
        }
    }
}
