using System.Runtime.CompilerServices;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Records;

namespace StreamHouse.Tests.Queues;

/// <summary>The pure state against a model with one entry for each offset, and its stored form.</summary>
public sealed class QueueStateTests
{
    private const int LockMs = 50;

    private static readonly QueueRow Empty = new("g", default, 0, 0, 0, 0, default, IsFull: false);

    private static readonly QueueRules Rules = new(new Dictionary<string, string>
    {
        [QueueRules.DeliveryLimitName] = "3",
        [QueueRules.BackoffName] = "10",
        [QueueRules.DeadLettersName] = "dead",
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void State_agrees_with_the_model(bool hasKeys)
    {
        for (int seed = 0; seed < (Tier.IsLong ? 500 : 10); seed++)
        {
            Model model = new(new Random(seed), hasKeys);
            for (int step = 0; step < 400; step++)
            {
                model.Step();
                model.Compare($"seed {seed}, step {step}");
            }
        }
    }

    [Fact]
    public void Pages_of_version_1_keep_their_bytes_and_damage_is_named()
    {
        QueueState state = new(Empty, [], Rules, default);
        state.Admit(2);
        state.Hold(state.Pages.Find(RangeKind.Takeable)!.Value, holder: -3, lockMs: 60);
        state.Skip(2, 5);
        state.Admit(6, key: 0x0807060504030201, due: 50);
        state.Admit(8, QueueRange.NoKey, cause: RejectCause.DistantTime);
        state.Bury(7, 8);

        byte[] page = state.TakeChanges(now: null).ShouldHaveSingleItem().Ranges;

        Convert.ToHexString(page).ShouldBe("5101" + "020004020578" + "11060200010203040506070864" + "6B000200" + "0C000200");
        foreach (byte[] damaged in (byte[][])[page[..^1], page[..15], [page[0], 3], [.. page[..4], 0xFE, 0x7F, 0]])
        {
            Should.Throw<BrokerException>(() => new QueueState(Empty, [new(0, damaged)], Rules, default)).Code.ShouldBe(BrokerErrorCode.DataDamaged);
        }
    }

    [Fact]
    public void Pages_of_version_2_keep_their_bytes_and_their_deadlines()
    {
        QueueState state = new(Empty, [], Rules, default);
        state.TryOrder(true);
        state.Admit(1, QueueRange.NoKey);
        state.Hold(state.Pages.Find(RangeKind.Takeable)!.Value, holder: -3, lockMs: 8000, endsWithLeader: true);
        state.Admit(2, key: 0x0807060504030201, due: 50);
        state.Admit(4, QueueRange.NoKey, cause: RejectCause.Expired);
        state.Bury(2, 4);
        state.Dead.Redrive(3, 4);
        state.Advance(new(50, 50));

        StoredPage page = state.TakeChanges(new(Wall: 1050, Monotonic: 50)).ShouldHaveSingleItem();

        Convert.ToHexString(page.Ranges).ShouldBe(
            "5102" + "0A00020205807D02D48C01" + "11000200010203040506070800008040" + "AC0002000400" + "09000200000500");
        (LockEndAt(wall: 4002), LockEndAt(wall: 60_000), LockEndAt(wall: 0)).ShouldBe((5000, 2000, 8000));
        Should.Throw<BrokerException>(() => new QueueState(Empty, [new(0, page.Ranges[..^1])], Rules, default));

        long LockEndAt(long wall) => new QueueState(Empty, [page], Rules, new(wall, 0)).Pages.Next.Monotonic;
    }

    [Fact]
    public void Range_has_the_size_that_the_budget_counts() => Unsafe.SizeOf<QueueRange>().ShouldBe(48);

    [Fact]
    public void Hash_of_a_key_never_changes()
    {
        using RecordBatchBuilder batch = new();
        batch.Add(0, "customer-42"u8, default);
        RecordReader records = new DecodedBatch(batch.Build(new()).Span, 0).Records;
        records.MoveNext().ShouldBeTrue();

        RecordAdmission.KeyOf(records.Current).ShouldBe(0x5CC424804CFAC051UL);
    }

    [Fact]
    public void Only_the_newest_dead_ranges_stay_but_all_are_counted_until_a_discard()
    {
        QueueState state = new(Empty, [], new(new Dictionary<string, string>()), default);
        for (int i = 0; i < DeadRecords.RangesMax + 10; i++)
        {
            state.Admit(state.Cursor + 1, cause: RejectCause.Client);
            state.Skip(state.Cursor, state.Cursor + 1);
        }

        StoredPage[] pages = state.TakeChanges(now: null);
        state = new(Empty with { Cursor = state.Cursor, Counts = state.Counts }, pages, state.Rules, default);

        (state.Counts.Dead, state.Pages.Find(RangeKind.Dead)!.Value.First).ShouldBe((DeadRecords.RangesMax + 10, 20L));
        state.Dead.Discard(0, 21).ShouldBe(1);
        state.Dead.Discard(0, long.MaxValue).ShouldBe(DeadRecords.RangesMax + 9);
        state.Counts.ShouldBe(default);
    }

    private sealed record Entry(RangeState State, ulong Key, long Time = 0, int Count = 0, long Holder = 0)
    {
        /// <summary>The cursor at which it has joined its key's line, if that was after its admission.</summary>
        public long? JoinedAt { get; init; }

        public long JoinedTurn { get; init; }

        /// <summary>Its position in its key's line. Null while it is scheduled, or without key order.</summary>
        public long? Turn { get; init; }

        public bool IsOpen => State is not (RangeState.Finished or RangeState.Dead);

        public Entry ReleasedAt(long time) =>
            Count == 3 ? this with { State = RangeState.Rejected } : this with { State = RangeState.Ready, Time = time + (10 << (Count - 1)) };
    }

    private sealed class Model(Random random, bool hasKeys)
    {
        private readonly List<Entry> _entries = [];
        private readonly SortedDictionary<long, StoredPage> _rows = [];
        private QueueState _state = new(Empty, [], Rules, default);
        private bool _isOrdered;
        private long _now;
        private long _turns;
        private bool _hasLines;

        public void Step()
        {
            int first = random.Next(_entries.Count + 1);
            int end = Math.Min(_entries.Count, first + random.Next(300));
            switch (random.Next(20))
            {
                case < 3:
                    Admit();
                    break;
                case < 7:
                    Take(first);
                    break;
                case < 14:
                    Settle(Math.Max(0, _entries.FindIndex(first, e => e.State == RangeState.Held)));
                    break;
                case 14:
                    _now += random.Next(40);
                    Change(0, _entries.Count, RangeState.Held, e => e.Time <= _now ? e.ReleasedAt(e.Time) : e);
                    break;
                case 15:
                    _state.Bury(first, end);
                    Change(first, end, RangeState.Rejected, _ => new(RangeState.Dead, QueueRange.NoKey));
                    break;
                case 16:
                    _state.Dead.Redrive(first, end);
                    Change(first, end, RangeState.Dead, e => e with { State = RangeState.Ready });
                    break;
                case 17:
                    _isOrdered = hasKeys && random.Next(4) > 0;
                    break;
                default:
                    Store(loads: random.Next(3) == 0);
                    break;
            }
            _state.Advance(new(_now, _now));
            JoinDue();
            _state.TryOrder(_isOrdered).ShouldBeTrue();
            if (_isOrdered && !_hasLines)
            {
                BuildLines();
            }
            _hasLines = _isOrdered;
        }

        public void Compare(string where)
        {
            HashSet<ulong> busy = [.. _entries.Where(e => e.State == RangeState.Held).Select(e => e.Key)];
            List<(long, int)> expected = [], found = [];
            foreach ((int offset, Entry e) in _entries.Index().Where(one => one.Item.IsOpen && !IsScheduled(one.Item)).OrderBy(one => one.Item.Turn))
            {
                if ((busy.Add(e.Key) || !_isOrdered || e.Key == QueueRange.NoKey) && e.State == RangeState.Ready && e.Time <= _now)
                {
                    expected.Add((offset, e.Count));
                }
            }
            expected.Sort();
            foreach (QueueRange range in _state.Pages.All(RangeKind.Takeable))
            {
                found.AddRange(Enumerable.Range(0, range.Count).Select(i => (range.First + i, (int)range.Deliveries)));
            }
            found.SequenceEqual(expected).ShouldBeTrue(where);
            _state.Counts.ShouldBe(
                new(found.Count, In(RangeState.Held), In(RangeState.Ready) - found.Count, In(RangeState.Rejected), In(RangeState.Dead), 0), where);
            _state.StartOffset.ShouldBe(_entries.TakeWhile(e => !e.IsOpen).Count(), where);
        }

        private int In(RangeState state) => _entries.Count(e => e.State == state);

        private bool IsScheduled(Entry e) => e is { State: RangeState.Ready, Count: 0 } && e.Time > _now;

        private void JoinDue()
        {
            (int, Entry)[] due = [.. _entries.Index().Where(one => _hasLines && one.Item is { IsOpen: true, Turn: null } && !IsScheduled(one.Item))];
            foreach ((int offset, Entry e) in due.OrderBy(one => one.Item2.Time))
            {
                _entries[offset] = e with { Turn = ++_turns, JoinedAt = _entries.Count, JoinedTurn = _turns };
            }
        }

        private void BuildLines()
        {
            foreach ((int offset, Entry e) in _entries.Index()
                .OrderBy(one => (2 * one.Item.JoinedAt) ?? (2L * one.Index) + 1).ThenBy(one => one.Item.JoinedTurn).ToList())
            {
                _entries[offset] = e with { Turn = IsScheduled(e) ? null : ++_turns };
            }
        }

        private void Admit()
        {
            for (int i = random.Next(hasKeys ? 40 : 4); i > 0; i--)
            {
                Entry entry = new(RangeState.Ready, hasKeys ? (ulong)random.Next(1, 60) : 0, random.Next(4) == 0 ? _now + random.Next(99) : 0);
                entry = entry with { Turn = IsScheduled(entry) ? null : ++_turns };
                _entries.AddRange(Enumerable.Repeat(entry, hasKeys ? 1 : random.Next(30)));
                _state.Admit(_entries.Count, entry.Key, entry.Time);
            }
        }

        private void Take(int end)
        {
            long holder = random.Next(2);
            foreach (QueueRange range in _state.Pages.All(RangeKind.Takeable, random.Next(2) * end / 2, end))
            {
                _state.Hold(range, holder, LockMs);
                Change((int)range.First, (int)range.End, RangeState.Ready, Hold);
            }

            Entry Hold(Entry e) => new(RangeState.Held, e.Key, _now + LockMs, e.Count + 1, holder) { Turn = e.Turn };
        }

        private void Settle(int first)
        {
            (int end, long holder, var type) = (first + random.Next(1, hasKeys ? 3 : 20), random.Next(2), (AcknowledgeType)random.Next(1, 5));
            bool isValid = end <= _entries.Count && _entries[first..end].TrueForAll(
                e => (e.State == RangeState.Held && e.Holder == holder) || (e.State == RangeState.Finished && type == AcknowledgeType.Accept));

            _state.Settle(new(default, holder, SettlementKind.Receipt, [new(first, end - 1, type)]))
                .ShouldBe(isValid ? BrokerErrorCode.None : BrokerErrorCode.InvalidRecordState);

            Change(first, isValid ? end : 0, RangeState.Held, e => type switch
            {
                AcknowledgeType.Accept => e with { State = RangeState.Finished },
                AcknowledgeType.Reject => e with { State = RangeState.Rejected },
                AcknowledgeType.Renew => e with { Time = _now + LockMs },
                _ => e.ReleasedAt(_now),
            });
        }

        private void Store(bool loads)
        {
            Array.ForEach(_state.TakeChanges(new(_now, _now)), page => _rows[page.Number] = page);
            if (loads)
            {
                _state = new(Empty with { Cursor = _state.Cursor }, [.. _rows.Values.Where(page => page.Ranges.Length > 0)], Rules, new(_now, _now));
                Change(0, _entries.Count, RangeState.Held, e => e with { Time = _now + LockMs });
                int end = Math.Max(0, _entries.Count - random.Next(5));
                _state.Cut(end);
                _entries.RemoveRange(end, _entries.Count - end);
                _hasLines = false;
            }
        }

        private void Change(int first, int end, RangeState state, Func<Entry, Entry> change)
        {
            for (int i = first; i < end; i++)
            {
                _entries[i] = _entries[i].State == state ? change(_entries[i]) : _entries[i];
            }
        }
    }
}
