using System.Diagnostics.Metrics;
using System.Net;
using System.Text;
using System.Text.Json;
using StreamHouse.Client;
using StreamHouse.Contracts.Groups;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

public sealed class AuditTests
{
    private const string Interval = GroupSettings.HeartbeatIntervalName;
    private static readonly Origin Here = new(FrontEnd.Kafka, IPAddress.Loopback);

    [Fact]
    public async Task Every_kind_of_action_is_in_the_log_and_in_the_topic_without_a_secret()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await ActAsync(rig);
        await Eventually.TrueAsync(() => rig.Audit.Any(e => Text(e, "action") == "remove_user"));

        // The rest needs streamctl and a whole server. BackupTests and RebuildTests find it in the log, and so do the registry's RightsTests.
        AuditAction.Names.Except(rig.Audit.Select(e => Text(e, "action"))).Order(StringComparer.Ordinal).ShouldBe(
        [
            "begin_backup", "change_schema_settings", "delete_schema", "end_backup", "import_schema", "rebuild_cluster", "register_schema",
            "restore_cluster",
        ]);
        string[] lines = [.. rig.Audit.Select(e => $"{Text(e, "protocol")} {Text(e, "user")} {Text(e, "action")} {Text(e, "resource")} "
            + $"{Text(e, "outcome")} {Text(e, "details")}")];
        lines.ShouldContain("kafka alice login Password failed The user name or the password is wrong.");
        lines.ShouldContain("kafka alice access t denied Write on Topic");
        lines.ShouldContain($"kafka admin change_group_settings g succeeded {Interval}=7000");
        lines.ShouldContain(line => line.StartsWith("kafka admin abort_transaction producer 7 failed", StringComparison.Ordinal));
        lines.ShouldContain("http admin create_topic t succeeded partitions=2, retention.ms=-1");
        lines.ShouldContain("http admin set_offsets g succeeded t:1=0");
        lines.ShouldContain("http admin replay_records u succeeded 1 of 1 records from t");
        lines.ShouldContain("http admin leave_node a failed InvalidRequest: force=true, successor=b");
        lines.ShouldContain("http admin create_mirror m failed UnknownMirror: acls=true, link=east, source=s");
        lines.ShouldContain(line => line.StartsWith("http admin promote_mirror m failed", StringComparison.Ordinal)
            && line.EndsWith(": forced", StringComparison.Ordinal));
        lines.Single(line => line.StartsWith("http admin split_topic hot", StringComparison.Ordinal)).ShouldEndWith("from 2 to 4, partitioner=crc32");
        lines.ShouldContain("grpc admin add_acl t succeeded Allow User:carol from * to Read on Topic 't'");
        lines.ShouldContain("grpc admin change_quotas user 'carol' succeeded producer_byte_rate=5");
        rig.Audit.ShouldAllBe(
            e => Text(e, "address") == "127.0.0.1" && e.GetProperty("time").GetDateTimeOffset() > DateTimeOffset.UtcNow.AddHours(-1));
        await Eventually.TrueAsync(async () => rig.Engine.Broker.Topics.Find("__audit") is { } topic
            && (await rig.Engine.ReadAllAsync(topic)).Select(record => record.Split(':', 2)[1]).Order()
                .SequenceEqual(rig.Audit.Select(e => e.GetRawText()).Order()));
        string metrics = await rig.HttpOf("admin").GetStringAsync(new Uri("/metrics", UriKind.Relative), Ct);
        string.Join('\n', [.. lines, .. rig.Log.All, metrics]).ShouldNotContain("-secret");
    }

    [Fact]
    public async Task Not_even_a_super_user_can_forge_or_remove_events()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.All, ResourceType.Topic, "*"));
        RawClient admin = await rig.ConnectAsync("admin");
        await Eventually.TrueAsync(() => rig.Engine.Broker.Topics.Find("__audit") is not null);
        const string Shorter = """{"config":{"retention.ms":1}}""";

        (await admin.ProduceAsync("__audit", EngineRig.Batch(["forged"]))).ErrorCode.ShouldBe(KafkaErrorCode.TopicAuthorizationFailed);
        (await SendAsync(rig, "admin", "DELETE /v1/topics/__audit")).ShouldBe(HttpStatusCode.Forbidden);
        (await SendAsync(rig, "admin", "DELETE /v1/topics/__audit/partitions/0/records?before=-1")).ShouldBe(HttpStatusCode.Forbidden);
        (await SendAsync(rig, "admin", """POST /v1/mirrors/__audit/failback {"link":"east"}""")).ShouldBe(HttpStatusCode.Forbidden);
        (await SendAsync(rig, "alice", $"PATCH /v1/topics/__audit {Shorter}")).ShouldBe(HttpStatusCode.Forbidden);
        (await SendAsync(rig, "alice", "GET /v1/topics/__audit/partitions/0/records")).ShouldBe(HttpStatusCode.OK);
        (await SendAsync(rig, "admin", $"PATCH /v1/topics/__audit {Shorter}")).ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public void Flood_is_summed_up_and_does_not_hide_another_address()
    {
        RepeatedEvents repeats = new();
        AuditEvent failed = new(AuditAction.Login, "", Here, "Password") { Outcome = AuditOutcome.Failed };

        int written = Enumerable.Range(0, 100_000).Count(i => repeats.Add(failed with { User = $"user-{i}" }));

        written.ShouldBeLessThan(100);
        repeats.Add(failed with { User = "bob", Origin = Here with { Address = IPAddress.Broadcast } }).ShouldBeTrue();
        (written + repeats.TakeSummaries().Sum(summary => summary.Count)).ShouldBe(100_000);
        repeats.TakeSummaries().ShouldBeEmpty();
    }

    [Fact]
    public void User_with_many_groups_does_not_hide_another_user()
    {
        RepeatedEvents repeats = new();
        AuditEvent commit = new(AuditAction.SetOffsets, "alice", Here, "");

        Enumerable.Range(0, 10_000).Count(i => repeats.Add(commit with { Resource = $"group-{i}" })).ShouldBeLessThan(100);

        repeats.Add(commit with { User = "bob" }).ShouldBeTrue();
    }

    [Fact]
    public async Task Flood_of_changes_is_refused_before_it_pushes_out_other_events()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        Caller alice = rig.CallerOf("alice"), bob = rig.CallerOf("bob");

        Task[] flood = [.. Enumerable.Range(0, 2000).Select(_ => ChangeAsync(alice))];

        flood.Count(change => !change.IsFaulted).ShouldBeInRange(700, 1500);
        await ChangeAsync(bob);

        static Task ChangeAsync(Caller caller) =>
            caller.AuditAsync(caller.Describe(AuditAction.DeleteRecords, "t", new string('x', 4000)), () => Task.CompletedTask);
    }

    [Fact]
    public async Task Commit_that_only_looks_like_a_members_is_recorded()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("t");

        await (await rig.ConnectAsync("admin")).CallAsync<OffsetCommitRequest, OffsetCommitResponse>(
            new() { GroupId = "g", GenerationIdOrMemberEpoch = -1, MemberId = "x", Topics = [new() { Name = "t", Partitions = [new()] }] }, 7);

        await Eventually.TrueAsync(() => rig.Audit.Any(e => Text(e, "action") == "set_offsets"));
    }

    [Fact]
    public async Task File_that_fails_blocks_no_change_and_gets_its_events_later()
    {
        string folder = Path.Combine(Path.GetTempPath(), $"streamhouse-audit-{Guid.NewGuid():N}"), path = Path.Combine(folder, "audit.jsonl");
        LogLines log = new();
        await using AuditLog audit = new(new SecurityMetrics(new Meter("test")), PacedClock.Instance, log);
        audit.Start("test", [new AuditFile(path, 4096)], TestAccess.Loops());

        await audit.RecordAsync(new AuditEvent(AuditAction.AddUser, "admin", Here, "line\nbreak \ud800"));
        await Eventually.TrueAsync(() => log.All.Length > 0);
        Directory.CreateDirectory(folder);

        await Eventually.TrueAsync(() => new FileInfo(path) is { Exists: true, Length: > 0 });
        Text(JsonElement.Parse((await File.ReadAllLinesAsync(path, Ct)).ShouldHaveSingleItem()), "resource").ShouldStartWith("line\nbreak");
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task File_ends_half_a_line_and_is_renamed_when_it_is_full()
    {
        string path = Path.GetTempFileName();
        await File.WriteAllTextAsync(path, "{\"half", Ct);
        AuditFile file = new(path, bytesMax: 10);

        await file.WriteAsync(["{\"a\":1}"u8.ToArray()], Ct);
        await file.WriteAsync(["{\"b\":2}"u8.ToArray()], Ct);

        (await File.ReadAllTextAsync(path + ".1", Ct), await File.ReadAllTextAsync(path, Ct)).ShouldBe(("{\"half\n{\"a\":1}\n", "{\"b\":2}\n"));
        Array.ForEach([path, path + ".1"], File.Delete);
    }

    private static string Text(JsonElement line, string name) => line.GetProperty(name).GetString()!;

    private static async Task ActAsync(SecuredRig rig)
    {
        await (await rig.ConnectAsync(null)).LogInAsync("alice", "wrong-secret");
        await (await rig.ConnectAsync("alice")).ProduceAsync("t", EngineRig.Batch(["x"]));
        RawClient admin = await rig.ConnectAsync("admin");
        await admin.CallAsync<AlterConfigsRequest, AlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = 4, Configs = [new() { Name = "ssl.key.password", Value = "key-secret" }] }] }, 2);
        await admin.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = 32, ResourceName = "g", Configs = [new() { Name = Interval, Value = "7000" }] }] }, 1);
        await Eventually.TrueAsync(() => rig.Engine.Broker.Topics.Find("__audit") is not null);
        await admin.CallAsync<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(
            new() { Markers = [new() { ProducerId = 7, Topics = [new() { Name = "__audit", PartitionIndexes = [0] }] }] }, 1);
        string[] requests =
        [
            """POST /v1/topics {"name":"t","partitions":2,"config":{"retention.ms":-1}}""",
            """PATCH /v1/topics/t {"partitions":3,"config":{"retention.ms":null}}""",
            """PUT /v1/groups/g/offsets {"offsets":[{"topic":"t","partition":1,"offset":0}]}""",
            """POST /v1/topics {"name":"u"}""", """POST /v1/topics/t/records {"records":[{"value":"x","partition":1}]}""",
            """POST /v1/topics/t/records/replay {"target":"u","positions":[{"partition":1,"offset":0}]}""",
            """PUT /v1/topics/t/records/masks {"paths":["$.a"]}""", """PUT /v1/topics/t/records/schema {"type":"avro","text":"\"int\""}""",
            "PUT /v1/topics/u/queues/q", "POST /v1/topics/u/queues/q/redrive", """POST /v1/topics/u/queues/q/reset {"to":"latest"}""",
            "POST /v1/topics/u/queues/q/discard", "DELETE /v1/topics/u/queues/q",
            "DELETE /v1/groups/g/offsets", "DELETE /v1/groups/g", "DELETE /v1/topics/t/partitions/0/records?before=-1",
            "DELETE /v1/cluster/assignments/t/0/pin", "PUT /v1/cluster/agents/a/drain", """POST /v1/cluster/rebalance {"dryRun":false}""",
            "DELETE /v1/cluster/replicas/t/0/move", """PUT /v1/cluster/replicas/t {"replicationFactor":3}""", "POST /v1/cluster/elections {}",
            """POST /v1/cluster/replicas/t/0/recover {"dryRun":false}""",
            """PATCH /v1/cluster/settings {"settings":{"num.partitions":"2"}}""", "DELETE /v1/topics/t",
            "PUT /v1/cluster/nodes/a/leave?successor=b&force=true", "DELETE /v1/cluster/nodes/a/leave",
            "POST /v1/checkpoints", """POST /v1/topics/u/branches {"name":"v"}""", """POST /v1/topics/u/restore {"at":"1s"}""",
            "POST /v1/topics/t/undelete {}",
            """POST /v1/mirrors {"link":"east","topic":"m","source":"s","acls":true}""", "POST /v1/mirrors/m/pause", "POST /v1/mirrors/m/resume",
            """POST /v1/mirrors/m/limit {"bytesPerSecond":5}""", """POST /v1/mirrors/m/promote {"mode":"forced"}""", "POST /v1/mirrors/m/reset",
            """POST /v1/mirrors/m/failback {"link":"east"}""", "DELETE /v1/mirrors/m", "DELETE /v1/mirrors?link=east&pattern=m.*",
            """POST /v1/topics {"name":"hot","partitions":2}""", """POST /v1/topics/hot/splits {"partitioner":"crc32","dryRun":true}""",
            """POST /v1/topics/hot/splits {"partitioner":"crc32"}""",
        ];
        foreach (string request in requests)
        {
            await SendAsync(rig, "admin", request);
        }
        SecurityAdmin security = rig.ClientOf("admin").Security;
        AccessRule[] rules = [new("User:carol", AccessOperation.Read, AccessResource.Topic, "t")];
        await security.AddUserAsync("carol", "carol-secret", Ct);
        await security.ChangePasswordAsync("carol", "other-secret", Ct);
        await security.AddAclsAsync(rules, Ct);
        await security.RemoveAclsAsync(rules, Ct);
        await security.ChangeQuotasAsync(new QuotaSubject("carol"), new Dictionary<string, double?> { ["producer_byte_rate"] = 5 }, Ct);
        await security.RemoveUserAsync("carol", Ct);
    }

    private static async Task<HttpStatusCode> SendAsync(SecuredRig rig, string user, string request)
    {
        string[] parts = request.Split(' ', 3);
        using HttpRequestMessage message = new(new HttpMethod(parts[0]), parts[1]);
        message.Content = parts.Length > 2 ? new StringContent(parts[2], Encoding.UTF8, "application/json") : null;
        using HttpResponseMessage response = await rig.HttpOf(user).SendAsync(message, Ct);
        return response.StatusCode;
    }
}
