using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Tests.Transactions;

/// <summary>What the wait for further claims saves and costs, at a real coordinator.</summary>
public sealed class SteadyProducerTests : CoordinatorRig
{
    [Fact]
    public async Task Steady_producer_needs_two_writes_instead_of_three()
    {
        ProducerIdentity producer = await InitAsync();
        List<int> writes = [];
        Metadata.OnCall = name => writes[^1] += name == nameof(ITransactionStore.TryChangeTransactionAsync) ? 1 : 0;

        for (int i = 0; i < 6; i++)
        {
            writes.Add(0);
            producer = await TransactAsync(producer);
        }

        Metadata.OnCall = null;
        writes.ShouldBe([3, 3, 3, 3, 2, 2]);
    }

    [Fact]
    public async Task Producer_whose_second_claim_is_always_late_stops_waiting_for_it()
    {
        const int Transactions = 60;
        ProducerIdentity producer = await InitAsync();
        int waits = 0;

        for (int i = 0; i < Transactions; i++)
        {
            // The write takes longer than the wait, and the second claim arrives between their ends.
            TaskCompletionSource held = new(), begun = new();
            Metadata.BeforeCall = () =>
            {
                begun.TrySetResult();
                return held.Task;
            };
            Task first = ClaimAsync(producer, 0);
            waits += begun.Task.IsCompleted ? 0 : 1;
            Clock.Advance(JoinedClaims.WaitMax);
            await begun.Task;
            Task late = ClaimAsync(producer, 1);
            held.SetResult();
            await Task.WhenAll(first, late);
            producer = await EndAsync(producer, commits: true, bumpsEpoch: true);
        }

        waits.ShouldBeLessThanOrEqualTo(Transactions / 10);
    }

    [Fact]
    public async Task Busy_producer_keeps_its_habit_while_other_ids_come_and_go()
    {
        TaskCompletionSource written = new();
        int writes = 0, unshared = 0;
        JoinedClaims claims = new(Clock, async (id, _, take) =>
        {
            take();
            Interlocked.Add(ref writes, id == Id ? 1 : 0);
            await written.Task;
            return 0;
        });

        // Only 300 other ids are used between two of its transactions.
        for (short epoch = 0; epoch < 20; epoch++)
        {
            (written, writes) = (new(), 0);
            Task both = Task.WhenAll(claims.AddAsync(Id, new(7, epoch), Partition(0)), claims.AddAsync(Id, new(7, epoch), Partition(1)));
            written.SetResult();
            await both;
            unshared += epoch > ClaimHabit.RepeatsMin && writes > 1 ? 1 : 0;
            for (int other = 0; other < 300; other++)
            {
                await claims.AddAsync($"{epoch}-{other}", new(8, 0), Partition(0));
            }
        }

        unshared.ShouldBe(0);
    }

    private async Task<ProducerIdentity> TransactAsync(ProducerIdentity producer)
    {
        TaskCompletionSource held = new();
        Metadata.BeforeCall = () => held.Task;
        Task claims = Task.WhenAll(Enumerable.Range(0, 4).Select(partition => ClaimAsync(producer, partition)));
        held.SetResult();
        await claims.WaitAsync(Minute, Ct);
        return await EndAsync(producer, commits: true, bumpsEpoch: true);
    }

    private Task<int> ClaimAsync(ProducerIdentity producer, int partition) =>
        Coordinator.CheckAsync(new(Id, AddsPartition: true), producer.Id, producer.Epoch, Partition(partition), Ct);
}
