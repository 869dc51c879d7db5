using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using static StreamHouse.Raft.Tests.Hosting.ManagedHosts;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class EntryPoolTests
{
    private const int Bytes = 200_000;

    private readonly EntryPool _pool = new(new(Bytes, SlabsMax: 8, OnFree: array => Array.Clear(array)));

    [Theory]
    [InlineData(384, 15)]
    [InlineData(4096, 64)]
    public void The_slabs_of_a_burst_take_a_small_part_of_the_heap(long heapKibibytes, int slabs)
    {
        EntryPool pool = new(new PoolOptions(SlabBytes: 2049).Within(heapKibibytes << 10));

        for (int entry = 0; entry < 100; entry++)
        {
            pool.Rent(leader: default, 2049).Length.ShouldBe(2049);
        }

        pool.SlabsInUse.ShouldBe(slabs);
    }

    [Fact]
    public void Empty_pool_falls_back_to_the_heap_and_a_released_entry_cannot_be_read()
    {
        Memory<byte>[] rented = [.. Enumerable.Range(0, 9).Select(_ => _pool.Rent(new(1), Bytes))];

        (EntrySlab.Of(rented[8]), rented[8].Length).ShouldBe((null, Bytes));
        EntrySlab.Of(rented[0])!.Release();
        Should.Throw<Exception>(() => rented[0].ToArray()).Message.ShouldContain("after its release");
        EntrySlab.Of(_pool.Rent(new(1), Bytes)).ShouldNotBeNull();
    }

    [Fact]
    public void Oversized_entry_frees_its_pages_with_its_last_reference()
    {
        List<int> freed = [];
        EntryPool pool = new(new(Bytes, FreePages: memory => freed.Add(memory.Length)));
        EntrySlab slab = EntrySlab.Of(pool.Rent(new(1), Bytes + 1)).ShouldNotBeNull();
        slab.Retain();

        slab.Release();
        freed.ShouldBeEmpty();
        slab.Release();
        freed.ShouldBe([Bytes + 1]);
    }

    [Fact]
    public void Each_leader_has_its_own_slabs_and_small_entries_hold_none()
    {
        EntrySlab.Of(_pool.Rent(new(1), 100)).ShouldBeSameAs(EntrySlab.Of(_pool.Rent(new(1), 100)));
        EntrySlab.Of(_pool.Rent(new(1), 100)).ShouldNotBeSameAs(EntrySlab.Of(_pool.Rent(new(2), 100)));
        EntrySlab.Of(_pool.Rent(new(1), 18)).ShouldBeNull();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Append_for_a_slow_follower_keeps_its_entries_until_it_is_sent_or_dropped(bool closes)
    {
        int intact = 0;
        LinkQueue queue = new(long.MaxValue, Receive, pieces => Receive(pieces.SelectMany(piece => piece).ToArray()).AsTask(), () => { });
        for (int i = 0; i < 6; i++)
        {
            Entry[] entries = [Entry.Create(1, 1, EntryKind.Command, Fill(_pool, Bytes))];
            queue.TryAdd(new OutgoingMessage(1, new() { Entries = entries }));
            EntrySlab.ReleaseAll(entries);
        }
        _pool.EndSeries(default);
        _pool.SlabsInUse.ShouldBe(6);

        (closes ? queue.Close : (Action)(() => queue.Flush()))();

        await Eventually.TrueAsync(() => (_pool.SlabsInUse, intact) == (0, closes ? 0 : 6), "all entries are released");

        ValueTask Receive(ReadOnlyMemory<byte> frame)
        {
            for (FrameReader reader = new(frame.Span[4..]); reader.RemainingBytes > 0;)
            {
                _ = (reader.ReadKind(), reader.ReadNumber());
                intact += reader.ReadMessage().Entries.Span[0].IsIntact ? 1 : 0;
            }
            return ValueTask.CompletedTask;
        }
    }

    // The log copies the entries of the slow group forward many times, while the busy groups reuse all other slabs.
    [Fact]
    [Full]
    public async Task Real_threads_and_files_see_only_intact_entries_and_return_all_slabs()
    {
        await using ManagedHosts hosts = new();
        await hosts.StartAsync(1);
        await hosts.StartAsync(2);
        Checker[][] groups = [.. Enumerable.Range(1, 4).Select(group => new Checker[] { Run(1, group), Run(2, group) })];

        await Task.WhenAll(groups.Select((replicas, number) => Task.Run(async () =>
        {
            await Eventually.TrueAsync(() => replicas[0].Group.ChangeMembershipAsync(new([Id(1)], [Id(2)]), replicas[0].Term));
            for (int i = 1; i <= (number == 0 ? 5 : 400); i++)
            {
                replicas[0].Group.Propose(Fill(hosts.Pools[1], 3000), replicas[0].Term);
                await Eventually.TrueAsync(() => replicas[0].Applied > i - 20, "the window has room");
            }
            await Eventually.TrueAsync(() => replicas[0].Applied is 5 or 400 && replicas[1].Index == replicas[0].Index, "both have all entries");
        })));

        for (int group = 1; group <= groups.Length; group++)
        {
            hosts[1].Groups.Remove(group, leavesTombstone: false);
            hosts[2].Groups.Remove(group, leavesTombstone: false);
        }
        await Eventually.TrueAsync(() => hosts.Pools.Values.All(pool => pool.SlabsInUse <= 1), "only the open slabs are left");
        (hosts[1].Completion.Exception ?? hosts[2].Completion.Exception).ShouldBeNull();

        Checker Run(int node, int group)
        {
            Checker checker = new();
            checker.Group = hosts[node].Groups.Add(new(group, 1, "orders"u8.ToArray()), node == 1 ? [Id(1)] : [], checker);
            return checker;
        }
    }

    [Fact]
    [Full]
    public async Task Oversized_entry_crosses_grpc_intact_and_both_nodes_free_its_pages()
    {
        const int EntryBytes = LinkQueue.BufferedBytesMax + 1;
        await using ManagedHosts hosts = new();
        await hosts.StartAsync(1);
        await hosts.StartAsync(2);
        (Checker leader, Checker follower) = (new(), new());
        leader.Group = hosts[1].Groups.Add(new(1, 1, "orders"u8.ToArray()), [Id(1)], leader);
        follower.Group = hosts[2].Groups.Add(new(1, 1, "orders"u8.ToArray()), [], follower);
        await Eventually.TrueAsync(() => leader.Group.ChangeMembershipAsync(new([Id(1)], [Id(2)]), leader.Term));

        leader.Group.Propose(Fill(hosts.Pools[1], EntryBytes), leader.Term);

        await Eventually.TrueAsync(() => follower.Applied == 1, "the follower has the entry");
        hosts[1].Groups.Remove(1, leavesTombstone: false);
        hosts[2].Groups.Remove(1, leavesTombstone: false);
        await Eventually.TrueAsync(() => hosts.Freed.Contains((1, EntryBytes)), "the leader has freed the entry");
        await Eventually.TrueAsync(() => hosts.Freed.Any(freed => freed is (2, > EntryBytes)), "the follower has freed the frame");
        hosts.Freed.ShouldNotContain((2, EntryBytes), "the entry has stayed in its frame");
    }

    private static Memory<byte> Fill(EntryPool pool, int bytes)
    {
        Memory<byte> entry = pool.Rent(default, bytes);
        entry.Span.Fill(7);
        return entry;
    }

    private sealed class Checker : IManagedStateMachine
    {
        public ManagedGroup Group { get; set; } = null!;

        public long Term { get; private set; }

        public long Index { get; private set; }

        public int Applied { get; private set; }

        public object? Apply(long index, ReadOnlyMemory<byte> command)
        {
            command.Span.ContainsAnyExcept((byte)7).ShouldBeFalse();
            (Index, Applied) = (index, Applied + 1);
            return null;
        }

        public bool IsSnapshotDue(out long index) => (index = Index - 10) > 0;

        public ReadOnlyMemory<byte> TakeSnapshot() => default;

        public void Restore(ReadOnlyMemory<byte> snapshot)
        {
        }

        public void OnLeadershipChanged(bool leads, long term) => Term = leads ? term : 0;

        public void OnRefused(ReadOnlyMemory<byte> command) => Assert.Fail("The only voter has refused an entry.");
    }
}
