using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Splits;

/// <summary>A source whose partition 1 has left partition 0 at an offset. Only the parent has records.</summary>
internal sealed class SplitSource(long splitOffset) : IRemoteLog, IRemoteBroker
{
    private volatile byte[][] _parent = [];

    public string Address => "split";

    /// <summary>Replaces the parent's log.</summary>
    public void Show(params byte[][] batches) => _parent = batches;

    public Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct) => Task.FromResult(new RemoteCluster(
        "", [.. (topics ?? []).Select(name => new RemoteTopic(name, default, [.. Enumerable.Repeat(new RemoteLeader(1, -1), 2)]))]));

    public Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct) => Task.FromResult<IRemoteBroker>(this);

    public Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<long>>([.. partitions.Select(p => EndOf(LogOf(p)))]);

    public Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(IReadOnlyList<string> topics, CancellationToken ct)
    {
        Dictionary<string, string> settings = new() { [TopicConfig.PartitionerName] = "murmur2", [LinkFacts.SplitOffsets] = $"1:{splitOffset}" };
        return Task.FromResult<IReadOnlyList<RemoteSettings>>([.. topics.Select(_ => new RemoteSettings(settings))]);
    }

    public Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct) => throw new LinkException("It has no settings.");

    public Task<IReadOnlyList<RemoteGroup>?> ListGroupsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<RemoteGroup>?>([]);

    public Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition>? partitions, CancellationToken ct) =>
        throw new LinkException("It has no groups.");

    public Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct) => throw new LinkException("It has no groups.");

    public Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct) => Task.FromResult<IReadOnlyList<SourceAcl>?>(null);

    public Task<IReadOnlyList<RemoteOffset>> FindOffsetsAsync(IReadOnlyList<RemoteRead> partitions, bool isEarliest, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>>([.. partitions.Select(p => new RemoteOffset(isEarliest ? 0 : EndOf(LogOf(p.Partition))))]);

    public Task<IReadOnlyList<RemoteOffset>?> FindEpochEndsAsync(IReadOnlyList<RemoteRead> partitions, CancellationToken ct) =>
        Task.FromResult<IReadOnlyList<RemoteOffset>?>(null);

    public Task<RemoteFetch> FetchAsync(IReadOnlyList<RemoteRead> partitions, int bytesMax, TimeSpan wait, BufferPool buffers, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        List<RemoteBatches> answers = [];
        List<BufferSlice> slices = [];
        foreach (RemoteRead read in partitions)
        {
            byte[][] log = LogOf(read.Partition);
            byte[] bytes = [.. log.Where(b => new RecordBatchView(b).NextOffset > read.Offset).SelectMany(b => b)];
            BufferSlice slice = new(buffers.Rent(bytes.Length + 1), 0, bytes.Length);
            bytes.CopyTo(slice.Span);
            slices.Add(slice);
            answers.Add(new RemoteBatches(EndOf(log), 0, slice, []));
        }
        return Task.FromResult(new RemoteFetch([.. answers], () => slices.ForEach(slice => slice.Owner.Release())));
    }

    public void Dispose()
    {
    }

    private static long EndOf(byte[][] log) => log.Length == 0 ? 0 : new RecordBatchView(log[^1]).NextOffset;

    private byte[][] LogOf(RemotePartition partition) => partition.Partition == 0 ? _parent : [];
}
