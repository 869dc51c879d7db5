using System.Collections.Concurrent;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Records;

namespace StreamHouse.Tests.Regions;

/// <summary>A source whose partitions all have the batches that a test chooses.</summary>
internal sealed class ScriptedSource : IRemoteLog, IRemoteBroker
{
    public static readonly Guid FirstId = new("00000000-0000-0000-0000-000000000001");

    private volatile Log _log = new(0, 0, []);

    public string Address => "scripted";

    public IReadOnlyList<RemoteAbort> Aborted { get; set; } = [];

    public IReadOnlyDictionary<string, string>? Settings { get; set; }

    /// <summary>Whether only the calls that need no connection to a broker work.</summary>
    public bool RefusesConnections { get; set; }

    public bool RefusesSettings { get; set; }

    public IReadOnlyList<string> Groups { get; set; } = [];

    /// <summary>Returns the settings of each group, or null for a refusal.</summary>
    public Func<Dictionary<string, string>?> ReadGroupSettings { get; set; } = () => [];

    /// <summary>Returns a group's offset.</summary>
    public Func<string, Task<long>> ReadCommit { get; set; } = _ => throw new LinkException("It has no groups.");

    /// <summary>The partitions of each request for ends.</summary>
    public ConcurrentQueue<IReadOnlyList<RemotePartition>> AskedEnds { get; } = [];

    /// <summary>The topics of each request for settings.</summary>
    public ConcurrentQueue<IReadOnlyList<string>> AskedSettings { get; } = [];

    /// <summary>Offsets in partition 0. A group without any is asked of <see cref="ReadCommit"/>, if it is one of <see cref="Groups"/>.</summary>
    public ConcurrentDictionary<(string Group, string Topic), long> Commits { get; } = [];

    /// <summary>The metadata of all <see cref="Commits"/>.</summary>
    public string? CommitMetadata { get; set; }

    public IReadOnlyList<string> ShareGroups { get; set; } = [];

    /// <summary>The groups that the link's user may not describe.</summary>
    public IReadOnlyList<string> Hidden { get; set; } = [];

    /// <summary>The answer to a question for all topics.</summary>
    public IReadOnlyList<string> Topics { get; set; } = [];

    public string? Deleted { get; set; }

    /// <summary>A topic that has another id than at first.</summary>
    public string? Replaced { get; set; }

    /// <summary>A topic that has one more offset than it serves, because a transaction is open.</summary>
    public string? Held { get; set; }

    public RemoteOffset? EpochEnd { get; set; }

    public Action<string, string?> Change { get; set; } = (_, _) => throw new LinkException("It has no settings.");

    public int Partitions { get; set; } = 1;

    /// <summary>A partition that has no records.</summary>
    public int? EmptyPartition { get; init; }

    /// <summary>Replaces the log.</summary>
    public void Show(long start, long end, params byte[][] batches) => _log = new Log(start, end, batches);

    public Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct) =>
        Task.FromResult(new RemoteCluster(
            "", [.. (topics ?? Topics).Select(name => name == Deleted ? new RemoteTopic(name, default, [], "It is gone.") { IsMissing = true }
                : new RemoteTopic(name, name == Replaced ? Guid.AllBitsSet : FirstId, [.. Enumerable.Repeat(new RemoteLeader(1, -1), Partitions)]))]));

    public Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct) =>
        RefusesConnections ? throw new LinkException("It is away.") : Task.FromResult<IRemoteBroker>(this);

    public Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct)
    {
        AskedEnds.Enqueue(partitions);
        return Task.FromResult<IReadOnlyList<long>>([.. partitions.Select(p => LogOf(p).End + (p.Topic == Held ? 1 : 0))]);
    }

    public Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(IReadOnlyList<string> topics, CancellationToken ct)
    {
        AskedSettings.Enqueue(topics);
        return RefusesSettings
            ? throw new LinkException("It is busy.")
            : Task.FromResult<IReadOnlyList<RemoteSettings>>([.. topics.Select(_ => new RemoteSettings(Settings))]);
    }

    public Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct)
    {
        Change(name, value);
        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<RemoteGroup>?> ListGroupsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<RemoteGroup>?>(
        [.. Groups.Union(Commits.Keys.Select(c => c.Group)).Union(ShareGroups).Except(Hidden)
            .Select(g => new RemoteGroup(g, ShareGroups.Contains(g)))]);

    public async Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition>? partitions, CancellationToken ct) =>
        partitions is not null ? throw new LinkException("It would answer for each partition.")
        : Hidden.Contains(group) ? throw new LinkException("It refuses.")
        : Groups.Contains(group) ? [new RemoteCommit(new("t", 0), await ReadCommit(group), null)]
        : [.. Commits.Where(c => c.Key.Group == group).Select(c => new RemoteCommit(new(c.Key.Topic, 0), c.Value, CommitMetadata))];

    public async Task<IReadOnlyList<RemoteCommit>?> ReadQueueStartsAsync(string group, CancellationToken ct) =>
        await ReadCommitsAsync(group, null, ct) is [_, ..] starts ? starts : null;

    public Task<IReadOnlyDictionary<string, string>?> ReadGroupSettingsAsync(string group, CancellationToken ct) =>
        Task.FromResult<IReadOnlyDictionary<string, string>?>(ReadGroupSettings());

    public Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct) => throw new LinkException("It has no groups.");

    public Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<SourceAcl>?>(null);

    public Task<IReadOnlyList<RemoteOffset>> FindOffsetsAsync(IReadOnlyList<RemoteRead> partitions, bool isEarliest, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>>(
            [.. partitions.Select(read => LogOf(read.Partition)).Select(log => new RemoteOffset(isEarliest ? log.Start : log.End))]);

    public Task<IReadOnlyList<RemoteOffset>?> FindEpochEndsAsync(IReadOnlyList<RemoteRead> partitions, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>?>(EpochEnd is { } end ? [.. partitions.Select(_ => end)] : null);

    public Task<RemoteFetch> FetchAsync(IReadOnlyList<RemoteRead> partitions, int bytesMax, TimeSpan wait, BufferPool buffers, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        RemoteBatches[] answers = [.. partitions.Select(read => Fetch(read, LogOf(read.Partition), buffers))];
        return Task.FromResult(new RemoteFetch(answers, () => Array.ForEach(answers, answer => answer.Batches?.Owner.Release())));
    }

    public void Dispose()
    {
    }

    private Log LogOf(RemotePartition partition) => partition.Partition == EmptyPartition ? new Log(0, 0, []) : _log;

    private RemoteBatches Fetch(RemoteRead read, Log log, BufferPool buffers)
    {
        if (read.Partition.Topic == Deleted || read.Offset < log.Start || read.Offset > log.End)
        {
            return RemoteBatches.Refused(read.Partition.Topic == Deleted ? RemoteError.Refused : RemoteError.OutOfRange, "It is gone.");
        }
        byte[] bytes = [.. log.Batches.Where(b => new RecordBatchView(b).NextOffset > read.Offset).SelectMany(b => b)];
        BufferSlice slice = new(buffers.Rent(bytes.Length + 1), 0, bytes.Length);
        bytes.CopyTo(slice.Span);
        return new RemoteBatches(log.End + (read.Partition.Topic == Held ? 1 : 0), log.Start, slice, Aborted) { LastStable = log.End };
    }

    private sealed record Log(long Start, long End, byte[][] Batches);
}
