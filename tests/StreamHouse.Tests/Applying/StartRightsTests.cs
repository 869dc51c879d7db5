using StreamHouse.Cli.Shell;
using StreamHouse.Hosting.Applying.Remembering;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Tests.Clusters;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Applying;

/// <summary>A start revokes the rights that its file has dropped.</summary>
public sealed class StartRightsTests : ApplyRig
{
    [Fact]
    public async Task Dropped_right_is_revoked_unless_somebody_else_has_granted_it_too()
    {
        await using (await StartAsync(Readers("alice", "bob", "carol", "dave", "erin")))
        {
            await RunAsync("acl add carol read --topic salaries");
            await RunAsync("acl add frank read --topic salaries");
            await RunAsync("apply -f -", $"name: team\n{Readers("dave")}");
            await RunAsync("apply -f -", $"name: copy\n{Readers("erin")}");
            await RunAsync("apply -f -", "name: copy\nrights: []");
            Save("copy.yaml", Readers("alice", "bob", "carol", "dave", "erin"));
            await RunAsync("apply -f @copy.yaml");
        }

        await using EmbeddedServer server = await StartAsync(Readers("alice"));

        (await ListReadersAsync()).ShouldBe("alice carol dave frank");
        server.Log.ShouldContain("delete right bob: allow read on topic salaries");
        server.Log.ShouldMatch("carol .* also granted by hand");
        server.Log.ShouldMatch("dave .* the file 'team' declares it too");
    }

    [Fact]
    public async Task Dropped_denial_stays_until_somebody_consents()
    {
        await (await StartAsync("rights: [{user: bob, deny: read, topic: salaries}]")).DisposeAsync();
        Save("s.yaml", "rights: []");

        await using EmbeddedServer server = await StartAsync("rights: []");

        server.Log.ShouldMatch("deny read on topic salaries.* stays");
        (await RunAsync("apply -f @s.yaml --prune", exits: ExitCode.Failure)).Error.ShouldContain("This deletes a denial");
        (await RunAsync("acl list")).Output.ShouldContain("bob");
        await RunAsync("apply -f @s.yaml --prune --yes");
        (await RunAsync("acl list")).Output.ShouldNotContain("bob");
    }

    [Theory]
    [InlineData("s.yaml", "topics: []")]
    [InlineData("s.yaml", "rights:")]
    [InlineData("renamed.yaml", "rights: []")]
    public async Task Last_right_is_revoked(string name, string text)
    {
        await (await StartAsync(Readers("bob"))).DisposeAsync();

        await using EmbeddedServer server = await StartAsync(text, name);

        (await ListReadersAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Right_that_was_revoked_by_hand_returns_only_when_the_file_grants_it_anew()
    {
        await using (await StartAsync(Readers("bob")))
        {
            await RunAsync("acl remove bob read --topic salaries");
        }
        foreach (string file in (string[])[Readers("bob"), Readers("alice", "bob")])
        {
            await using EmbeddedServer server = await StartAsync(file);
            (await ListReadersAsync()).ShouldNotContain("bob");
            server.Log.ShouldContain("was revoked by hand");
        }
        await (await StartAsync(Readers("alice"))).DisposeAsync();

        await using EmbeddedServer last = await StartAsync(Readers("alice", "bob"));

        (await ListReadersAsync()).ShouldBe("alice bob");
    }

    // As after an upgrade: the right exists, but nothing says who has granted it.
    [Fact]
    public async Task File_adopts_a_right_of_unknown_origin()
    {
        await using (await StartAsync("{}"))
        {
            await RunAsync("apply -f -", Readers("bob"));
        }
        await (await StartAsync(Readers("bob"))).DisposeAsync();

        await using EmbeddedServer server = await StartAsync("{}");

        (await ListReadersAsync()).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("1a 2a 1b", "b")]
    [InlineData("1a 2a 1b 2a", "b")]
    [InlineData("1a 1b 2a", "b")]
    [InlineData("1a 2a 1b 1c 2b", "c")]
    [InlineData("1a 2a 1b 1a", "a")]
    [InlineData("1a 2a 1b 2b 1a 2b", "a")]
    [InlineData("1a 2a 1b 2b 1a 2a 2b", "b")]
    public void Older_version_becomes_the_newest_only_by_a_rollback(string starts, string newest) => starts.Split(' ')
        .Select(start => new FileStart(start[0], start[1..]))
        .Aggregate(new AppliedFile("s.yaml", "", IsOfStart: true), StartHistory.Note).Versions[0].ShouldBe(newest);

    [Theory]
    [InlineData("1a 2b 3a", "23", "b")]
    [InlineData("1a 2b 3a", "3", "a")]
    [InlineData("1a 2a 1b 2a", "2", "b")]
    public void Older_version_succeeds_only_on_a_later_server_that_outlives_the_newer(string starts, string running, string newest)
    {
        FileStart[] all = [.. starts.Split(' ').Select(start => new FileStart(start[0], start[1..]))];
        AppliedFile file = all.Aggregate(new AppliedFile("s.yaml", "", IsOfStart: true), StartHistory.Note);

        StartHistory.Succeed(file, all[^1], running.Select(id => (int)id).ToHashSet()).Versions[0].ShouldBe(newest);
    }

    [Fact]
    public void Stored_form_does_not_change()
    {
        AppliedFile file = new("s.yaml", "g", IsOfStart: true)
        {
            Declared = [Claim.OfSubject("a")], Dropped = ["b"], Versions = ["v"], Starts = [new FileStart(1, "v")], ChangedAt = DateTimeOffset.UnixEpoch,
        };

        new Rule { File = file }.Format().ShouldBe(
            """{"file":{"name":"s.yaml","agentGroup":"g","isOfStart":true,"declared":["subject:ypeBEsobvcr6wjGz"],"dropped":["b"],"versions":["v"],"""
            + """ "starts":[{"nodeId":1,"version":"v"}],"changedAt":"1970-01-01T00:00:00+00:00"}}""".TrimStart());
        new Rule { IsByHand = true }.Format().ShouldBe("""{"isByHand":true}""");
    }

    [Fact, Full]
    public async Task Node_that_restarts_with_the_old_file_during_a_rollout_changes_nothing()
    {
        Save("s.yaml", Readers("bob"));
        await using TestCluster cluster = TestSite.Quiet.With(Logins).With($"Apply={FilePath}").CreateCluster(3);
        await cluster.StartAllAsync(cluster.Site.Seeds);

        await RestartAsync(cluster.Site.Seeds[0], Readers("alice"));
        (await ListReadersAsync()).ShouldBe("alice");
        await RestartAsync(cluster.Site.Seeds[1], Readers("bob"));
        (await ListReadersAsync()).ShouldBe("alice");
        await RestartAsync(cluster.Site.Seeds[0], Readers("bob"));
        (await ListReadersAsync()).ShouldBe("bob");

        async Task RestartAsync(string node, string file)
        {
            await cluster.StopAsync(node);
            Save("s.yaml", file);
            await cluster.StartAsync(node);
            Use(cluster[node].Endpoints.Grpc, "admin");
            cluster[node].Running.NotApplied.ShouldBeEmpty();
        }
    }

    // As where each rollout replaces the servers by new ones.
    [Fact, Full]
    public async Task File_that_returns_to_an_earlier_text_revokes_the_right_once_the_servers_of_the_later_text_are_gone()
    {
        Save("s.yaml", Readers("alice"));
        await using TestCluster cluster = TestSite.Quiet.With(Logins).With($"Apply={FilePath}").CreateCluster(1);
        await cluster.StartAllAsync(cluster.Site.Seeds);
        Use(cluster[cluster.Site.Seeds[0]].Endpoints.Grpc, "admin");
        Save("s.yaml", Readers("alice", "bob"));
        await cluster.StartAsync("b");
        Save("s.yaml", Readers("alice"));
        await cluster.StartAsync("c");
        await Eventually.ValueAsync(ListReadersAsync, readers => readers == "alice bob");

        await cluster.StopAsync("b");

        await Eventually.ValueAsync(ListReadersAsync, readers => readers == "alice");
    }

    private static string Readers(params string[] users) =>
        $"rights: [{string.Join(", ", users.Select(user => $"{{user: {user}, allow: read, topic: salaries}}"))}]";

    private async Task<EmbeddedServer> StartAsync(string text, string name = "s.yaml")
    {
        Save(name, text);
        TestSite site = TestSite.Quiet.In(Path.Combine(Folder, "data")).With(Logins).With($"Apply={Path.Combine(Folder, name)}");
        EmbeddedServer server = await site.StartEmbeddedAsync();
        Use(server.Endpoints.Grpc, "admin");
        return server;
    }

    private async Task<string> ListReadersAsync() =>
        string.Join(' ', (await RunAsync("acl list -o json")).Json.AsArray().Select(acl => $"{acl!["principal"]}"["User:".Length..]).Order());
}
