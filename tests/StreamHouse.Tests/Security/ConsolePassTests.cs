using System.Buffers.Text;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Http;
using StreamHouse.Client;
using StreamHouse.Server.ConsoleHosting;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.Tests.Security;

/// <summary>The passes with which the web console acts for a person.</summary>
public sealed class ConsolePassTests
{
    private static readonly IPAddress Browser = IPAddress.Parse("10.9.8.7");

    [Fact]
    public async Task Host_acls_and_the_audit_log_see_the_browser()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Create, ResourceType.Topic, "*") with { Host = "10.9.0.0/16" });
        ConsoleHost host = HostOf(rig, new ConsoleOptions());
        string proof = await host.LogInAsync(RequestFrom(Browser), "alice", "alice-secret");
        IConsoleUser near = (await host.AdmitAsync(RequestFrom(Browser), proof))!;
        IConsoleUser far = (await host.AdmitAsync(RequestFrom(IPAddress.Parse("10.10.0.1")), proof))!;
        await using StreamHouseClient nearClient = near.CreateClient(), farClient = far.CreateClient();

        await nearClient.Admin.CreateTopicAsync(new NewTopic("near"));
        Task refused = farClient.Admin.CreateTopicAsync(new NewTopic("far"));

        (await Should.ThrowAsync<StreamHouseException>(refused)).Code.ShouldBe(StreamHouseErrorCode.TopicNotAuthorized);
        (near.MayAny(AccessOperation.Create, AccessResource.Topic), far.MayAny(AccessOperation.Create, AccessResource.Topic)).ShouldBe((true, false));
        await Eventually.TrueAsync(() => rig.Audit.Any(e => e.GetProperty("resource").GetString() == "near"));
        rig.Audit.Single(e => e.GetProperty("resource").GetString() == "near").GetProperty("address").GetString().ShouldBe("10.9.8.7");
    }

    [Fact]
    public async Task Logout_ends_the_cookie_and_its_open_tabs_but_no_other_login()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        ConsoleHost host = HostOf(rig, new ConsoleOptions());
        string proof = await host.LogInAsync(RequestFrom(Browser), "alice", "alice-secret");
        string other = await host.LogInAsync(RequestFrom(Browser), "alice", "alice-secret");
        IConsoleUser tab = (await host.AdmitAsync(RequestFrom(Browser), proof))!;
        await using StreamHouseClient client = tab.CreateClient();
        await client.Security.WhoAmIAsync();

        (await host.TryLogOutAsync(proof)).ShouldBeTrue();

        (tab.HasEnded, rig.Access.Passes.Read(proof) is null, rig.Access.Passes.Read(other) is null).ShouldBe((true, true, false));
        (await Should.ThrowAsync<StreamHouseException>(client.Security.WhoAmIAsync())).Code.ShouldBe(StreamHouseErrorCode.Unauthenticated);
    }

    [Fact]
    public void Many_logouts_stay_ended_in_a_bounded_document()
    {
        DateTimeOffset[] logins = [.. Enumerable.Range(0, 200).Select(i => DateTimeOffset.UnixEpoch.AddTicks(i * 7 % 200))];

        Logouts ended = logins.Aggregate(new Logouts("alice", [], null, default), (all, began) => all.With(began, began.AddHours(1)));
        Logouts stored = Rule.Parse(new Rule(Logouts: ended).Format()).Logouts!;

        (stored.Ended.Count, logins.All(stored.Covers), stored.Covers(logins.Max().AddTicks(1))).ShouldBe((Logouts.ListedMax, true, false));
    }

    [Fact]
    public async Task Forged_expired_and_outdated_passes_are_refused()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        Login alice = rig.CallerOf("alice").Login;
        string pass = rig.Access.Passes.Issue(alice, Browser);
        string content = Encoding.Latin1.GetString(Base64Url.DecodeFromChars(pass.AsSpan("console.".Length)));
        StreamHouseClient open = ClientOf(rig, pass);
        (await open.Security.WhoAmIAsync()).User.ShouldBe("alice");
        string[] wrong =
        [
            "console." + Base64Url.EncodeToString(Encoding.Latin1.GetBytes(content.Replace("10.9.8.7", "10.9.8.8", StringComparison.Ordinal))),
            "console.", "console.%%%", pass[..40],
            rig.Access.Passes.Issue(alice with { Expiry = DateTimeOffset.UtcNow.AddSeconds(-1) }, Browser),
            rig.Access.Passes.Issue(Login.Anonymous, Browser),
        ];

        foreach (string token in wrong)
        {
            await ShouldBeRefusedAsync(ClientOf(rig, token));
        }
        await rig.Rules.ChangePasswordAsync("alice", "another-secret", CancellationToken.None);
        await ShouldBeRefusedAsync(open);

        static async Task ShouldBeRefusedAsync(StreamHouseClient client) =>
            (await Should.ThrowAsync<StreamHouseException>(() => client.Security.WhoAmIAsync())).Code.ShouldBe(StreamHouseErrorCode.Unauthenticated);
    }

    /// <summary>A pass needs no private key, so it must not last as long as the certificate.</summary>
    [Fact]
    public async Task Pass_of_a_certificate_ends_with_the_login_lifetime()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        Login certified = new("alice", LoginMethod.Certificate, DateTimeOffset.UtcNow.AddYears(1));
        ConsoleHost host = HostOf(rig, new ConsoleOptions { LoginLifetime = TimeSpan.Zero });

        IConsoleUser? alice = await host.AdmitAsync(RequestFrom(Browser), rig.Access.Passes.Issue(certified, Browser));

        alice.ShouldNotBeNull().HasEnded.ShouldBeTrue();
    }

    [Fact]
    public async Task Read_only_pass_of_the_super_user_changes_nothing()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.Engine.CreateTopicAsync("orders");
        ConsoleHost host = HostOf(rig, new ConsoleOptions { ReadOnly = true });
        IConsoleUser admin = (await host.AdmitAsync(RequestFrom(Browser), await host.LogInAsync(RequestFrom(Browser), "admin", "admin-secret")))!;
        await using StreamHouseClient client = admin.CreateClient();
        await using Producer producer = client.CreateProducer();
        Func<Task>[] changes =
        [
            () => client.Admin.CreateTopicAsync(new NewTopic("fresh")),
            () => client.Admin.AlterTopicAsync("orders", new TopicChanges { Partitions = 5 }),
            () => client.Admin.DeleteTopicAsync("orders"),
            () => client.Admin.CommitGroupOffsetsAsync("billing", [new GroupOffset("orders", 0, 0)]),
            () => client.Admin.DeleteGroupAsync("billing"),
            () => client.Admin.DrainAgentAsync("any"),
            () => client.Security.AddUserAsync("carol", "carol-secret"),
            () => client.Security.ChangePasswordAsync("admin", "another-secret"),
            () => producer.SendAsync("orders", "k"u8, "v"u8).AsTask(),
        ];

        foreach (Func<Task> change in changes)
        {
            (await Should.ThrowAsync<StreamHouseException>(change)).Message.ShouldContain("This console is read-only");
        }
        (await client.Admin.GetTopicAsync("orders")).Partitions.Count.ShouldBe(1);
        admin.MayAny(AccessOperation.Create, AccessResource.Topic).ShouldBeFalse();
        admin.May(AccessOperation.Read, AccessResource.Topic, "orders").ShouldBeTrue();
    }

    [Fact]
    public async Task Guessing_at_the_console_slows_down_only_the_guessing_browser()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync(limits: new() { WrongPasswordsPerSecondMax = 0.001 });
        ConsoleHost host = HostOf(rig, new ConsoleOptions());
        await host.LogInAsync(RequestFrom(Browser), "alice", "alice-secret");

        UnauthorizedAccessException[] refusals = await Task.WhenAll(Enumerable.Range(0, 12).Select(
            _ => Should.ThrowAsync<UnauthorizedAccessException>(host.LogInAsync(RequestFrom(IPAddress.Parse("10.6.6.6")), "alice", "a guess"))));

        refusals.ShouldContain(e => e.Message.StartsWith("Too many logins have failed", StringComparison.Ordinal));
        (await host.LogInAsync(RequestFrom(Browser), "alice", "alice-secret")).ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Token_logs_in_but_its_name_does_not_make_it_the_super_user()
    {
        using TestIssuer issuer = new();
        using TempFile keys = new();
        await File.WriteAllTextAsync(keys.Path, issuer.Keys);
        await using SecuredRig rig = await SecuredRig.StartAsync(
            new SecurityOptions { TokenKeys = keys.Path, TokenIssuer = TestIssuer.Name, TokenAudience = TestIssuer.Audience });
        await rig.Access.Authenticator.Keys!.RefreshAsync();
        ConsoleHost host = HostOf(rig, new ConsoleOptions());

        IConsoleUser user = (await host.AdmitAsync(RequestFrom(Browser), await host.LogInAsync(RequestFrom(Browser), null, issuer.Issue("admin"))))!;

        await using StreamHouseClient client = user.CreateClient();
        (await client.Security.WhoAmIAsync()).ShouldBe(new ClientIdentity("admin", "token", IsSuperUser: false, ServerHasLogins: true));
        await Should.ThrowAsync<UnauthorizedAccessException>(host.LogInAsync(RequestFrom(Browser), null, "not a token"));
    }

    private static DefaultHttpContext RequestFrom(IPAddress browser) => new() { Connection = { RemoteIpAddress = browser } };

    private static ConsoleHost HostOf(SecuredRig rig, ConsoleOptions options)
    {
        IPEndPoint grpc = new(IPAddress.Loopback, rig.Grpc.Address.Port);
        ServerIdentity identity = new(null) { Listeners = [new(BoundListener.Grpc, "gRPC", grpc, () => 0)] };
        return new ConsoleHost(rig.Access, options, new ConsoleConnections(identity, rig.Engine.Broker.Cluster, peers: null), "__audit");
    }

    private static StreamHouseClient ClientOf(SecuredRig rig, string pass) => rig.ClientOf(new LoginOptions { Token = pass });
}
