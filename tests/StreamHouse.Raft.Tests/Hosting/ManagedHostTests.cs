using StreamHouse.Raft.Hosting.Groups;
using static StreamHouse.Raft.Tests.Hosting.ManagedHosts;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Most groups here have one voter, so that a busy machine cannot change their leader.</summary>
[Full]
public sealed class ManagedHostTests : IAsyncLifetime
{
    private readonly ManagedHosts _hosts = new();

    public async ValueTask InitializeAsync()
    {
        for (int node = 1; node <= 3; node++)
        {
            await _hosts.StartAsync(node);
        }
    }

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [Fact]
    public async Task Leader_sleeps_without_a_missing_replica_and_sends_it_the_chosen_snapshot_when_it_appears()
    {
        Tail leader = _hosts.Run(1, [Id(1)]);
        await leader.WriteAsync("a", "b", "trim");
        await leader.ChangeAsync([Id(1)], Id(2, 7));
        await Eventually.TrueAsync(() => _hosts[1] is { AwakeGroups: 0, Peers: [{ IsAlive: true }] }, "the leader sleeps");

        Tail joiner = _hosts.Run(2, [], number: 7);

        await joiner.HasAsync("trim");
        joiner.Commands.ShouldBe(["trimmed", "b", "trim"]);
        (await leader.ReadAsync(node => node.Entries.Span[0].Data.ToArray())).ShouldBe("b"u8.ToArray());
        _hosts[3].Peers.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1, "raft log")]
    [InlineData(2, "raft stream")]
    public async Task Thread_that_completes_a_lone_write_applies_it_without_waking_the_worker(int voters, string thread)
    {
        ReplicaId[] founders = [.. Enumerable.Range(1, voters).Select(node => Id(node))];
        Tail[] tails = [.. Enumerable.Range(1, voters).Select(node => _hosts.Run(node, founders))];
        await Eventually.TrueAsync(() => tails.Any(tail => tail.LeadsTerm > 0), "a replica leads");
        (Tail leader, int written) = (tails.First(tail => tail.LeadsTerm > 0), 0);

        // The worker takes the work if it is still busy.
        await Eventually.TrueAsync(async () =>
        {
            await leader.WriteAsync($"{++written}");
            return leader.AppliedOn == thread;
        });

        leader.Commands.ShouldBe(Enumerable.Range(1, written).Select(number => $"{number}"));
    }

    [Fact]
    public async Task Replica_with_another_number_gets_nothing()
    {
        (Tail leader, Tail old, Tail right) = (_hosts.Run(1, [Id(1)]), _hosts.Run(2, [], number: 2), _hosts.Run(3, [], number: 4));
        await leader.ChangeAsync([Id(1)], Id(2, 3), Id(3, 4));
        await leader.WriteAsync("a");
        await right.HasAsync("a");
        await Eventually.TrueAsync(() => _hosts[1].AwakeGroups == 0 && _hosts[1].Peers.All(p => p.IsAlive), "the leader sleeps");

        (await old.ReadAsync(node => (node.Term, node.LastIndex))).ShouldBe((0, 0));
        await _hosts.Run(2, [], number: 3).HasAsync("a");
        (await old.Group.InspectAsync(_ => { })).ShouldBeFalse();
    }

    [Fact]
    public async Task Other_founders_wait_for_the_first_but_not_for_ever()
    {
        ReplicaId[] founders = [Id(3), Id(1), Id(2)];
        long began = TimeProvider.System.GetTimestamp();
        Tail[] others = [_hosts.Run(1, founders), _hosts.Run(2, founders)];

        await Eventually.TrueAsync(() => others.Any(t => t.LeadsTerm > 0), "another founder leads");

        TimeProvider.System.GetElapsedTime(began).ShouldBeGreaterThanOrEqualTo(TimeSpan.FromSeconds(2));
    }

    [Fact]
    public async Task Restart_keeps_the_node_id_the_labels_and_the_tombstones()
    {
        Tail[] tails = [.. Enumerable.Range(1, 4).Select(group => _hosts.Run(1, [Id(1, 5)], number: 5, group))];
        await Task.WhenAll(tails.Select(t => t.WriteAsync("a", "b", "trim")));
        _hosts[1].Groups.Remove(2, leavesTombstone: true);
        _hosts[1].Groups.Remove(3, leavesTombstone: false);
        _hosts[1].Groups.Remove(4, leavesTombstone: true);
        await Eventually.TrueAsync(() => tails.Count(t => t.LeadsTerm == 0) == 3, "the removed replicas have stopped");
        await Task.WhenAll(Enumerable.Range(4, 6).Select(group => _hosts.Run(1, [Id(1, 6)], number: 6, group).WriteAsync("new")));

        await _hosts.StartAsync(1);

        _hosts[1].Node.Value.ShouldBe(1);
        _hosts[1].Groups.ListLabels()[..3].Select(l => $"{l.Group} {l.Number} {l.IsTombstone}").ShouldBe(["1 5 False", "2 5 True", "4 6 False"]);
        (Tail kept, Tail renewed) = (_hosts.Run(1, [], number: 5), _hosts.Run(1, [], number: 6, group: 4));
        await Task.WhenAll(kept.HasAsync("trim"), renewed.HasAsync("new"));
        kept.Commands.Concat(renewed.Commands).ShouldBe(["trimmed", "b", "trim", "new"]);
    }

    [Fact]
    public async Task Requests_of_another_term_are_refused()
    {
        Tail leader = _hosts.Run(1, [Id(1)]);
        await leader.WriteAsync("a");

        leader.Group.Propose("late"u8.ToArray(), leader.LeadsTerm - 1);
        (await leader.Group.ChangeMembershipAsync(new([Id(1)], [Id(2)]), leader.LeadsTerm - 1)).ShouldBeFalse();
        await leader.WriteAsync("b");

        leader.Refused.ShouldBe(["late"]);
        leader.Commands.ShouldBe(["a", "b"]);
    }

    [Fact]
    public async Task Heartbeats_say_whether_a_node_serves_and_that_it_leaves()
    {
        (bool IsAlive, bool CanServe) seen = default;
        _hosts[2].Network.Changed += () =>
        {
            lock (_hosts)
            {
                seen = (_hosts[2].Network.IsAlive(new(1)), _hosts[2].Network.Find(new(1))?.CanServe ?? false);
            }
        };
        await _hosts.Run(1, [Id(1)]).ChangeAsync([Id(1)], Id(2));
        await Eventually.TrueAsync(() => seen == (true, false), "the node votes");

        _hosts.Serving = 1;
        await Eventually.TrueAsync(() => seen == (true, true), "the node serves");

        _hosts[1].Network.Leave();
        await Eventually.TrueAsync(() => !seen.IsAlive, "the node is down");
    }

    [Fact]
    public async Task Follower_with_a_full_disk_skips_large_entries_until_a_snapshot_replaces_them()
    {
        _hosts.Full = 2;
        (Tail leader, Tail full, Tail other) = (_hosts.Run(1, [Id(1)]), _hosts.Run(2, []), _hosts.Run(3, []));
        await leader.ChangeAsync([Id(1)], Id(2), Id(3));
        await leader.WriteAsync(new string('x', 1000), "b");
        await other.HasAsync("b");

        await leader.WriteAsync("trim");

        await full.HasAsync("trim");
        full.Commands.ShouldBe(["trimmed", "b", "trim"]);
    }

    [Fact]
    public async Task Old_copy_of_a_log_stops_its_host_and_never_starts_again()
    {
        Tail leader = _hosts.Run(1, [Id(1)]);
        string file = Directory.GetFiles(_hosts.FolderOf(2), "*.log").Single();
        byte[] old = File.ReadAllBytes(file);
        _hosts.Run(2, []);
        await leader.ChangeAsync([Id(1)], Id(2));
        await Eventually.TrueAsync(() => leader.ReadAsync(node => node.ProgressOf(Id(2))?.Match > 0), "the learner has acknowledged");
        await _hosts[2].DisposeAsync();
        File.WriteAllBytes(file, old);

        await _hosts.StartAsync(2);
        _hosts.Run(2, []);

        (await TestCluster.FailureOf(_hosts[2].Completion)).Error.ShouldBe(ReplicaError.Stopped);
        (await Should.ThrowAsync<InvalidDataException>(_hosts.StartAsync(2))).Message.ShouldContain("old copy");
    }

    [Fact]
    public async Task Copy_that_lacks_a_start_stops_at_its_first_greeting()
    {
        string file = Directory.GetFiles(_hosts.FolderOf(2), "*.log").Single();
        await _hosts[2].DisposeAsync();
        byte[] old = File.ReadAllBytes(file);
        await _hosts.StartAsync(2);
        _hosts.Run(1, [Id(1), Id(2)]);
        await Eventually.TrueAsync(() => _hosts[1].Peers is [{ IsAlive: true }], "the peer knows the second start");
        await _hosts[2].DisposeAsync();
        File.WriteAllBytes(file, old);

        await _hosts.StartAsync(2);

        (await TestCluster.FailureOf(_hosts[2].Completion)).Message.ShouldContain("knows a start of node 2");
        (await Should.ThrowAsync<InvalidDataException>(_hosts.StartAsync(2))).Message.ShouldContain("old copy");
    }

    [Fact]
    public async Task Replicas_come_and_go_on_many_threads_while_the_addresses_change()
    {
        await Task.WhenAll(Enumerable.Range(1, 4).Select(group => Task.Run(async () =>
        {
            for (int number = 1; number <= 50; number++)
            {
                Tail passing = _hosts.Run(1, [Id(1, number), Id(2), Id(3)], number, group);
                passing.Group.Propose("lost"u8.ToArray(), term: 2);
                _hosts[1].Network.Partners!.SetAddresses(TestCluster.Ids(2).ToDictionary(n => n, _ => _hosts.AddressOf(2 + (number / 10 % 2))));
                _hosts[1].Groups.Remove(group, leavesTombstone: number % 2 == 0);
            }
            Tail last = _hosts.Run(1, [Id(1, 51)], 51, group);
            await last.WriteAsync("kept");
            last.Commands.ShouldBe(["kept"]);
        })));

        _hosts[1].Network.Partners!.Advance(TimeSpan.FromMinutes(1));
        _hosts[1].Peers.ShouldBeEmpty();
    }
}
