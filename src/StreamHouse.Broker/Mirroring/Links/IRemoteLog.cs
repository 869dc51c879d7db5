using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Mirrors;

namespace StreamHouse.Broker.Mirroring.Links;

/// <summary>
/// Another cluster, as a Kafka client sees it. Every call ends in bounded time, and fails only with a <see cref="LinkException"/> or a cancellation.
/// Thread-safe.
/// </summary>
public interface IRemoteLog
{
    /// <summary>The addresses in the settings, for people. It never contains the login.</summary>
    string Address { get; }

    /// <summary>Describes topics, and never creates one.</summary>
    /// <param name="topics">Null for all but the internal ones. A named topic is always in the result, with a problem if it is missing.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct);

    /// <summary>Connects to a broker that <see cref="DescribeAsync"/> has named as a leader.</summary>
    Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct);

    /// <summary>Asks the leaders for the high watermarks of partitions, in the same order. It fails if one is unknown.</summary>
    Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct);

    /// <summary>Reads the settings of some distinct topics with one request. The results have the same order.</summary>
    Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(IReadOnlyList<string> topics, CancellationToken ct);

    /// <summary>Sets one setting of a topic. Null resets it.</summary>
    Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct);

    /// <summary>Lists the groups of all brokers, of any type. Null if the source lacks the API.</summary>
    Task<IReadOnlyList<RemoteGroup>?> ListGroupsAsync(CancellationToken ct);

    /// <summary>Reads the committed offsets of a group. Partitions without one are left out. Offsets of open transactions do not count.</summary>
    /// <param name="group">The group.</param>
    /// <param name="partitions">Null for all.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition>? partitions, CancellationToken ct);

    /// <summary>Reads the start offsets of a share group. Null if the source cannot tell them.</summary>
    Task<IReadOnlyList<RemoteCommit>?> ReadQueueStartsAsync(string group, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteCommit>?>(null);

    /// <summary>Reads the settings that a group has set. A StreamHouse adds its mark of defaults and its dead records. Null if it refuses.</summary>
    Task<IReadOnlyDictionary<string, string>?> ReadGroupSettingsAsync(string group, CancellationToken ct) =>
        Task.FromResult<IReadOnlyDictionary<string, string>?>(new Dictionary<string, string>());

    /// <summary>Commits offsets for a group without members. It fails if one is refused.</summary>
    Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct);

    /// <summary>See <see cref="IMirrors.ReadSourceAclsAsync"/>.</summary>
    Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct);
}

/// <summary>Shorter forms of the questions to a source.</summary>
public static class RemoteLogExtensions
{
    /// <summary>Reads all settings of a topic with their values in force. Null if the source lacks the API.</summary>
    public static async Task<IReadOnlyDictionary<string, string>?> ReadSettingsAsync(this IRemoteLog remote, string topic, CancellationToken ct) =>
        (await remote.ReadSettingsAsync([topic], ct))[0].Require();
}

/// <summary>
/// One connection to one broker. It never connects again, so all its answers come from the same process. It takes one call at a time, and is useless
/// after a call has thrown. Results have one element for each requested partition, in the same order.
/// </summary>
public interface IRemoteBroker : IDisposable
{
    /// <summary>See <see cref="IRemoteLog.DescribeAsync"/>.</summary>
    Task<RemoteCluster> DescribeAsync(IReadOnlyList<string> topics, CancellationToken ct);

    /// <summary>Finds log starts, or high watermarks. It ignores <see cref="RemoteRead.Offset"/>.</summary>
    Task<IReadOnlyList<RemoteOffset>> FindOffsetsAsync(IReadOnlyList<RemoteRead> partitions, bool isEarliest, CancellationToken ct);

    /// <summary>Finds where the epoch in each <see cref="RemoteRead.Offset"/> ends. Null if the source lacks the API.</summary>
    Task<IReadOnlyList<RemoteOffset>?> FindEpochEndsAsync(IReadOnlyList<RemoteRead> partitions, CancellationToken ct);

    /// <summary>Fetches committed records. It returns with the first byte, or after <paramref name="wait"/>.</summary>
    /// <param name="partitions">The most important first.</param>
    /// <param name="bytesMax">The limit for all partitions. The first batch may be larger.</param>
    /// <param name="wait">The longest wait for records.</param>
    /// <param name="buffers">Supplies the memory of the result.</param>
    /// <param name="ct">Cancels the call.</param>
    Task<RemoteFetch> FetchAsync(IReadOnlyList<RemoteRead> partitions, int bytesMax, TimeSpan wait, BufferPool buffers, CancellationToken ct);
}

/// <summary>A source is away, refuses, or answers nonsense. The message says which, is short, and never contains the login.</summary>
public sealed class LinkException(string message, Exception? inner = null) : IOException(message, inner);
