using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Copying;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Links;

/// <summary>An ACL is written as <c>+alice Read Topic orders</c>. A minus denies, and <c>...</c> ends a prefix.</summary>
public sealed class AclFollowerTests : IAsyncDisposable
{
    private static readonly MirrorInfo Orders = new("copy", "east", "orders", MirroringState.Copying, null) { CopiesAcls = true, Groups = ".*" };

    private readonly MemoryAccessStore _store = new();
    private readonly AccessControl _access;
    private MirrorInfo[] _mirrors = [Orders];

    public AclFollowerTests() => _access = TestAccess.Create(new SecurityOptions { Logins = true }, _store);

    [Fact]
    public async Task Acls_that_cover_the_source_topic_become_literal_ones_on_the_mirror()
    {
        await FollowAsync(
            "+a Read Topic orders", "+b Write Topic or...", "-c All Topic *", "+d Read Topic other", "+d Read Topic copy", "+d Read Topic orders2...",
            "-* Write Topic orders", "-* Read Topic orders", "-e Write Topic orders", "+d Alter Cluster kafka-cluster", "+d Write TransactionalId *",
            "+d 99 Topic orders");

        await ShouldHaveAsync("+a Read Topic copy", "+b Write Topic copy", "-c All Topic copy", "-* Read Topic copy", "-e Write Topic copy");
    }

    [Fact]
    public void Denial_for_one_host_is_no_freeze()
    {
        Acl denial = Parse("-* Write Topic orders") with { Host = "127.0.0.9" };

        new AclTranslation([ToSource(denial)]).Of(Orders).ShouldBe([denial with { Name = "copy" }]);
    }

    [Fact]
    public void Denial_that_matches_nobody_here_keeps_out_the_allowances_that_it_may_limit()
    {
        Acl[] source = [Parse("-x Write Topic or...") with { Principal = "Group:interns" }, Parse("+a Write Topic *"), Parse("+a Read Topic *")];

        new AclTranslation([.. source.Select(ToSource)]).Of(Orders).Where(acl => acl.Permission == AclPermission.Allow)
            .ShouldBe([Parse("+a Read Topic copy")]);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData(".*", "+a *, +b app-..., +c app-7, +d other, -a app-...")]
    [InlineData("ap.*", "+a ap..., +b app-..., +c app-7, -a app-...")]
    [InlineData("^(app-1|x).*|other$", "+a app-1..., +a x..., +a other, +b app-1..., +d other, -a app-1...")]
    [InlineData(@"app-\d", "+a app-7, +b app-7, +c app-7, -a app-7")]
    [InlineData("app-7*", "+a app-7, +b app-7, +c app-7, -a app-7")]
    [InlineData("app.*x", "")]
    [InlineData(@"\*", "")]
    public async Task Group_acls_are_narrowed_to_the_pattern(string pattern, string expected)
    {
        _mirrors = [Orders with { Groups = pattern }];

        await FollowAsync("+a Read Group *", "+b Read Group app-...", "+c Read Group app-7", "+d Read Group other", "-a Read Group app-...");

        await ShouldHaveAsync([.. expected.Split(", ", StringSplitOptions.RemoveEmptyEntries).Select(acl => acl.Replace(" ", " Read Group "))]);
    }

    [Fact]
    public void No_random_pattern_grants_more_than_the_source_or_the_pattern()
    {
        Random random = new(34);
        string[] pieces = ["a", "b", "a", "b", ".*", "|", "(a|b)", "(ab|b.*)", ".", "b?", "a+", "[ab]", "$", "(?i)"];
        string[] names = ["a", "b", "aa", "ab", "ba", "bb", "aab", "aba", "bab", "a.", "c", "ac", "*"];
        int granted = 0;
        for (int round = 0; round < 200; round++)
        {
            string pattern = string.Concat(random.GetItems(pieces, random.Next(1, 4)));
            Acl[] source = [.. Enumerable.Range(0, 5).Select(
                _ => Parse($"{"++-"[random.Next(3)]}a Read Group {names[random.Next(names.Length)]}{(random.Next(2) == 0 ? "..." : "")}"))];
            Acl[] local = [.. new AclTranslation([.. source.Select(ToSource)]).Of(Orders with { Groups = pattern })];

            foreach (string name in names.Where(name => local.Any(acl => acl.AppliesTo(name))))
            {
                System.Text.RegularExpressions.Regex.IsMatch(name, $@"\A(?:{pattern})\z").ShouldBeTrue($"{pattern} {name}");
                Grants(local, name).ShouldBe(Grants(source, name), $"{pattern} {name}");
                granted += Grants(local, name) ? 1 : 0;
            }
        }
        granted.ShouldBeGreaterThan(50);

        static bool Grants(Acl[] acls, string name) =>
            acls.Where(acl => acl.AppliesTo(name)).Select(acl => acl.Permission).Distinct().ToArray() is [AclPermission.Allow];
    }

    [Fact]
    public async Task Acls_for_subjects_are_neither_copied_nor_removed()
    {
        await _access.Rules.ChangeAsync((_, changes) => changes.Put(Parse("+local Write Subject copy")), Ct);

        await FollowAsync("+a Read Topic orders", "+a Write Subject orders", "+a All Subject *");
        await ShouldHaveAsync("+a Read Topic copy", "+local Write Subject copy");
        await FollowAsync();
        await ShouldHaveAsync("+local Write Subject copy");
    }

    [Fact]
    public async Task A_removal_follows_and_local_acls_stay()
    {
        await _access.Rules.ChangeAsync((_, changes) => changes.Put(Parse("+local Read Topic copy")), Ct);
        await FollowAsync("+a Read Topic orders", "+b Read Topic orders", "+local Read Topic orders");
        long version = _access.Rules.Current.Version;
        await FollowAsync("+a Read Topic orders", "+b Read Topic orders", "+local Read Topic orders");
        _access.Rules.Current.Version.ShouldBe(version);

        await FollowAsync("+b Read Topic orders");

        await ShouldHaveAsync("+b Read Topic copy", "+local Read Topic copy");
    }

    [Theory]
    [InlineData(MirroringState.Paused)]
    [InlineData(MirroringState.Promoting)]
    [InlineData(MirroringState.Promoted)]
    public async Task A_mirror_that_has_stopped_keeps_its_acls_also_those_that_it_shares(MirroringState state)
    {
        MirrorInfo other = Orders with { Topic = "other", Source = "other" };
        _mirrors = [Orders, other, Orders with { Topic = "unasked", CopiesAcls = false }, Orders with { Topic = "far", Link = "west" }];
        await FollowAsync("+a Read Topic *", "+a Read Group billing");

        _mirrors = [Orders with { State = state }, other];
        await FollowAsync("+b Read Topic *");

        await ShouldHaveAsync("+a Read Topic copy", "+a Read Group billing", "+b Read Topic other");
    }

    [Fact]
    public async Task A_source_that_is_away_has_no_acls_or_too_many_changes_nothing()
    {
        await FollowAsync("+a Read Topic orders");
        SourceAcl huge = ToSource(Parse("+b Read Topic orders")) with { Principal = "User:" + new string('b', 9 << 20) };

        (await FollowAsync(() => throw new BrokerException(BrokerErrorCode.LinkFailed, "Away."))).ShouldBe("Away.");
        (await FollowAsync(() => Task.FromResult<IReadOnlyList<SourceAcl>?>(null))).ShouldBe("The source does not use ACLs.");
        (await FollowAsync(() => Task.FromResult<IReadOnlyList<SourceAcl>?>([huge])))!.ShouldContain("more than");

        await ShouldHaveAsync("+a Read Topic copy");
    }

    [Fact]
    public async Task A_slow_server_does_not_bring_a_removed_acl_back()
    {
        await FollowAsync("+a Read Topic orders");
        await using AccessControl slow = TestAccess.Create(new SecurityOptions { Logins = true }, _store);

        await FollowAsync(
            async () =>
            {
                await FollowAsync();
                return [ToSource(Parse("+a Read Topic orders")), ToSource(Parse("+b Read Topic orders"))];
            },
            slow);

        await ShouldHaveAsync();
    }

    [Fact]
    public async Task A_promotion_during_the_read_keeps_the_acls()
    {
        await FollowAsync("+a Read Topic orders");

        await FollowAsync(() =>
        {
            _mirrors = [Orders with { State = MirroringState.Promoted }];
            return Task.FromResult<IReadOnlyList<SourceAcl>?>([]);
        });

        await ShouldHaveAsync("+a Read Topic copy");
    }

    [Fact]
    public async Task A_copied_acl_is_stored_like_any_other_with_one_more_member()
    {
        await FollowAsync("+a Read Topic orders");
        Acl acl = Parse("+a Read Topic copy");

        (await _store.ReadAccessAsync(-1, takesChanges: false, Ct))!.ById[Rule.IdOf(acl)].ShouldBe(new Rule(acl).Format()[..^1] + ""","copiedFor":["copy"]}""");
    }

    public ValueTask DisposeAsync() => _access.DisposeAsync();

    private static Acl Parse(string text) => text[1..].Split(' ') is [var user, var operation, var type, var name]
        ? new Acl(
            Enum.Parse<ResourceType>(type), name.Replace("...", ""),
            name.EndsWith("...", StringComparison.Ordinal) ? PatternType.Prefixed : PatternType.Literal,
            $"User:{user}", "*", Enum.Parse<AclOperation>(operation), text[0] == '+' ? AclPermission.Allow : AclPermission.Deny)
        : throw new FormatException(text);

    private static SourceAcl ToSource(Acl acl) =>
        new((int)acl.Type, acl.Name, (int)acl.Pattern, acl.Principal, acl.Host, (int)acl.Operation, (int)acl.Permission);

    private async Task FollowAsync(params string[] source) =>
        (await FollowAsync(() => Task.FromResult<IReadOnlyList<SourceAcl>?>([.. source.Select(Parse).Select(ToSource)]))).ShouldBeNull();

    private Task<string?> FollowAsync(Func<Task<IReadOnlyList<SourceAcl>?>> read, AccessControl? server = null)
    {
        IMirrors mirrors = Proxy.Of<IMirrors>((method, _) =>
            method.Name == nameof(IMirrors.DescribeAsync) ? Task.FromResult(new MirrorsInfo([], _mirrors, [], [])) : read());
        return new AclFollower(mirrors, server ?? _access, NullLogger.Instance).FollowAsync("East", Ct);
    }

    private async Task ShouldHaveAsync(params string[] expected) =>
        AccessRules.Read((await _store.ReadAccessAsync(-1, takesChanges: false, Ct))!).Acls.All.ShouldBe(expected.Select(Parse), ignoreOrder: true);
}
