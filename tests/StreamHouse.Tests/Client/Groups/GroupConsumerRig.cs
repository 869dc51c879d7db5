using StreamHouse.Client;
using StreamHouse.Contracts.Groups;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client.Groups;

/// <summary>Consumers of one group.</summary>
public abstract class GroupConsumerRig : ClientRig
{
    internal const string Group = "billing";

    /// <summary>The owner of each partition, as reported to the listeners.</summary>
    internal Dictionary<TopicPartition, GroupUser> Owners { get; } = [];

    /// <summary>Partitions that one member got while another still had them.</summary>
    internal List<string> Violations { get; } = [];

    /// <summary>Adds a member that reads.</summary>
    internal GroupUser Join(GroupMemberOptions? membership = null, Func<ConsumerOptions, ConsumerOptions>? change = null)
    {
        ConsumerOptions options = new() { Group = Group, Membership = membership ?? new GroupMemberOptions() };
        return new GroupUser(this, change?.Invoke(options) ?? options);
    }

    internal void Advance(double seconds) => Time.Advance(TimeSpan.FromSeconds(seconds));

    internal GroupDescription Describe() => Time.Await(Broker.Groups.DescribeAsync(Group, CancellationToken.None));

    internal long? Committed(int partition) => Committed(Group, partition);
}

/// <summary>A group member: its consumer, its connection, and the loop that reads from it.</summary>
internal sealed class GroupUser : IRebalanceListener, IAsyncDisposable
{
    private readonly GroupConsumerRig _rig;
    private readonly CancellationTokenSource _stop = new();
    private TaskCompletionSource _free = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public GroupUser(GroupConsumerRig rig, ConsumerOptions options)
    {
        _rig = rig;
        _free.SetResult();
        Network = new(rig.Network) { DelayOf = request => request is JoinGroupRequest ? JoinDelay : Task.CompletedTask };
        Consumer = rig.NewConsumer(options, Network);
        Consumer.Subscribe([ClientRig.Topic], this);
        Reading = ReadAsync();
    }

    public Consumer Consumer { get; }

    public FaultyTransport Network { get; }

    /// <summary>Holds back the responses to joins until it completes.</summary>
    public Task JoinDelay { get; set; } = Task.CompletedTask;

    public Task Reading { get; }

    /// <summary>All records returned.</summary>
    public List<(int Partition, long Offset)> Records { get; } = [];

    /// <summary>The calls of the listener, such as <c>assigned 0,1</c>.</summary>
    public List<string> Told { get; } = [];

    public int[] Partitions => [.. Consumer.Assignment.Select(partition => partition.Partition)];

    /// <summary>Whether the listener commits when partitions are revoked.</summary>
    public bool CommitsWhenRevoked { get; set; }

    /// <summary>Makes the user process the next record until <see cref="Free"/>.</summary>
    public void Hold() => _free = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Free() => _free.TrySetResult();

    public async ValueTask DisposeAsync()
    {
        _stop.Cancel();
        await Reading;
        await Consumer.DisposeAsync();
        _stop.Dispose();
    }

    public ValueTask AssignedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        Told.Add($"assigned {Names(partitions)}");
        foreach (TopicPartition partition in partitions)
        {
            // The central rule: a member gets a partition only after its previous owner has released it.
            if (!_rig.Owners.TryAdd(partition, this))
            {
                _rig.Violations.Add($"{partition} has two owners.");
            }
        }
        return default;
    }

    public async ValueTask RevokedAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        Told.Add($"revoked {Names(partitions)}");
        if (CommitsWhenRevoked)
        {
            await Consumer.CommitAsync(ct);
        }
        Forget(partitions);
    }

    public ValueTask LostAsync(IReadOnlyList<TopicPartition> partitions, CancellationToken ct)
    {
        Told.Add($"lost {Names(partitions)}");
        Forget(partitions);
        return default;
    }

    /// <summary>Removes this member's partitions from the books, because a disconnected member cannot know what it has lost.</summary>
    public void Forget() => Forget([.. _rig.Owners.Where(owner => owner.Value == this).Select(owner => owner.Key)]);

    private void Forget(IReadOnlyList<TopicPartition> partitions)
    {
        foreach (TopicPartition partition in partitions)
        {
            if (_rig.Owners.GetValueOrDefault(partition) == this)
            {
                _rig.Owners.Remove(partition);
            }
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            await foreach (ConsumedRecord record in Consumer.WithCancellation(_stop.Token))
            {
                _rig.Owners.GetValueOrDefault(new TopicPartition(record.Topic, record.Partition))
                    .ShouldBe(this, "A record arrived from a partition that this member does not own.");
                Records.Add((record.Partition, record.Offset));
                await _free.Task;
            }
        }
        catch (OperationCanceledException)
        {
            // The test has read enough.
        }
    }

    private static string Names(IReadOnlyList<TopicPartition> partitions) => string.Join(',', partitions.Select(partition => partition.Partition));
}
