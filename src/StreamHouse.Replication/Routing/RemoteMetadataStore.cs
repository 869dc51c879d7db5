using System.Reflection;
using StreamHouse.Broker.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Routing;

/// <summary>
/// Implements <see cref="IClusterMetadata"/> by sending each call to the leader. A new method of a port needs no code here. Thread-safe.
/// </summary>
#pragma warning disable CA1852 // The runtime derives the proxy from this class.
internal class RemoteMetadataStore : DispatchProxy
#pragma warning restore CA1852
{
    private static readonly LeaderCall Read = new(CallNames.Read, MayRepeat: true);

    private LeaderCalls _leader = null!;
    private OrderedWrites _writes = null!;
    private Task<Exception> _failed = null!;
    private TimeProvider _clock = null!;

    public IClusterMetadata Store => (IClusterMetadata)this;

    /// <summary>Measures all further calls.</summary>
    public BrokerMetrics? Metrics { get; set; }

    /// <param name="leader">Sends the reads.</param>
    /// <param name="writes">Sends the writes.</param>
    /// <param name="failed">See <see cref="IClusterStore.Failed"/>.</param>
    /// <param name="clock">The clock.</param>
    public static RemoteMetadataStore Create(LeaderCalls leader, OrderedWrites writes, Task<Exception> failed, TimeProvider clock)
    {
        var store = (RemoteMetadataStore)Create<IClusterMetadata, RemoteMetadataStore>();
        (store._leader, store._writes, store._failed, store._clock) = (leader, writes, failed, clock);
        return store;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        switch (targetMethod!.Name)
        {
            case "get_" + nameof(IClusterStore.Failed):
                return _failed;
            case nameof(ITopicStore.ChangeTopicConfigAsync):
                return ChangeConfigAsync((TopicId)args![0]!, (Func<TopicConfig, TopicConfig>)args[1]!, (CancellationToken)args[2]!);
            case nameof(IGroupStore.ListMembersAsync):
                return ListMembersAsync((Func<string, bool>?)args![1], (CancellationToken)args[0]!);
            default:
                var method = MetadataMethod.Of(targetMethod.Name);
                return method.Cast(CallAsync(method, args!));
        }
    }

    private async Task<object?> CallAsync(MetadataMethod method, object?[] arguments)
    {
        CancellationToken ct = method.TokenOf(arguments);
        ct.ThrowIfCancellationRequested();
        (long began, bool succeeded) = (_clock.GetTimestamp(), false);
        try
        {
            ReadOnlyMemory<byte> call = method.WriteCall(arguments);
            object? result = await (method.IsRead ? ReadAsync(method, call, ct) : _writes.WriteAsync(method, call, ct));
            succeeded = true;
            return result;
        }
        finally
        {
            Metrics?.MetadataAnswered(method.IsRead ? MetadataOperation.Read : MetadataOperation.Write, succeeded, _clock.GetElapsedTime(began));
        }
    }

    private async Task<object?> ReadAsync(MetadataMethod method, ReadOnlyMemory<byte> call, CancellationToken ct)
    {
        using RentedBytes reply = await _leader.SendAsync(Read, static _ => "", call, ct);
        return method.ReadResult(reply.Memory.Span);
    }

    private async Task<TopicConfig> ChangeConfigAsync(TopicId topic, Func<TopicConfig, TopicConfig> change, CancellationToken ct)
    {
        while (true)
        {
            Dictionary<string, string> before = await Store.ReadTopicSettingsAsync(topic, ct);
            TopicConfig config = change(ClusterJson.KnownPartOf(before));
            Dictionary<string, string> after = new(config.Overrides.Concat(before.Where(setting => TopicSettings.Find(setting.Key) is null)));
            if (await Store.TryReplaceTopicSettingsAsync(topic, before, after, ct))
            {
                return config;
            }
        }
    }

    private async Task<IReadOnlyList<StoredMembers>> ListMembersAsync(Func<string, bool>? isWanted, CancellationToken ct) =>
        (await Store.ListGroupsWithMembersAsync(ct)).Where(group => isWanted?.Invoke(group) != false).ToHashSet() is { Count: > 0 } groups
            ? await Store.ReadMembersAsync(groups, ct)
            : [];
}
