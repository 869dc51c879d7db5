using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Leases;

/// <summary>A process that hands over partitions to one that is registered, but hangs.</summary>
public sealed class UnclaimedLeaseTests
{
    private const int Partitions = 8;

    private readonly Session _hanging = new(Guid.NewGuid(), "b", new Dictionary<string, string>());
    private SharedRig _rig = null!;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_last_holder_takes_the_leases_back_and_stores_the_appends_that_it_kept(bool losesReply) => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        _rig.Metadata.LosesReplyOf = losesReply ? nameof(ILeaseStore.ReleaseLeasesAsync) : null;
        List<Task<AppendResult>> kept = await AppendWhileMovingAsync(topic);

        // The hand-over sees the new lease before the process has opened the partitions.
        _rig.Metadata.AfterTake = () => Task.Delay(TimeSpan.FromMilliseconds(100), _rig.Time, Ct);
        TimeSpan waited = await AdvanceUntilAsync(() => Task.FromResult(kept.TrueForAll(a => a.IsCompleted)));

        await ShouldBeStoredAsync(kept);
        waited.ShouldBeLessThan(TimeSpan.FromSeconds(4));
        List<Lease> back = await ReadAsync(topic);
        back.ShouldAllBe(l => l.Holder == _rig.Broker.Server.Incarnation);

        // The process does not try the same successor again soon.
        TimeSpan calm = TimeSpan.Zero;
        await AdvanceUntilAsync(() => Task.FromResult((calm += TimeSpan.FromMilliseconds(20)) > SharedRig.Membership.SessionTimeToLive * 0.8));
        (await ReadAsync(topic)).Select(l => l.Epoch).ShouldBe(back.Select(l => l.Epoch));
    });

    [Fact]
    public void A_successor_that_is_busy_with_other_partitions_gets_more_time() => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        await AppendWhileMovingAsync(topic);
        List<Lease> released = [.. (await ReadAsync(topic)).Where(l => l.Holder is null)];
        await _rig.Store.TakeLeasesAsync(_hanging.Incarnation, [new HeldLease(released[0].Partition, released[0].Epoch)], Ct);

        TimeSpan waited = await AdvanceUntilAsync(async () => (await ReadAsync(topic))[released[1].Partition.Partition].Epoch > released[1].Epoch);

        waited.ShouldBeGreaterThan(TimeSpan.FromSeconds(2));
    });

    [Fact]
    public void Appends_wait_if_the_metadata_goes_away_while_leases_are_released() => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        long? lostAt = null;
        _rig.Metadata.LosesReplyOf = nameof(ILeaseStore.ReleaseLeasesAsync);
        _rig.Metadata.OnCall = method =>
        {
            if (method == nameof(ILeaseStore.ReleaseLeasesAsync))
            {
                lostAt = _rig.Time.GetTimestamp();
            }
            else if (lostAt is { } at && _rig.Time.GetElapsedTime(at) < TimeSpan.FromMilliseconds(500))
            {
                throw new MetadataUnavailableException("away, says the test");
            }
        };
        List<Task<AppendResult>> kept = await AppendWhileMovingAsync(topic);

        await AdvanceUntilAsync(() => Task.FromResult(kept.TrueForAll(a => a.IsCompleted)));

        await ShouldBeStoredAsync(kept);
    });

    [Fact]
    public void The_last_holder_takes_the_leases_back_even_if_the_metadata_responds_late() => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        await AppendWhileMovingAsync(topic);
        TaskCompletionSource late = new();
        int waiting = 0;
        _rig.Metadata.AfterChanges = () =>
        {
            waiting++;
            return late.Task;
        };
        await AdvanceUntilAsync(() => Task.FromResult(waiting > 0));
        _rig.Time.Advance(TimeSpan.FromSeconds(4));
        _rig.Metadata.AfterChanges = null;
        late.SetResult();

        await AdvanceUntilAsync(async () => (await ReadAsync(topic)).TrueForAll(l => l.Holder == _rig.Broker.Server.Incarnation));
    });

    [Fact]
    public void Partitions_that_move_can_be_read_while_the_metadata_is_away() => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        List<Task<AppendResult>> stored = [.. Enumerable.Range(0, Partitions).Select(p => _rig.Append(new TopicPartition(topic, p)))];
        await AdvanceUntilAsync(() => Task.FromResult(stored.TrueForAll(a => a.IsCompleted)));
        await AppendWhileMovingAsync(topic);

        _rig.Metadata.Unavailable = true;
        TimeSpan away = TimeSpan.Zero;
        await AdvanceUntilAsync(() => Task.FromResult((away += TimeSpan.FromMilliseconds(20)) > TimeSpan.FromSeconds(4)));

        for (int i = 0; i < Partitions; i++)
        {
            FetchPartition wanted = new(new TopicPartition(topic, i), 0, 1 << 20);
            using FetchResult read = await _rig.Broker.Partitions.FetchAsync(new FetchRequest([wanted], BytesMin: 1, 1 << 20, TimeSpan.Zero), Ct);
            (read.Partitions[0].Message, read.Partitions[0].Records).ShouldBe((null, 1));
        }
        _rig.Metadata.Unavailable = false;
    });

    [Fact]
    public void Kept_appends_are_refused_if_the_process_stops() => Run(async () =>
    {
        TopicId topic = await CreateTopicAsync();
        List<Task<AppendResult>> kept = await AppendWhileMovingAsync(topic);

        Task stopped = _rig.Broker.StopAsync(Ct);
        await AdvanceUntilAsync(() => Task.FromResult(stopped.IsCompleted && kept.TrueForAll(a => a.IsCompleted)));

        // The answer "perhaps stored" would make some clients stop.
        (await Task.WhenAll(kept)).ShouldAllBe(a => a.Error == BrokerErrorCode.NotLeader);
    });

    private void Run(Func<Task> test) => SharedRig.Run(rig =>
    {
        _rig = rig;
        return test();
    });

    private async Task<TopicId> CreateTopicAsync()
    {
        Task<TopicDescription> creating = _rig.Broker.TopicAdmin.CreateAsync("t", Partitions, Durability.Object, TopicConfig.Default, Ct);
        await AdvanceUntilAsync(() => Task.FromResult(creating.IsCompleted));
        TopicId topic = (await creating).Id;
        await AdvanceUntilAsync(() => Task.FromResult(_rig.Broker.Partitions.Describe(topic).All(p => p.Online)));
        return topic;
    }

    // Returns two appends for each partition that is released to the hanging process.
    private async Task<List<Task<AppendResult>>> AppendWhileMovingAsync(TopicId topic)
    {
        await _rig.Store.RegisterSessionAsync(_hanging, TimeSpan.FromMinutes(5), Ct);
        await AdvanceUntilAsync(async () => (await ReadAsync(topic)).Any(l => l.Successor == _hanging.Incarnation));
        return [.. (await ReadAsync(topic)).Where(l => l.Holder is null).SelectMany(l => new[] { _rig.Append(l.Partition), _rig.Append(l.Partition) })];
    }

    private static async Task ShouldBeStoredAsync(List<Task<AppendResult>> kept) =>
        (await Task.WhenAll(kept)).Select(a => (a.Message, a.BaseOffset)).ShouldBe(
            Enumerable.Range(0, kept.Count).Select(i => ((string?)null, (long)(i % 2))));

    private async Task<List<Lease>> ReadAsync(TopicId topic) =>
        [.. await _rig.Store.ReadLeasesAsync([.. Enumerable.Range(0, Partitions).Select(p => new TopicPartition(topic, p))], Ct)];

    // Short steps, because hand-overs look for changes that often.
    private Task<TimeSpan> AdvanceUntilAsync(Func<Task<bool>> condition) => _rig.AdvanceUntilAsync(condition, stepMs: 20);
}
