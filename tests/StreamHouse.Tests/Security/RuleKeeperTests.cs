using System.Net;
using System.Security.Cryptography;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Users;

namespace StreamHouse.Tests.Security;

public sealed class RuleKeeperTests
{
    private readonly MemoryAccessStore _store = new();

    [Fact]
    public void Changed_and_removed_rules_leave_nothing_behind()
    {
        var ann = User.WithPassword("ann", "a password");
        (Quota plain, Quota mapped) = (Rate("10.0.0.1", 1), Rate("::ffff:10.0.0.1", 2));
        AccessRules rules = Apply(AccessRules.None, changes => changes.Put(ann), changes => changes.Put(plain), changes => changes.Put(mapped));

        rules = Apply(rules, changes => changes.Put(ann with { Credentials = [ann.Credentials[1]] }), changes => changes.Put(plain with { Values = None() }));
        ann.Credentials.Select(c => rules.CredentialsOf(c.Mechanism).Count).ShouldBe([0, 1]);
        rules.Quotas.FindConnectionRate(IPAddress.Parse("10.0.0.1")).ShouldBe(2);

        rules = Apply(rules, changes => changes.Put(ann with { Credentials = [] }), changes => changes.Put(mapped with { Values = None() }));
        (rules.Users.Count, rules.Quotas.All.Count, rules.CredentialsOf(ann.Credentials[1].Mechanism).Count).ShouldBe((0, 0, 0));

        static Dictionary<string, double> None() => [];

        static Quota Rate(string ip, double rate) => new(new(Ip: ip), new Dictionary<string, double> { [QuotaKind.Connections.Name] = rate });

        static AccessRules Apply(AccessRules rules, params Action<RuleChanges>[] puts)
        {
            RuleChanges changes = new();
            Array.ForEach(puts, put => put(changes));
            return rules.Apply(changes);
        }
    }

    [Fact]
    public async Task Servers_that_change_rules_at_the_same_time_lose_none()
    {
        _store.BeforeAnswer = async _ => await Task.Yield();
        RuleKeeper[] servers = [new(_store), new(_store), new(_store)];

        await Task.WhenAll(Enumerable.Range(0, 90).Select(i => Task.Run(() => AddAsync(servers[i % 3], $"t{i}"), Ct)));

        (await servers[0].ReadAsync(Ct)).Acls.All.Count.ShouldBe(90);
    }

    [Fact]
    public async Task Slow_read_does_not_bring_back_a_removed_right()
    {
        using RuleKeeper other = new(_store), keeper = new(_store);
        await AddAsync(other, "t");
        TaskCompletionSource answer = new();
        _store.BeforeAnswer = _ => answer.Task;
        Task slow = keeper.PollAsync(Ct);
        _store.BeforeAnswer = _ => Task.CompletedTask;

        await keeper.ChangeAsync((rules, changes) => changes.Remove(rules.Acls.All.Single()), Ct);
        answer.SetResult();
        await slow;

        keeper.Current.Acls.All.ShouldBeEmpty();
    }

    [Fact]
    public async Task Change_whose_answer_is_lost_counts_after_the_next_poll_and_an_outage_keeps_the_rules()
    {
        using RuleKeeper keeper = new(_store);
        _store.BeforeAnswer = call => call == "change" ? throw new IOException("No answer.") : Task.CompletedTask;

        (await Should.ThrowAsync<BrokerException>(AddAsync(keeper, "t"))).Code.ShouldBe(BrokerErrorCode.TimedOut);
        await keeper.PollAsync(Ct);
        _store.BeforeAnswer = _ => throw new IOException("Away.");
        await keeper.PollAsync(Ct);

        keeper.Current.Acls.All.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Server_follows_the_rules_and_starts_while_an_older_node_leads_the_metadata()
    {
        using RuleKeeper keeper = new(_store), starting = new(_store);
        await AddAsync(keeper, "t");
        await _store.TryChangeAccessAsync(1, new Dictionary<string, string?> { [Rule.IdOf(keeper.Current.Acls.All.Single())] = null }, Ct);
        _store.IsOlder = true;

        await keeper.PollAsync(Ct);

        keeper.Current.Acls.All.ShouldBeEmpty();
        (await starting.ReadAsync(Ct)).Version.ShouldBe(2);
    }

    [Fact]
    public async Task Document_of_a_newer_version_is_ignored_and_kept()
    {
        await _store.TryChangeAccessAsync(0, new Dictionary<string, string?> { ["role:1"] = """{"role":{"name":"x"}}""" }, Ct);
        using RuleKeeper keeper = new(_store);

        await AddAsync(keeper, "t\0\"");

        (await _store.ReadAccessAsync(0, takesChanges: false, Ct))!.ById.Count.ShouldBe(2);
        (await new RuleKeeper(_store).ReadAsync(Ct)).Acls.All.Single().Name.ShouldBe("t\0\"");
    }

    /// <summary>A stored rule could not be removed any more if its id changed.</summary>
    [Fact]
    public void Stored_form_does_not_change()
    {
        const string Stored = """{"type":2,"name":"t","pattern":3,"principal":"User:a","host":"*","operation":3,"permission":3}""";
        Acl acl = SecuredRig.Allow("a", AclOperation.Read, ResourceType.Topic, "t");

        new Rule(acl).Format().ShouldBe($$"""{"acl":{{Stored}}}""");
        Rule.IdOf(acl).ShouldBe($"acl:{Hash(Stored)}");
        Rule.IdOf("a").ShouldBe($"user:{Hash("a")}");
        Rule.IdOf(new QuotaEntity("a", "")).ShouldBe($"quota:{Hash("""{"user":"a","clientId":""}""")}");
        new Rule(User: new User("a", [new(ScramMechanism.Sha512, 4096, [1], [2], [3])], IsSuper: true) { Id = Guid.Empty }).Format().ShouldBe(
            """{"user":{"name":"a","credentials":[{"mechanism":2,"iterations":4096,"salt":"AQ==","storedKey":"Ag==","serverKey":"Aw=="}],"""
            + $$$""" "isSuper":true,"id":"{{{Guid.Empty}}}"}}""".TrimStart());

        static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }

    private static Task AddAsync(RuleKeeper keeper, string topic) =>
        keeper.ChangeAsync((_, changes) => changes.Put(SecuredRig.Allow("alice", AclOperation.Read, ResourceType.Topic, topic)), Ct);
}
