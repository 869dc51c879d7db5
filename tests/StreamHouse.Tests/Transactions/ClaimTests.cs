using System.Collections.Concurrent;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;

namespace StreamHouse.Tests.Transactions;

/// <summary>Batches that add their own partitions, as those of Java's client do.</summary>
public sealed class ClaimTests : CoordinatorRig
{
    [Fact]
    public async Task Coordinator_does_not_read_the_row_that_it_has_just_written()
    {
        ProducerIdentity producer = await EndAsync(await BeginAsync(), commits: true, bumpsEpoch: true);
        List<string> calls = [];
        Metadata.OnCall = calls.Add;

        await ClaimAsync(producer, 1);
        await ClaimAsync(producer, 2);
        await EndAsync(producer, commits: true, bumpsEpoch: true);

        calls.ShouldBe(Enumerable.Repeat(nameof(ITransactionStore.TryChangeTransactionAsync), 3));
        Markers.Select(marker => marker.Partition).ShouldBe([0, 1, 2]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Claim_fails_after_another_process_has_fenced_its_producer(int partition)
    {
        ProducerIdentity producer = await InitAsync();
        await ClaimAsync(producer, 0);

        await AddCoordinator().InitAsync(Id, Minute, null, Ct);

        await ShouldFailAsync(ClaimAsync(producer, partition), BrokerErrorCode.ProducerFenced);
    }

    [Fact]
    public async Task Commit_includes_the_partition_that_another_process_has_added()
    {
        ProducerIdentity producer = await BeginAsync();
        await AddCoordinator().AddPartitionsAsync(Id, producer, [Partition(3)], Ct);

        await EndAsync(producer, commits: true);

        Markers.Select(marker => marker.Partition).ShouldBe([0, 3]);
    }

    [Fact]
    public async Task Waiting_claims_share_a_write_only_within_their_epoch()
    {
        TaskCompletionSource turn = new();
        JoinedClaims claims = new(TimeProvider.System, async (_, _, take) =>
        {
            await turn.Task;
            return take().Count;
        });
        Task<int>[] joined = [.. new short[] { 1, 1, 0, 1 }.Select((epoch, i) => claims.AddAsync(Id, new(7, epoch), Partition(i)))];

        turn.SetResult();

        (await Task.WhenAll(joined)).ShouldBe([3, 3, 1, 3]);
    }

    [Fact]
    public async Task Claim_of_any_thread_ends_after_its_own_write()
    {
        ConcurrentDictionary<TopicPartition, bool> written = [];
        JoinedClaims claims = new(TimeProvider.System, (_, _, take) => Task.Run(() => take().Count(partition => written.TryAdd(partition, true))));

        await Parallel.ForAsync(0, 5000, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (i, _) =>
        {
            await claims.AddAsync(Id, new(7, 0), Partition(i));
            written.ContainsKey(Partition(i)).ShouldBeTrue();
        });
    }

    private Task<int> ClaimAsync(ProducerIdentity producer, int partition) =>
        Coordinator.CheckAsync(new(Id, AddsPartition: true), producer.Id, producer.Epoch, Partition(partition), Ct);
}
