using System.Collections.Concurrent;
using StreamHouse.Broker.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Records;

namespace StreamHouse.Tests.Regions;

/// <summary>A source with one partition, whose batches a test chooses. It has none of the optional APIs.</summary>
internal sealed class ScriptedSource : IRemoteLog, IRemoteBroker
{
    private volatile Log _log = new(0, 0, []);

    public string Address => "scripted";

    public IReadOnlyList<RemoteAbort> Aborted { get; set; } = [];

    public IReadOnlyDictionary<string, string>? Settings { get; set; }

    /// <summary>Whether only the calls that need no lane work.</summary>
    public bool RefusesLanes { get; set; }

    public IReadOnlyList<string> Groups { get; set; } = [];

    /// <summary>Returns a group's offset.</summary>
    public Func<string, Task<long>> ReadCommit { get; set; } = _ => throw new LinkException("It has no groups.");

    /// <summary>The partitions of each request for ends.</summary>
    public ConcurrentQueue<IReadOnlyList<RemotePartition>> AskedEnds { get; } = [];

    public int Partitions { get; set; } = 1;

    /// <summary>Replaces the log.</summary>
    public void Show(long start, long end, params byte[][] batches) => _log = new Log(start, end, batches);

    public Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct) =>
        Task.FromResult(new RemoteCluster(
            "", [.. (topics ?? []).Select(name => new RemoteTopic(name, default, [.. Enumerable.Repeat(new RemoteLeader(1, -1), Partitions)]))]));

    public Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct) =>
        RefusesLanes ? throw new LinkException("It is away.") : Task.FromResult<IRemoteBroker>(this);

    public Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct)
    {
        AskedEnds.Enqueue(partitions);
        return Task.FromResult<IReadOnlyList<long>>([.. partitions.Select(_ => _log.End)]);
    }

    public Task<IReadOnlyDictionary<string, string>?> ReadSettingsAsync(string topic, CancellationToken ct) => Task.FromResult(Settings);

    public Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct) => throw new LinkException("It has no settings.");

    public Task<IReadOnlyList<string>?> ListGroupsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<string>?>(Groups);

    public async Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition> partitions, CancellationToken ct) =>
        [new RemoteCommit(partitions[0], await ReadCommit(group), null)];

    public Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct) => throw new LinkException("It has no groups.");

    public Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<SourceAcl>?>(null);

    public Task<IReadOnlyList<RemoteOffset>> FindOffsetsAsync(IReadOnlyList<RemoteRead> partitions, bool isEarliest, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>>([new RemoteOffset(isEarliest ? _log.Start : _log.End)]);

    public Task<IReadOnlyList<RemoteOffset>?> FindEpochEndsAsync(IReadOnlyList<RemoteRead> partitions, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>?>(null);

    public Task<RemoteFetch> FetchAsync(IReadOnlyList<RemoteRead> partitions, int bytesMax, TimeSpan wait, BufferPool buffers, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        (Log log, long offset) = (_log, partitions[0].Offset);
        byte[] bytes = [.. log.Batches.Where(b => new RecordBatchView(b).NextOffset > offset).SelectMany(b => b)];
        BufferSlice slice = new(buffers.Rent(bytes.Length + 1), 0, bytes.Length);
        bytes.CopyTo(slice.Span);
        return Task.FromResult(new RemoteFetch(
            [offset < log.Start || offset > log.End ? RemoteBatches.Refused(RemoteError.OutOfRange, "") : new RemoteBatches(log.End, log.Start, slice, Aborted)],
            () => slice.Owner.Release()));
    }

    public void Dispose()
    {
    }

    private sealed record Log(long Start, long End, byte[][] Batches);
}
