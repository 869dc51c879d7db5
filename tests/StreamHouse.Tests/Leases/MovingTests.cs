using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Leases;

/// <summary>Another process joins, and partitions move to it whatever else happens.</summary>
public sealed class MovingTests
{
    private readonly Session _other = new(Guid.NewGuid(), "b", new Dictionary<string, string>());
    private SharedRig _rig = null!;

    [Fact]
    public void New_topics_do_not_delay_moves() => Run(async () =>
    {
        await _rig.Store.RegisterSessionAsync(_other, TimeSpan.FromMinutes(5), Ct);
        int steps = 0;
        Task creating = Task.CompletedTask;

        TimeSpan time = await _rig.AdvanceUntilAsync(async () =>
        {
            if (++steps % 10 == 0)
            {
                // A topic with a partition for each process, every half second
                creating = _rig.Broker.TopicAdmin.CreateAsync($"t{steps}", 2, Durability.Object, TopicConfig.Default, Ct);
            }
            return (await _rig.Store.ListLeasesAsync(Ct)).Any(IsReleased);
        });

        time.ShouldBeLessThan(TimeSpan.FromSeconds(5));
        await _rig.AdvanceUntilAsync(() => creating.IsCompleted);
    });

    [Fact]
    public void A_partition_that_cannot_store_its_records_in_time_holds_up_no_other() => Run(async () =>
    {
        TopicPartition slow = await _rig.LeadAsync();
        await _rig.Store.RegisterSessionAsync(_other, TimeSpan.FromMinutes(5), Ct);
        (await _rig.Store.PreferAgentAsync(slow, "b", Ct)).ShouldBeTrue();
        _rig.Objects.Close();
        Task<AppendResult> append = _rig.Append(slow);

        try
        {
            IReadOnlyList<Lease> leases = [];
            TimeSpan time = await _rig.AdvanceUntilAsync(async () => (leases = await _rig.Store.ListLeasesAsync(Ct)).Any(IsReleased));

            time.ShouldBeLessThan(TimeSpan.FromSeconds(5));
            leases.Single(l => l.Partition == slow).Holder.ShouldBe(_rig.Broker.Server.Incarnation);
            append.IsCompleted.ShouldBeFalse();
        }
        finally
        {
            _rig.Objects.Open();
        }
        await _rig.AdvanceUntilAsync(() => append.IsCompleted);
        (await append).Error.ShouldBe(BrokerErrorCode.None);
    });

    private void Run(Func<Task> test) => SharedRig.Run(rig =>
    {
        _rig = rig;
        return test();
    });

    private bool IsReleased(Lease lease) => lease.Successor == _other.Incarnation;
}
