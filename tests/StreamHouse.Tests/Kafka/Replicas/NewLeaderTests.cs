using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

/// <summary>Broker 1 has written the offsets 0 and 1. Broker 2 leads now, and has written offset 2.</summary>
public sealed class TwoEpochs(ThreeBrokers brokers) : IAsyncLifetime
{
    public int Old { get; private set; }

    public int New { get; private set; }

    internal TestPartition Partition { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Partition = await brokers.CreateAsync("1,2,3");
        await Partition.WriteAsync(1);
        await Partition.WriteAsync(1);
        Old = (await Partition.ShowAsync()).LeaderEpoch;
        await Partition.MoveAsync([2, 1, 3]);
        await Partition.ElectAsync();
        New = (await Partition.AwaitAsync(p => p.LeaderId == 2)).LeaderEpoch;
        await Partition.WriteAsync(2);
    }

    public ValueTask DisposeAsync() => default;
}

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class NewLeaderTests(ThreeBrokers brokers, TwoEpochs epochs) : IClassFixture<TwoEpochs>
{
    private readonly TestPartition _partition = epochs.Partition;

    [Fact]
    public async Task Each_epoch_has_its_end()
    {
        (await _partition.FindEndAsync(2, epochs.Old)).ShouldBe((None, epochs.Old, 2));
        (await _partition.FindEndAsync(2, epochs.New)).ShouldBe((None, epochs.New, 3));
        (await _partition.FindEndAsync(2, epochs.New + 1)).ShouldBe((None, -1, -1));
        (await _partition.FindEndAsync(2, -1)).ShouldBe((None, -1, -1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Older_epoch_is_fenced_with_a_hint(int at)
    {
        TestPartition outdated = _partition with { Epoch = epochs.Old };

        (FetchResponse.Partition result, FetchResponse.NodeEndpoint[] endpoints) = await outdated.FetchAsync(at);

        (result.ErrorCode, result.CurrentLeader?.LeaderId, result.CurrentLeader?.LeaderEpoch).ShouldBe((FencedLeaderEpoch, 2, epochs.New));
        endpoints.Single().Port.ShouldBe(brokers.PortOf(2));
        (await outdated.ListOffsetAsync(at)).ErrorCode.ShouldBe(FencedLeaderEpoch);
        (await outdated.FindEndAsync(at, epochs.Old)).Error.ShouldBe(FencedLeaderEpoch);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Newer_epoch_is_unknown_and_gets_no_hint(int at)
    {
        TestPartition ahead = _partition with { Epoch = epochs.New + 1 };

        (FetchResponse.Partition result, FetchResponse.NodeEndpoint[] endpoints) = await ahead.FetchAsync(at);

        (result.ErrorCode, result.CurrentLeader, endpoints.Length).ShouldBe((UnknownLeaderEpoch, null, 0));
        (await ahead.ListOffsetAsync(at)).ErrorCode.ShouldBe(UnknownLeaderEpoch);
        (await ahead.FindEndAsync(at, epochs.Old)).Error.ShouldBe(UnknownLeaderEpoch);
    }

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    public async Task Fetch_beyond_the_end_of_its_last_epoch_learns_where_it_diverges(long offset)
    {
        (FetchResponse.Partition result, _) = await _partition.FetchAsync(2, offset, lastEpoch: epochs.Old);

        (result.ErrorCode, result.DivergingEpoch?.Epoch, result.DivergingEpoch?.EndOffset).ShouldBe((None, epochs.Old, 2));
        result.Records.ShouldBeEmpty();
    }

    [Fact]
    public async Task Fetch_beyond_the_log_without_a_last_epoch_is_out_of_range() =>
        (await _partition.FetchAsync(2, 9)).Result.ErrorCode.ShouldBe(OffsetOutOfRange);

    [Fact]
    public async Task Fetch_within_its_last_epoch_gets_records()
    {
        (FetchResponse.Partition result, _) = await _partition.FetchAsync(2, 2, lastEpoch: epochs.Old);

        result.DivergingEpoch.ShouldBeNull();
        result.Records.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task Earliest_and_latest_offset_have_their_epochs()
    {
        (await _partition.ListOffsetAsync(2, TestPartition.Earliest)).LeaderEpoch.ShouldBe(epochs.Old);
        (await _partition.ListOffsetAsync(2)).LeaderEpoch.ShouldBe(epochs.New);
    }

    [Fact]
    public async Task Every_broker_names_the_new_leader_in_its_first_refusal()
    {
        TestPartition partition = await brokers.CreateAsync("1,2,3");
        foreach (int[] order in AdminCalls.Lists("2,1,3 3,2,1 1,3,2"))
        {
            (await partition.MoveAsync(order)).ShouldBe(None);
            (await partition.ElectAsync()).ErrorCode.ShouldBeOneOf(None, ElectionNotNeeded);

            (await partition.ProduceAsync(order[1])).Result.CurrentLeader.ShouldNotBeNull().LeaderId.ShouldBe(order[0]);
            (await partition.FetchAsync(order[2])).Result.CurrentLeader.ShouldNotBeNull().LeaderId.ShouldBe(order[0]);
            await partition.WriteAsync(order[0]);
            await partition.AwaitReplicasAsync(order);
        }
    }
}
