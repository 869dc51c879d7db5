using StreamHouse.Broker.Groups;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Groups;

/// <summary>Members join, go silent, restart and leave at random. The invariants must always hold.</summary>
public sealed class RandomGroupTests
{
    private const int Partitions = 8;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 40)];

    [Fact]
    public void One_history_has_no_partition_with_two_owners() => OneThread.Run(() => RunAsync(seed: 1));

    [Theory]
    [MemberData(nameof(Seeds))]
    [Full]
    public void No_partition_has_two_owners_and_nobody_waits_for_ever(int seed) => OneThread.Run(() => RunAsync(seed));

    private static async Task RunAsync(int seed)
    {
        Random random = new(seed);
        await using GroupRig rig = new(new GroupOptions { InitialRebalanceDelay = TimeSpan.FromMilliseconds(random.Next(2) * 50) });
        if (random.Next(2) == 0)
        {
            rig.Store.BeforeSave = async () => await Task.Yield();
        }
        TopicDescription topic = rig.AddTopic("t");
        History history = new();
        Actor[] actors = [.. Enumerable.Range(0, 10).Select(i => new Actor(rig, random, history, i))];

        for (int step = 0; step < 1500; step++)
        {
            Actor actor = actors[random.Next(actors.Length)];
            await actor.ActAsync();
            if (random.Next(20) == 0)
            {
                await MeddleAsync(rig, topic, random, actors, history);
            }
            if (random.Next(300) == 0)
            {
                await rig.RestartAsync();
            }
            if (random.Next(5) == 0)
            {
                rig.Clock.Advance(TimeSpan.FromMilliseconds(random.Next(4) switch { 0 => 1, 1 => 100, 2 => 1500, _ => random.Next(12_000) }));
            }
        }

        // Faults stop here. All actors that want to be members must settle in one generation that owns all partitions.
        foreach (Actor actor in actors)
        {
            actor.Heal();
        }
        // Stay settled for longer than a session timeout, because members that died silently remain until their session expires.
        for (int round = 0, rest = 0; round < 2000 && rest < 40; round++)
        {
            rest = actors.All(a => a.IsSettled) ? rest + 1 : 0;
            foreach (Actor actor in actors)
            {
                await actor.ActAsync();
            }
            rig.Clock.Advance(TimeSpan.FromMilliseconds(500));
        }
        actors.ShouldAllBe(a => a.IsSettled, $"seed {seed}: {rig.Describe()}");
        actors.Select(a => a.Generation).Distinct().ShouldHaveSingleItem();
        actors.SelectMany(a => a.Owned).Order().ShouldBe(Enumerable.Range(0, Partitions));
        history.Generations.ShouldBeGreaterThan(5);

        foreach (Actor actor in actors)
        {
            await actor.LeaveAsync();
        }
        rig.Clock.Advance(TimeSpan.FromMinutes(10));
        rig.Describe().State.ShouldBe(GroupState.Empty);
        (rig.Coordinator.Table.Count, rig.Coordinator.Table.Watched, rig.Coordinator.Table.MemoryBytes).ShouldBe((0, 0, 0L));
        foreach (Task call in actors.SelectMany(a => a.Abandoned))
        {
            await call.WaitAsync(Eventually.Limit).ContinueWith(_ => { }, TaskScheduler.Default);
            call.IsCompleted.ShouldBeTrue();
        }
    }

    /// <summary>A tool commits without membership or deletes the group. That must fail while any member is alive, also after a restart.</summary>
    private static async Task MeddleAsync(GroupRig rig, TopicDescription topic, Random random, Actor[] actors, History history)
    {
        GroupState state = rig.Describe().State;
        BrokerErrorCode outcome = random.Next(2) == 0
            ? await rig.CommitAsync(null, topic)
            : (await rig.Coordinator.DeleteGroupsAsync([GroupRig.Group], default))[0];
        outcome.ShouldBe(state switch
        {
            GroupState.Empty => BrokerErrorCode.None,
            GroupState.Dead => outcome == BrokerErrorCode.None ? BrokerErrorCode.None : BrokerErrorCode.GroupNotFound,
            _ => outcome == BrokerErrorCode.GroupNotEmpty ? BrokerErrorCode.GroupNotEmpty : BrokerErrorCode.UnknownMember,
        });
        if (outcome == BrokerErrorCode.None)
        {
            actors.ShouldAllBe(a => !a.IsAlive);
        }
        if (rig.Describe().State == GroupState.Dead)
        {
            history.Deleted();
        }
    }

    /// <summary>What all members together have seen.</summary>
    private sealed class History
    {
        private readonly Dictionary<(int Life, int Generation, int Partition), string> _owners = [];
        private readonly HashSet<(int Life, int Generation)> _generations = [];

        public int Generations => _generations.Count;

        /// <summary>How often the group was deleted. A new group of the same name counts its generations from 1 again.</summary>
        public int Life { get; private set; }

        public void Synced(int life, int generation) => _generations.Add((life, generation));

        public void Deleted() => Life++;

        public void Owns(int life, int generation, int partition, string who)
        {
            _owners.TryGetValue((life, generation, partition), out string? known);
            (known ?? who).ShouldBe(who, $"Two owners of partition {partition} in generation {generation}.");
            _owners[(life, generation, partition)] = who;
        }
    }

    /// <summary>A client that does one thing at a time: sometimes nothing, sometimes the wrong thing.</summary>
    private sealed class Actor(GroupRig rig, Random random, History history, int number) : IDisposable
    {
        private readonly string? _instance = number % 3 == 0 ? $"i{number}" : null;
        private string _memberId = "";
        private int _metadata;
        private (int Life, int Generation) _lastSynced;
        private int _life;
        private bool _mayFail = true;
        private DateTimeOffset _heardAt;
        private bool _isPending;
        private Task<JoinResult>? _joining;
        private Task<SyncResult>? _syncing;
        private CancellationTokenSource _connection = new();
        private JoinResult? _joined;

        public bool IsSettled { get; private set; }

        public int Generation => _joined?.Generation ?? -1;

        /// <summary>Owns partitions, as far as it knows, and was heard by the server within its session.</summary>
        public bool IsAlive => IsSettled && rig.Clock.GetUtcNow() < _heardAt + GroupRig.Session;

        public List<int> Owned { get; private set; } = [];

        /// <summary>Calls whose answers the client no longer awaits.</summary>
        public List<Task> Abandoned { get; } = [];

        public void Heal() => _mayFail = false;

        public async Task ActAsync()
        {
            if (_mayFail && random.Next(12) == 0)
            {
                await FailAsync();
                return;
            }
            if (_joining is { } joining)
            {
                if (await DoneAsync(joining))
                {
                    _joining = null;
                    OnJoined(await joining);
                }
                return;
            }
            if (_syncing is { } syncing)
            {
                if (await DoneAsync(syncing))
                {
                    _syncing = null;
                    OnSynced(await syncing);
                }
                return;
            }
            if (_joined is null)
            {
                Join();
                return;
            }
            bool wasAlive = IsAlive;
            BrokerErrorCode beat = rig.Heartbeat(_joined, _instance);
            if (wasAlive)
            {
                // Neither a restart nor another member takes away the place of a member that keeps its session.
                beat.ShouldBeOneOf(BrokerErrorCode.None, BrokerErrorCode.RebalanceInProgress);
            }
            if (beat != BrokerErrorCode.None)
            {
                Lost(beat);
                return;
            }
            _heardAt = rig.Clock.GetUtcNow();
        }

        public async Task LeaveAsync()
        {
            await rig.Coordinator.LeaveAsync(GroupRig.Group, [new LeavingMember(_memberId, _instance)], default);
            Dispose();
        }

        public void Dispose() => _connection.Dispose();

        // A completed call is noticed a moment later.
        private static async Task<bool> DoneAsync(Task call)
        {
            for (int i = 0; i < 3 && !call.IsCompleted; i++)
            {
                await Task.Yield();
            }
            return call.IsCompleted;
        }

        private async Task FailAsync()
        {
            Abandoned.AddRange(new Task?[] { _joining, _syncing }.OfType<Task>());
            switch (random.Next(4))
            {
                case 0:
                    // The connection breaks. The client keeps its state.
                    _connection.Cancel();
                    break;
                case 1:
                    // The process dies and restarts. The server may or may not notice.
                    if (random.Next(2) == 0)
                    {
                        _connection.Cancel();
                    }
                    _memberId = "";
                    break;
                case 2:
                    await rig.Coordinator.LeaveAsync(GroupRig.Group, [new LeavingMember(_memberId, _instance)], default);
                    _memberId = "";
                    break;
                default:
                    _metadata++;
                    break;
            }
            _connection = new CancellationTokenSource();
            _joining = null;
            _syncing = null;
            _joined = null;
            IsSettled = false;
            Owned = [];
        }

        private void Join()
        {
            JoinRequest request = GroupRig.Request(_memberId, _instance, "range,sticky", $"m{_metadata}") with { RequireMemberId = number % 2 == 0 || _isPending };
            _life = history.Life;
            _joining = rig.Coordinator.JoinAsync(request, _connection.Token);
        }

        private void OnJoined(JoinResult joined)
        {
            _isPending = joined.Error == BrokerErrorCode.MemberIdRequired;
            if (joined.Error != BrokerErrorCode.None)
            {
                Lost(joined.Error);
                _memberId = _isPending ? joined.MemberId : _memberId;
                return;
            }
            // A generation that gave no member an assignment may be used again.
            joined.Generation.ShouldBeGreaterThanOrEqualTo(_life == _lastSynced.Life ? _lastSynced.Generation : 1);
            joined.Members.Select(m => m.MemberId).ShouldBeUnique();
            _memberId = joined.MemberId;
            _joined = joined;
            List<MemberAssignment> assignments = [];
            if (joined.Members.Count > 0 && !joined.SkipAssignment)
            {
                List<byte>[] parts = [.. joined.Members.Select(_ => new List<byte>())];
                for (int p = 0; p < Partitions; p++)
                {
                    parts[(p + joined.Generation) % parts.Length].Add((byte)p);
                }
                assignments.AddRange(joined.Members.Select((m, i) => new MemberAssignment(m.MemberId, parts[i].ToArray())));
            }
            _heardAt = rig.Clock.GetUtcNow();
            _syncing = rig.Coordinator.SyncAsync(
                new SyncRequest { Group = GroupRig.Group, Member = GroupRig.Identity(joined, _instance), Assignments = assignments }, _connection.Token);
        }

        private void OnSynced(SyncResult synced)
        {
            if (synced.Error != BrokerErrorCode.None)
            {
                Lost(synced.Error);
                return;
            }
            Owned = [.. synced.Assignment.ToArray()];
            _lastSynced = (_life, Generation);
            history.Synced(_life, Generation);
            foreach (int partition in Owned)
            {
                // The successor of a static member takes over its partitions.
                history.Owns(_life, Generation, partition, _instance ?? _memberId);
            }
            IsSettled = true;
        }

        private void Lost(BrokerErrorCode why)
        {
            why.ShouldBeOneOf(
                BrokerErrorCode.RebalanceInProgress, BrokerErrorCode.UnknownMember, BrokerErrorCode.IllegalGeneration, BrokerErrorCode.FencedInstance,
                BrokerErrorCode.MemberIdRequired, BrokerErrorCode.ShuttingDown);
            IsSettled = false;
            Owned = [];
            _joined = null;
            if (why is BrokerErrorCode.UnknownMember or BrokerErrorCode.FencedInstance)
            {
                _memberId = "";
            }
        }
    }
}
