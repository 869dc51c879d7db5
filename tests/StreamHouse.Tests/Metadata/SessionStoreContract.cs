using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Metadata;

/// <summary>Sessions, and the changes that processes follow.</summary>
public abstract class SessionStoreContract : MetadataStoreContract
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public async Task A_registered_process_is_listed_with_all_it_said()
    {
        Dictionary<string, string> endpoints = new() { ["grpc"] = "10.0.0.1:1", ["kafka-public"] = "example.org:9092" };
        Session session = new(Id(1), "a", endpoints) { Zone = "z1", AgentGroup = "red", Capacity = 3, Version = "1.2" };

        int number = await Store.RegisterSessionAsync(session, Ttl, Ct);

        ClusterNode node = (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem();
        (node.Session with { Endpoints = endpoints }).ShouldBe(session);
        node.Session.Endpoints.ShouldBe(endpoints, ignoreOrder: true);
        (node.NodeId, node.IsDraining, node.HasExpired, node.Report.ObjectWrittenAgo).ShouldBe((number, false, false, null));
        node.Report.Unreachable.ShouldBeEmpty();
    }

    [Fact]
    public async Task The_address_of_API_servers_keeps_its_broker_id_and_no_two_addresses_have_the_same()
    {
        (await JoinAsync(1, "a", "lb:9092")).ShouldBe(1);
        (await JoinAsync(2, "b", "LB:9092")).ShouldBe(1);
        (await JoinAsync(3, "c", "c:9092")).ShouldBe(3);
        await Store.CloseSessionAsync(Id(1), Ct);
        await Store.CloseSessionAsync(Id(2), Ct);

        (await JoinAsync(4, "d", "lb:9092")).ShouldBe(1, "all earlier servers of the address have left");
        (await JoinAsync(5, "a", "a:9092")).ShouldBe(5, "its number stays with the shared address");

        async Task<int> JoinAsync(int process, string agent, string address)
        {
            Session session = new(Id(process), agent, new Dictionary<string, string> { ["kafka-internal"] = address }) { Capacity = 0 };
            await Store.RegisterSessionAsync(session, Ttl, Ct);
            return (await Store.ListNodesAsync(Ct)).Single(n => n.AgentId == agent).BrokerIdAt("kafka-internal");
        }
    }

    [Fact]
    public async Task An_agent_keeps_its_number()
    {
        (await RegisterAsync(Id(1), Ttl, "a")).ShouldBe(1);
        (await RegisterAsync(Id(2), Ttl, "b")).ShouldBe(2);
        await Store.CloseSessionAsync(Id(1), Ct);

        (await RegisterAsync(Id(3), Ttl, "c")).ShouldBe(3);
        (await RegisterAsync(Id(4), Ttl, "a")).ShouldBe(1);
        (await Store.ListNodesAsync(Ct)).Select(n => (n.NodeId, n.AgentId)).ShouldBe([(1, "a"), (2, "b"), (3, "c")]);
    }

    [Fact]
    public async Task The_newest_process_of_an_agent_ends_the_older_one_and_frees_its_leases()
    {
        TopicPartition partition = new((await CreateTopicAsync()).Id, 0);
        await RegisterAsync(Id(1), Ttl, "a");
        Lease held = await TakeAsync(partition, Id(1));

        await RegisterAsync(Id(2), Ttl, "a");

        (await RenewAsync(Id(1))).Outcome.ShouldBe(RenewalOutcome.Ended);
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(Id(2));
        (await Store.TakeLeasesAsync(Id(2), [new(partition, held.Epoch)], Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_session_expires_a_time_to_live_after_its_last_renewal()
    {
        await RegisterAsync(Id(1), Ttl);
        Clock.Advance(Ttl / 2);
        (await RenewAsync(Id(1))).ShouldBe(SessionRenewal.Renewed);

        Clock.Advance(Ttl - Moment);
        (await Store.ListNodesAsync(Ct)).Single().HasExpired.ShouldBeFalse();
        (await Store.ReadChangesAsync(0, Ct)).HasExpiredSessions.ShouldBeFalse();
        Clock.Advance(Moment);
        (await Store.ListNodesAsync(Ct)).Single().HasExpired.ShouldBeTrue();
        (await Store.ReadChangesAsync(0, Ct)).HasExpiredSessions.ShouldBeTrue();
    }

    [Fact]
    public async Task A_session_without_time_to_live_never_expires()
    {
        await RegisterAsync(Id(1), timeToLive: null);
        await RegisterSteadyAsync(Id(2));

        Clock.Advance(TimeSpan.FromDays(4000));
        await RegisterSteadyAsync(Id(3));

        (await Store.EndExpiredSessionsAsync(Id(3), Ttl, Ct)).ShouldBe(1);
        (await Store.ListNodesAsync(Ct)).Select(n => n.Incarnation).ShouldBe([Id(1), Id(3)]);
    }

    [Fact]
    public async Task An_expired_session_is_revived_with_the_leases_that_it_still_holds()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 3);
        TopicDescription gone = await CreateTopicAsync("gone");
        await RegisterAsync(Id(1), Ttl);
        Lease kept = await TakeAsync(new(topic.Id, 0), Id(1));
        await TakeAsync(new(topic.Id, 1), Id(1));
        await TakeAsync(new(topic.Id, 1), Id(2));
        await TakeAsync(new(gone.Id, 0), Id(1));
        await Store.DeleteTopicAsync(gone.Id, Ct);
        Clock.Advance(Ttl * 6);

        SessionRenewal renewal = await RenewAsync(Id(1));

        renewal.Outcome.ShouldBe(RenewalOutcome.Revived);
        renewal.Leases.ShouldBe([kept]);
        (await RenewAsync(Id(1))).ShouldBe(SessionRenewal.Renewed);
    }

    [Fact]
    public async Task A_process_does_not_judge_the_sessions_of_another_agent_group()
    {
        await RegisterAsync(Id(1), Ttl, group: "production");
        await RegisterSteadyAsync(Id(2));

        ClusterChanges changes = await Store.ReadChangesAsync(0, Ct);

        new AgentGroupScope("production").Filter(changes, ClusterView.Unknown).HasExpiredSessions.ShouldBeTrue();
        new AgentGroupScope("").Filter(changes, ClusterView.Unknown).HasExpiredSessions.ShouldBeFalse();
        (await Store.EndExpiredSessionsAsync(Id(2), Ttl, Ct)).ShouldBe(0);
        (await RenewAsync(Id(1))).Outcome.ShouldBe(RenewalOutcome.Revived);
    }

    [Theory]
    [InlineData("api", "other:9092", "Cluster:AgentId")]
    [InlineData("other", "lb:9092", "AdvertisedHost")]
    public async Task A_process_gets_neither_name_nor_address_of_one_in_another_agent_group(string agent, string address, string advice)
    {
        await Store.RegisterSessionAsync(Api(1, "api", "lb:9092", "production"), Ttl, Ct);

        (await Should.ThrowAsync<RegistrationRefusedException>(Store.RegisterSessionAsync(Api(2, agent, address, "staging"), Ttl, Ct)))
            .Message.ShouldContain(advice);
        (await RenewAsync(Id(1))).ShouldBe(SessionRenewal.Renewed);

        static Session Api(int id, string name, string at, string group) =>
            new(Id(id), name, new Dictionary<string, string> { ["kafka-internal"] = at }) { AgentGroup = group, Capacity = 0 };
    }

    [Fact]
    public async Task An_agent_group_owns_only_the_objects_of_its_topics()
    {
        Lease lease = await LedPartitionAsync();
        ObjectCommit commit = Commit(Id(1), Slice(lease.Partition, lease.Epoch, 0, 1));
        await Store.CommitAsync(commit, Ct);
        (await Store.OwnsObjectAsync("", Id(9), Ct)).ShouldBeTrue("no other group can have written it");

        await CreateTopicAsync(group: "staging");

        (await Store.OwnsObjectAsync("", commit.ObjectId, Ct)).ShouldBeTrue();
        (await Store.OwnsObjectAsync("staging", commit.ObjectId, Ct)).ShouldBeFalse();
        (await Store.OwnsObjectAsync("", Id(9), Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_session_that_was_ended_is_not_revived()
    {
        await RegisterAsync(Id(1), Ttl);
        await RegisterSteadyAsync(Id(2));
        (await Store.EndExpiredSessionsAsync(Id(2), Ttl, Ct)).ShouldBe(1);

        (await RenewAsync(Id(1))).ShouldBe(SessionRenewal.Ended);
        (await RenewAsync(Id(7))).ShouldBe(SessionRenewal.Ended);
        (await Store.ListNodesAsync(Ct)).Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_closed_session_frees_its_leases_and_no_others()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        Lease closed = await TakeAsync(new(topic.Id, 0), Id(1));
        Lease other = await TakeAsync(new(topic.Id, 1), Id(2));
        await RegisterAsync(Id(3), Ttl);

        (await Store.CloseSessionAsync(Id(1), Ct)).ShouldBeTrue();
        (await Store.CloseSessionAsync(Id(1), Ct)).ShouldBeFalse();

        (await RenewAsync(Id(1))).ShouldBe(SessionRenewal.Ended);
        (await Store.TakeLeasesAsync(Id(3), [new(closed.Partition, closed.Epoch), new(other.Partition, other.Epoch)], Ct))
            .ShouldHaveSingleItem().Partition.ShouldBe(closed.Partition);
    }

    [Fact]
    public async Task Only_a_process_that_was_steady_for_a_time_to_live_ends_expired_sessions()
    {
        await RegisterAsync(Id(1), Ttl / 2);
        await RegisterAsync(Id(2), Ttl);
        Clock.Advance(Ttl / 2);
        await RenewAsync(Id(2));
        Clock.Advance((Ttl / 2) - Moment);

        (await Store.EndExpiredSessionsAsync(Id(2), Ttl, Ct)).ShouldBe(0, "it has not been here for long enough");
        (await Store.EndExpiredSessionsAsync(Id(7), Ttl, Ct)).ShouldBe(0, "it has no session");
        Clock.Advance(Moment);
        (await Store.EndExpiredSessionsAsync(Id(2), Ttl, Ct)).ShouldBe(1);
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(Id(2));
    }

    [Theory]
    [InlineData(7.2, true)]
    [InlineData(9.8, true)]
    [InlineData(60, true)]
    [InlineData(7.2, false)]
    [InlineData(60, false)]
    public async Task Nobody_ends_a_session_because_the_store_was_away(double seconds, bool renewsFirst)
    {
        await RegisterSteadyAsync(Id(2));
        await RegisterAsync(Id(1), Ttl);
        Clock.Advance(TimeSpan.FromSeconds(2.9));
        await RenewAsync(Id(2));

        // The store returns. The first process would renew its session soon.
        Clock.Advance(TimeSpan.FromSeconds(seconds));
        if (renewsFirst)
        {
            await RenewAsync(Id(2));
        }
        (await Store.EndExpiredSessionsAsync(Id(2), Ttl, Ct)).ShouldBe(0);
        (await RenewAsync(Id(1))).Outcome.ShouldBe(RenewalOutcome.Revived);
    }

    [Fact]
    public async Task A_unified_server_and_other_processes_keep_each_other_out()
    {
        Session alone = new(Id(1), "u", new Dictionary<string, string>()) { IsAlone = true };
        await Store.RegisterSessionAsync(alone, Ttl, Ct);
        await RefusedAsync(() => RegisterAsync(Id(2), Ttl));
        await RefusedAsync(() => Store.RegisterSessionAsync(alone with { Incarnation = Id(3), AgentId = "v" }, Ttl, Ct));

        await Store.RegisterSessionAsync(alone with { Incarnation = Id(4) }, Ttl, Ct);
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem("a restart ends the session before it").Incarnation.ShouldBe(Id(4));
        Clock.Advance(Ttl * 2);
        (await RefusedAsync(() => RegisterAsync(Id(2), Ttl))).Others.ShouldHaveSingleItem().HasExpired.ShouldBeTrue("it may still run");

        await Store.CloseSessionAsync(Id(4), Ct);
        await RegisterAsync(Id(2), Ttl);
        await RegisterAsync(Id(5), Ttl);
        (await RefusedAsync(() => Store.RegisterSessionAsync(alone, Ttl, Ct))).Others.Count.ShouldBe(2);

        static Task<ClusterOccupiedException> RefusedAsync(Func<Task> register) => Should.ThrowAsync<ClusterOccupiedException>(register);
    }

    [Fact]
    public async Task An_address_belongs_to_one_running_process()
    {
        await RegisterAtAsync(1, "a", ("grpc", "http://node-1:9000"), ("kafka-public", "node-1:9092"));
        await RegisterAtAsync(2, "b", ("grpc", "http://node-1:9001"), ("kafka-public", "node-2:9092"));
        await RegisterAtAsync(3, "a", ("grpc", "http://node-1:9000"));

        RegistrationRefusedException refused = await Should.ThrowAsync<RegistrationRefusedException>(
            () => RegisterAtAsync(4, "c", ("grpc", "http://node-3:9000"), ("kafka-public", "Node-1:9000")));
        refused.Others.ShouldHaveSingleItem().AgentId.ShouldBe("a");
        refused.Message.ShouldContain("Agent 'a' advertises the address node-1:9000 too.");
        refused.Message.ShouldContain("AdvertisedHost");

        Clock.Advance(Ttl);
        await RegisterAtAsync(5, "c", ("grpc", "http://node-1:9000"));

        Task RegisterAtAsync(int id, string agent, params (string Listener, string Address)[] endpoints) =>
            Store.RegisterSessionAsync(new Session(Id(id), agent, endpoints.ToDictionary(e => e.Listener, e => e.Address)), Ttl, Ct);
    }

    [Fact]
    public async Task Processes_that_lead_nothing_can_share_the_address_of_their_load_balancer()
    {
        await RegisterBehindAsync(1, "api-1", capacity: 0);
        await RegisterBehindAsync(2, "api-2", capacity: 0);

        RegistrationRefusedException refused = await Should.ThrowAsync<RegistrationRefusedException>(() => RegisterBehindAsync(3, "agent", capacity: 1));
        refused.Message.ShouldContain("advertises the address balancer:9092 too.");

        Task RegisterBehindAsync(int id, string agent, int capacity) => Store.RegisterSessionAsync(
            new Session(Id(id), agent, new Dictionary<string, string> { ["kafka-internal"] = "balancer:9092" }) { Capacity = capacity }, Ttl, Ct);
    }

    [Fact]
    public async Task Draining_is_said_of_an_agent_until_its_next_start()
    {
        await RegisterAsync(Id(1), Ttl, "a");
        await RegisterAsync(Id(2), Ttl, "b");

        (await Store.SetDrainingAsync("a", true, Ct)).ShouldBeTrue();
        await RenewAsync(Id(1));
        (await Store.ListNodesAsync(Ct)).Select(n => n.IsDraining).ShouldBe([true, false]);
        (await Store.SetDrainingAsync("a", false, Ct)).ShouldBeTrue();
        (await Store.ListNodesAsync(Ct)).ShouldAllBe(n => !n.IsDraining);

        await Store.SetDrainingAsync("b", true, Ct);
        await RegisterAsync(Id(3), Ttl, "b");
        (await Store.ListNodesAsync(Ct)).ShouldAllBe(n => !n.IsDraining);
        (await Store.SetDrainingAsync("c", true, Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task A_drained_process_drains_under_its_next_session_too()
    {
        Session session = new(Id(1), "a", new Dictionary<string, string>());
        await Store.RegisterSessionAsync(session, Ttl, Ct);
        await Store.SetDrainingAsync("a", true, Ct);
        await Store.CloseSessionAsync(Id(1), Ct);

        await Store.RegisterSessionAsync(session with { Incarnation = Id(2), IsContinued = true }, Ttl, Ct);
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem().IsDraining.ShouldBeTrue();

        await Store.CloseSessionAsync(Id(2), Ct);
        (await Store.SetDrainingAsync("a", false, Ct)).ShouldBeTrue("An operator can end the drain while the process has no session.");
        await Store.RegisterSessionAsync(session with { Incarnation = Id(3), IsContinued = true }, Ttl, Ct);
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem().IsDraining.ShouldBeFalse();
    }

    [Fact]
    public async Task A_report_is_kept_until_the_next()
    {
        await RegisterAsync(Id(1), Ttl);
        SessionReport report = new(TimeSpan.FromSeconds(2), [Id(2), Id(3)]) { Fault = "Access is denied." };
        await Store.RenewSessionAsync(Id(1), Ttl, report, Ct);
        Clock.Advance(TimeSpan.FromSeconds(1));

        SessionReport read = (await Store.ListNodesAsync(Ct)).Single().Report;
        read.ObjectWrittenAgo.ShouldBe(TimeSpan.FromSeconds(3));
        read.Unreachable.ShouldBe([Id(2), Id(3)]);
        read.Fault.ShouldBe("Access is denied.");
        await RenewAsync(Id(1));
        read = (await Store.ListNodesAsync(Ct)).Single().Report;
        (read.ObjectWrittenAgo, read.Unreachable.Count).ShouldBe((null, 0));
        read.Fault.ShouldBeNull();
    }

    [Fact]
    public async Task Version_zero_reads_everything_and_the_last_version_nothing()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        TopicDescription gone = await CreateTopicAsync("gone");
        await Store.DeleteTopicAsync(gone.Id, Ct);
        await TakeAsync(new(topic.Id, 1), Id(1));

        ClusterChanges all = await Store.ReadChangesAsync(0, Ct);

        all.Nodes!.ShouldHaveSingleItem().Incarnation.ShouldBe(Id(1));
        all.Topics.ShouldHaveSingleItem().Id.ShouldBe(topic.Id);
        all.DeletedTopics.ShouldBeEmpty();
        all.Leases.ShouldBe(await Store.ReadLeasesAsync([new(topic.Id, 0), new(topic.Id, 1)], Ct));
        ClusterChanges none = await Store.ReadChangesAsync(all.Version, Ct);
        none.ShouldBe(new ClusterChanges(all.Version, HasExpiredSessions: false) { Topics = none.Topics, DeletedTopics = none.DeletedTopics, Leases = none.Leases });
        (none.Topics.Count + none.DeletedTopics.Count + none.Leases.Count).ShouldBe(0);
    }

    [Fact]
    public async Task Each_change_is_read_once_its_version_has_passed()
    {
        TopicDescription topic = await CreateTopicAsync(partitions: 2);
        TopicDescription gone = await CreateTopicAsync("gone");
        TopicPartition partition = new(topic.Id, 0);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        (await ReadAsync(() => RegisterAsync(Id(1), Ttl, "a"))).Nodes!.Count.ShouldBe(1);
        (await ReadAsync(() => Store.SetDrainingAsync("a", true, Ct))).Nodes!.Single().IsDraining.ShouldBeTrue();
        (await ReadAsync(() => Store.TakeLeasesAsync(Id(1), [new(partition, 0)], Ct))).Leases.ShouldHaveSingleItem().Holder.ShouldBe(Id(1));
        (await ReadAsync(() => Store.PreferAgentAsync(partition, "b", Ct))).Leases.ShouldHaveSingleItem().PreferredAgent.ShouldBe("b");
        (await ReadAsync(() => Store.ReleaseLeasesAsync(Id(1), [new(partition, 1)], Id(2), Ttl, Ct))).Leases
            .ShouldHaveSingleItem().Successor.ShouldBe(Id(2));
        (await ReadAsync(() => Store.ChangeTopicConfigAsync(topic.Id, _ => TopicConfig.Default, Ct))).Topics.ShouldHaveSingleItem().Config.Overrides.ShouldBeEmpty();
        ClusterChanges grown = await ReadAsync(() => Store.AddPartitionsAsync(topic.Id, 3, Ct));
        (grown.Topics.Single().Partitions, grown.Leases.Single().Partition.Partition).ShouldBe((3, 2));
        ClusterChanges created = await ReadAsync(() => CreateTopicAsync("new", partitions: 2));
        (created.Topics.Single().Name, created.Leases.Count).ShouldBe(("new", 2));
        (await ReadAsync(() => Store.DeleteTopicAsync(gone.Id, Ct))).DeletedTopics.ShouldBe([gone.Id]);
        SessionReport news = new(null, [Id(9)]) { IsNews = true };
        (await ReadAsync(() => Store.RenewSessionAsync(Id(1), Ttl, news, Ct))).Nodes!.Single().Report.Unreachable.ShouldBe([Id(9)]);
        (await ReadAsync(() => Sql.WriteAsync(s => ClusterSql.AdvancePast(s, 5), Ct))).Leases.Count.ShouldBe(5);
        (await ReadAsync(() => Store.TakeAllLeasesAsync(Id(1), Id(8), Ct))).Leases.ShouldAllBe(l => l.Holder == Id(1));
        (await ReadAsync(() => Store.CloseSessionAsync(Id(1), Ct))).Nodes!.ShouldBeEmpty();

        async Task<ClusterChanges> ReadAsync(Func<Task> change)
        {
            await change();
            ClusterChanges changes = await Store.ReadChangesAsync(version, Ct);
            changes.Version.ShouldBeGreaterThan(version);
            version = changes.Version;
            return changes;
        }
    }

    [Fact]
    public async Task Renewals_and_commits_are_no_changes()
    {
        Lease lease = await LedPartitionAsync();
        await RegisterAsync(Id(2), Ttl);
        long version = (await Store.ReadChangesAsync(0, Ct)).Version;

        await RenewAsync(Id(2));
        await CommitRunAsync(lease, 0, 10, 20);
        await Store.AdvanceLogStartAsync(lease.Partition, Id(1), lease.Epoch, 10, Ct);

        (await Store.ReadChangesAsync(version, Ct)).Nodes.ShouldBeNull();
    }

    [Fact]
    public async Task A_process_that_follows_changes_misses_none_of_many_concurrent_ones()
    {
        await RegisterAsync(Id(1), Ttl);
        Task<TopicDescription[]> creating = Task.WhenAll(Enumerable.Range(0, 40).Select(i => Task.Run(async () =>
        {
            TopicDescription topic = await CreateTopicAsync($"t{i}");
            if (i % 2 == 0)
            {
                await Store.DeleteTopicAsync(topic.Id, Ct);
            }
            return topic;
        })));
        HashSet<TopicId> known = [];
        long version = 0;
        bool isLast = false;
        while (!isLast)
        {
            isLast = creating.IsCompleted;
            ClusterChanges changes = await Store.ReadChangesAsync(version, Ct);
            known.UnionWith(changes.Topics.Select(t => t.Id));
            known.ExceptWith(changes.DeletedTopics);
            version = changes.Version;
        }

        known.ShouldBe((await creating).Where((_, i) => i % 2 == 1).Select(t => t.Id), ignoreOrder: true);
    }

    private Task<SessionRenewal> RenewAsync(Guid incarnation) => Store.RenewSessionAsync(incarnation, Ttl, SessionReport.None, Ct);

    // Registers a process and renews its session for a whole time-to-live.
    private async Task RegisterSteadyAsync(Guid incarnation)
    {
        await RegisterAsync(incarnation, Ttl);
        for (int i = 0; i < 4; i++)
        {
            Clock.Advance(Ttl / 4);
            await RenewAsync(incarnation);
        }
    }
}
