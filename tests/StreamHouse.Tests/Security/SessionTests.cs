using System.Net;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Security;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>What happens to open connections and streams when a right, a user or a token ends.</summary>
public sealed class SessionTests : IAsyncLifetime
{
    private readonly TestIssuer _issuer = new();
    private readonly string _keys = Path.GetTempFileName();
    private SecuredRig _rig = null!;
    private TopicDescription _topic = null!;

    public async ValueTask InitializeAsync()
    {
        await File.WriteAllTextAsync(_keys, _issuer.Keys, Ct);
        _rig = await SecuredRig.StartAsync(
            new SecurityOptions { TokenKeys = _keys, TokenIssuer = TestIssuer.Name, TokenAudience = TestIssuer.Audience });
        _topic = await _rig.Engine.CreateTopicAsync("t");
        await _rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.All, ResourceType.Topic, "t"));
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _issuer.Dispose();
        File.Delete(_keys);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Waiting_readers_get_no_record_after_their_right_or_their_user_is_gone(bool removesUser)
    {
        await _rig.Engine.AppendAsync(_topic, "public");
        RawClient kafka = await _rig.ConnectAsync("alice");
        await kafka.BeginAsync(RawClient.Frame(RawClient.FetchOf("t", 1, waitMs: RawClient.EndlessMs), 12, 1));
        Task<HttpResponseMessage> poll = _rig.HttpOf("alice").GetAsync(Relative("/v1/topics/t/partitions/0/records?offset=1&wait=60s"), Ct);
        using StreamReader events = new(await _rig.HttpOf("alice").GetStreamAsync(Relative("/v1/topics/t/events"), Ct));
        await using Consumer consumer = _rig.ClientOf("alice").CreateConsumer();
        consumer.Assign("t", ConsumerStart.Earliest);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(Ct);
        (await records.MoveNextAsync()).ShouldBeTrue();

        await (removesUser ? _rig.Rules.RemoveUserAsync("alice", Ct) : _rig.SetAclsAsync());
        await _rig.Engine.AppendAsync(_topic, "confidential");

        (await kafka.ReceiveAsync<FetchResponse>(12)).Response.Responses[0].Partitions[0].ErrorCode.ShouldBe(KafkaErrorCode.TopicAuthorizationFailed);
        (await poll).IsSuccessStatusCode.ShouldBeFalse();
        (await events.ReadToEndAsync(Ct)).ShouldNotContain("confidential");
        (await Should.ThrowAsync<StreamHouseException>(records.MoveNextAsync().AsTask())).Code
            .ShouldBe(removesUser ? StreamHouseErrorCode.Unauthenticated : StreamHouseErrorCode.TopicNotAuthorized);
    }

    [Fact]
    public async Task Removed_user_loses_its_connections_and_streams()
    {
        RawClient kafka = await _rig.ConnectAsync("alice");
        Producer producer = _rig.ClientOf("alice").CreateProducer();
        await producer.SendAsync("t", default, "before"u8.ToArray(), ct: Ct);

        await _rig.Rules.RemoveUserAsync("alice", Ct);

        await kafka.SendAsync(new MetadataRequest(), 9, 1);
        await kafka.ShouldBeClosedAsync();
        (await Should.ThrowAsync<StreamHouseException>(async () => await producer.SendAsync("t", default, "after"u8.ToArray(), ct: Ct))).Code
            .ShouldBe(StreamHouseErrorCode.Unauthenticated);
        (await _rig.Engine.ReadAllAsync(_topic)).ShouldBe(["0:before"]);
    }

    [Fact]
    public async Task Connection_of_a_removed_user_does_not_serve_a_new_user_of_its_name()
    {
        RawClient kafka = await _rig.ConnectAsync("alice");

        await _rig.Rules.RemoveUserAsync("alice", Ct);
        await _rig.Rules.AddUserAsync("alice", "another-secret", Ct);

        await kafka.SendAsync(new MetadataRequest(), 9, 1);
        await kafka.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Request_that_was_held_back_cannot_undo_a_change_of_the_password()
    {
        CheckedRules thief = new(_rig.CallerOf("alice"));

        await _rig.Rules.ChangePasswordAsync("alice", "another-secret", Ct);

        (await Should.ThrowAsync<BrokerException>(thief.ChangePasswordAsync("alice", "stolen-secret", Ct))).Code
            .ShouldBe(BrokerErrorCode.Unauthenticated);
    }

    [Fact]
    public async Task User_cannot_change_its_own_password_without_end()
    {
        _rig.Clock.Stop();
        LoginOptions login = new() { User = "alice", Password = "alice-secret" };
        await using StreamHouseClient alice = new(
            PatientClient.Options($"{_rig.Grpc.Address}") with { Login = login, Retry = PatientClient.NoRetry });
        for (int i = 0; i < 5; i++)
        {
            await new CheckedRules(_rig.CallerOf("alice")).ChangePasswordAsync("alice", "alice-secret", Ct);
        }

        (await Should.ThrowAsync<StreamHouseException>(alice.Security.ChangePasswordAsync("alice", "alice-secret", Ct))).Message
            .ShouldContain("too often");
    }

    [Fact]
    public async Task Fetch_session_serves_a_denied_topic_once_the_right_is_granted()
    {
        await _rig.Engine.AppendAsync(await _rig.Engine.CreateTopicAsync("other"), "record");
        RawClient alice = await _rig.ConnectAsync("alice");
        FetchRequest first = RawClient.FetchOf("other", 0);
        first.SessionEpoch = 0;
        FetchResponse denied = await alice.FetchAsync(first);

        await _rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, "other"));
        FetchResponse granted = await alice.FetchAsync(new FetchRequest { SessionId = denied.SessionId, SessionEpoch = 1 });

        denied.Responses[0].Partitions[0].ErrorCode.ShouldBe(KafkaErrorCode.TopicAuthorizationFailed);
        granted.ErrorCode.ShouldBe(KafkaErrorCode.None);
        granted.Responses[0].Partitions[0].HighWatermark.ShouldBe(1);
    }

    [Fact]
    public async Task Fetch_sessions_keep_few_names_that_their_clients_cannot_read()
    {
        RawClient alice = await _rig.ConnectAsync("alice");
        int room = new KafkaOptions().FetchSessionsMax / 10;
        async Task<FetchResponse> FetchAsync(string topic, int partitions, int session = 0, int epoch = 0)
        {
            FetchRequest request = RawClient.FetchOf(topic, 0);
            (request.SessionId, request.SessionEpoch) = (session, epoch);
            request.Topics[0].Partitions = [.. Enumerable.Range(0, partitions).Select(p => new FetchRequest.Partition { PartitionIndex = p })];
            return await alice.FetchAsync(request);
        }

        (await FetchAsync(new string('x', 300), 1)).SessionId.ShouldBe(0);
        (await FetchAsync("other", room + 1)).SessionId.ShouldBe(0);
        int full = (await FetchAsync("other", room)).SessionId;
        full.ShouldNotBe(0);
        (await FetchAsync("another", 1)).SessionId.ShouldBe(0);
        (await FetchAsync("t", 1)).SessionId.ShouldNotBe(0);

        // A session that grows beyond the limit ends, which makes room again.
        (await FetchAsync("another", 1, full, epoch: 1)).ErrorCode.ShouldBe(KafkaErrorCode.FetchSessionIdNotFound);
        (await FetchAsync("another", 1)).SessionId.ShouldNotBe(0);
    }

    [Fact]
    public async Task Old_password_stops_working_on_an_open_HTTP_connection()
    {
        HttpClient http = _rig.HttpOf("alice");
        (await http.GetAsync(Relative("/v1/topics"), Ct)).StatusCode.ShouldBe(HttpStatusCode.OK);

        await _rig.ClientOf("alice").Security.ChangePasswordAsync("alice", "a:new password", Ct);

        (await http.GetAsync(Relative("/v1/topics"), Ct)).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
        (await _rig.HttpOf("alice", "a:new password").GetAsync(Relative("/v1/topics"), Ct)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    [Fact]
    public async Task Expired_token_ends_a_connection_unless_the_client_has_a_new_one()
    {
        DateTimeOffset expiry = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() + 200);
        string token = _issuer.Issue("alice", claims => claims["exp"] = expiry.ToUnixTimeSeconds());
        (RawClient lazy, RawClient renewing) = (await _rig.ConnectAsync(null), await _rig.ConnectAsync(null));
        (await lazy.LogInAsync("", token, "OAUTHBEARER")).SessionLifetimeMs.ShouldBeInRange(1, 200_000);
        await renewing.LogInAsync("", token, "OAUTHBEARER");
        await using Producer producer = _rig.ClientOf(new LoginOptions { TokenProvider = _ => ValueTask.FromResult(token) }).CreateProducer();
        await producer.SendAsync("t", default, "first"u8.ToArray(), ct: Ct);

        token = _issuer.Issue("alice");
        _rig.Clock.Advance(TimeSpan.FromSeconds(201));

        await lazy.SendAsync(new MetadataRequest(), 9, 1);
        await lazy.ShouldBeClosedAsync();
        (await renewing.LogInAsync("", token, "OAUTHBEARER")).SessionLifetimeMs.ShouldBeGreaterThan(3_000_000);
        (await renewing.ProduceAsync("t", EngineRig.Batch(["second"]))).ErrorCode.ShouldBe(KafkaErrorCode.None);
        await producer.SendAsync("t", default, "third"u8.ToArray(), ct: Ct);
        (await _rig.Engine.ReadAllAsync(_topic)).ShouldBe(["0:first", "1:second", "2:third"]);
    }

    [Full]
    [Fact]
    public async Task Message_that_makes_a_parser_go_back_is_refused_at_once()
    {
        RawClient client = await _rig.ConnectAsync(null);
        await client.ShakeHandsAsync("OAUTHBEARER");
        string message = $"n,,\u0001auth=Bearer{new string(' ', 32_000)}\u0001{string.Concat(Enumerable.Repeat("a\u0001", 16_000))}";

        (await client.AuthenticateAsync(message).WaitAsync(TimeSpan.FromSeconds(5), PacedClock.Instance, Ct)).ErrorCode
            .ShouldBe(KafkaErrorCode.SaslAuthenticationFailed);
    }

    [Fact]
    public async Task Server_without_logins_cannot_change_the_users_of_a_cluster_that_has_them()
    {
        await using AccessControl open = TestAccess.Create(new SecurityOptions { Logins = false }, (IAccessStore)_rig.Engine.Store);
        CheckedRules stranger = new(new Caller(open, Login.Anonymous, new Origin(FrontEnd.Grpc, IPAddress.Loopback)));

        (await Should.ThrowAsync<BrokerException>(stranger.ChangePasswordAsync("admin", "mine from now", Ct))).Code
            .ShouldBe(BrokerErrorCode.ClusterNotAuthorized);
    }

    [Fact]
    public async Task Token_that_names_admin_is_not_the_first_administrator()
    {
        StreamHouseClient client = _rig.ClientOf(new LoginOptions { Token = _issuer.Issue("admin") });

        (await client.Security.WhoAmIAsync(Ct)).ShouldBe(new ClientIdentity("admin", "token", IsSuperUser: false, ServerHasLogins: true));
        (await Should.ThrowAsync<StreamHouseException>(client.Security.ChangePasswordAsync("admin", "mine from now", Ct))).Code
            .ShouldBe(StreamHouseErrorCode.ClusterNotAuthorized);
    }

    [Fact]
    public async Task Anonymous_clients_have_the_rights_of_their_ACLs_and_a_wrong_password_is_not_anonymous()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(new SecurityOptions { AllowAnonymous = true, SuperUsers = "User:bob" });
        await rig.Engine.CreateTopicAsync("t");
        await rig.SetAclsAsync(SecuredRig.Allow("ANONYMOUS", AclOperation.Read, ResourceType.Topic, "t"));
        RawClient anonymous = await rig.ConnectAsync(null);

        (await anonymous.FetchAsync(RawClient.FetchOf("t", 0))).Responses[0].Partitions[0].ErrorCode.ShouldBe(KafkaErrorCode.None);
        (await anonymous.ProduceAsync("t", EngineRig.Batch(["x"]))).ErrorCode.ShouldBe(KafkaErrorCode.TopicAuthorizationFailed);
        (await (await rig.ConnectAsync("bob")).ProduceAsync("t", EngineRig.Batch(["x"]))).ErrorCode.ShouldBe(KafkaErrorCode.None);
        (await rig.HttpOf(null).GetAsync(Relative("/v1/topics/t"), Ct)).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await rig.HttpOf("bob", "wrong").GetAsync(Relative("/v1/topics/t"), Ct)).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);
    }

    private static Uri Relative(string path) => new(path, UriKind.Relative);
}
