using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Transactions;

/// <summary>The first claim of a transaction waits for those that usually come with it. Writes end only when the test says so.</summary>
public sealed class ClaimHabitTests
{
    private readonly ManualTimeProvider _clock = new();
    private readonly JoinedClaims _claims;
    private readonly List<int> _writes = [];
    private TaskCompletionSource _written = new();
    private short _epoch;

    public ClaimHabitTests() => _claims = new(_clock, async (_, producer, take) =>
    {
        int partitions = take().Count;
        lock (_writes)
        {
            _writes.Add(partitions);
        }
        await _written.Task;
        return producer.Epoch;
    });

    [Fact]
    public async Task Steady_producer_needs_one_write_and_no_timer()
    {
        await LearnAsync(4);

        (await TransactAsync(4)).ShouldBe([4]);
        _clock.PendingTimers.ShouldBe(0);
    }

    [Fact]
    public async Task Producer_whose_transactions_vary_never_waits()
    {
        foreach (int claims in (int[])[4, 4, 4, 2, 3, 3, 1, 4, 4, 2])
        {
            (await TransactAsync(claims))[0].ShouldBe(1);
        }
    }

    [Fact]
    public async Task Producer_that_awaits_each_batch_never_waits()
    {
        _written.SetResult();
        for (_epoch = 0; _epoch < 10; _epoch++)
        {
            for (int partition = 0; partition < 4; partition++)
            {
                ClaimAsync(partition).IsCompletedSuccessfully.ShouldBeTrue();
            }
        }
        (await ClaimAsync(0)).ShouldBe(10);
    }

    [Fact]
    public async Task Missing_claim_costs_one_short_wait()
    {
        await LearnAsync(4);
        _epoch++;
        Task<int>[] claims = [ClaimAsync(0), ClaimAsync(1)];
        _writes.ShouldBeEmpty();

        _clock.Advance(JoinedClaims.WaitMax);

        await Task.WhenAll(claims);
        _writes.ShouldBe([2]);
        (await TransactAsync(2))[0].ShouldBe(1);
    }

    [Fact]
    public async Task Claims_that_are_usual_but_too_late_end_the_habit()
    {
        await LearnAsync(2);
        (_written, _epoch) = (new(), (short)(_epoch + 1));
        Task<int> first = ClaimAsync(0);
        _clock.Advance(JoinedClaims.WaitMax);
        await Eventually.TrueAsync(() => _writes.Count == 1);
        Task<int> late = ClaimAsync(1);
        _written.SetResult();
        await Task.WhenAll(first, late);

        (await TransactAsync(2))[0].ShouldBe(1);
    }

    [Fact]
    public async Task Claim_of_another_epoch_does_not_join_the_waiting_ones()
    {
        await LearnAsync(2);
        Task<int> fenced = _claims.AddAsync("x", new(7, ++_epoch), Partition(0));

        Task<int> successor = _claims.AddAsync("x", new(7, ++_epoch), Partition(1));
        _clock.Advance(JoinedClaims.WaitMax);

        (await Task.WhenAll(fenced, successor)).ShouldBe([_epoch - 1, _epoch]);
        _writes.ShouldBe([1, 1]);
    }

    [Fact]
    public async Task Many_other_ids_displace_a_habit()
    {
        await LearnAsync(4);
        for (int id = 0; id < 2 * JoinedClaims.HabitsMax; id++)
        {
            await _claims.AddAsync($"other-{id}", new(8, 0), Partition(0));
        }

        (await TransactAsync(4))[0].ShouldBe(1);
    }

    [Fact]
    public async Task Claims_of_real_threads_are_all_written_before_they_end()
    {
        HashSet<(short, int)> stored = [];
        JoinedClaims claims = new(TimeProvider.System, async (_, producer, take) =>
        {
            List<TopicPartition> partitions = take();
            await Task.Yield();
            lock (stored)
            {
                partitions.ForEach(partition => stored.Add((producer.Epoch, partition.Partition)).ShouldBeTrue());
            }
            return 0;
        });

        for (short epoch = 0; epoch < 1000; epoch++)
        {
            ProducerIdentity producer = new(7, epoch);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(partition => Task.Run(async () =>
            {
                await claims.AddAsync("x", producer, Partition(partition));
                lock (stored)
                {
                    stored.Contains((producer.Epoch, partition)).ShouldBeTrue();
                }
            })));
        }
    }

    private static TopicPartition Partition(int number) => new(default, number);

    private Task<int> ClaimAsync(int partition) => _claims.AddAsync("x", new(7, _epoch), Partition(partition));

    // The first transaction of an id only creates its habit.
    private async Task LearnAsync(int claims)
    {
        for (int i = 0; i <= ClaimHabit.RepeatsMin; i++)
        {
            (await TransactAsync(claims))[0].ShouldBe(1);
        }
    }

    /// <summary>Sends claims at once, and returns the number of partitions in each write.</summary>
    private async Task<int[]> TransactAsync(int claims)
    {
        (_written, _epoch) = (new(), (short)(_epoch + 1));
        _writes.Clear();
        Task<int>[] sent = [.. Enumerable.Range(0, claims).Select(ClaimAsync)];
        _written.SetResult();
        await Task.WhenAll(sent).WaitAsync(TimeSpan.FromMinutes(1), Ct);
        int[] writes = [.. _writes];
        _writes.Clear();
        return writes;
    }
}
