using System.Diagnostics;
using System.Numerics;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Links.Connections;
using StreamHouse.Links.Questions;
using StreamHouse.Links.Settings;

namespace StreamHouse.Links;

/// <summary>A link: it finds the broker for each question to a source. It connects only when it is asked.</summary>
internal sealed class KafkaLink : IRemoteLog, IDisposable
{
    // Leaders and coordinators move. A longer outage is for the caller to retry.
    private const int TriesMax = 4;
    private const int GroupsMax = 100_000, GroupCharsMax = 8 << 20;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly SourceOptions _options;
    private readonly BrokerDirectory _directory;
    private readonly Connector _connector;
    private readonly ConnectionPool _pool;

    /// <param name="options">Settings without problems.</param>
    public KafkaLink(SourceOptions options)
    {
        _options = options;
        _directory = new BrokerDirectory(SourceAddress.ParseList(options.Address) ?? throw new ArgumentException("No address.", nameof(options)));
        _connector = new Connector(options);
        _pool = new ConnectionPool(_connector, options.Timeout);
        Fetches = new Budget(options.FetchesBytesMax);
    }

    public string Address => _options.ToString();

    /// <summary>The memory of the fetch responses that are arriving or not disposed yet.</summary>
    public Budget Fetches { get; }

    public async Task<RemoteCluster> DescribeAsync(IReadOnlyList<string>? topics, CancellationToken ct)
    {
        (RemoteCluster cluster, MetadataResponse.Broker[] brokers) = await AskAnyAsync(c => c.DescribeAsync(topics, ct), ct);
        _directory.Learn(brokers);
        return cluster;
    }

    public async Task<IRemoteBroker> ConnectAsync(int broker, CancellationToken ct)
    {
        if (!_directory.Knows(broker))
        {
            await DescribeAsync([], ct);
        }
        int responseBytesMax = (int)Math.Min(BufferPool.RentBytesMax, 1L << BitOperations.Log2((ulong)_options.FetchesBytesMax));
        return new KafkaBroker(await _connector.OpenAsync(_directory.AddressOf(broker), ct), _directory, Fetches, responseBytesMax);
    }

    public async Task<IReadOnlyList<long>> ReadEndsAsync(IReadOnlyList<RemotePartition> partitions, CancellationToken ct)
    {
        Dictionary<RemotePartition, long> ends = [];
        for (int tries = 1; ; tries++)
        {
            RemotePartition[] missing = [.. partitions.Distinct().Where(p => !ends.ContainsKey(p))];
            string? problem = null;
            foreach ((RemotePartition partition, RemoteOffset end) in missing.Length == 0 ? [] : await AskLeadersAsync(missing, ct))
            {
                problem ??= end.Problem;
                _ = end.Problem is null && ends.TryAdd(partition, end.Offset);
            }
            if (problem is null)
            {
                Invariant.Check(ends.Values.All(static end => end >= 0), "An end that the source does not know is a problem.");
                return [.. partitions.Select(p => ends[p])];
            }
            await Task.Delay(tries < TriesMax ? RetryPause * tries : throw new LinkException(problem), ct);
        }
    }

    public Task<IReadOnlyList<RemoteSettings>> ReadSettingsAsync(IReadOnlyList<string> topics, CancellationToken ct) =>
        AskAnyAsync(c => c.ReadSettingsAsync(topics, ct), ct);

    public Task ChangeSettingAsync(string topic, string name, string? value, CancellationToken ct) => AskAnyAsync(
        async c =>
        {
            await c.ChangeSettingAsync(topic, name, value, ct);
            return true;
        },
        ct);

    public async Task<IReadOnlyList<RemoteGroup>?> ListGroupsAsync(CancellationToken ct)
    {
        if (!await AskAnyAsync(static c => Task.FromResult(c.Versions.Find(ApiKey.ListGroups) is not null), ct))
        {
            return null;
        }
        await DescribeAsync([], ct);
        SortedDictionary<string, RemoteGroup> groups = new(StringComparer.Ordinal);
        long chars = 0;
        foreach (int[] some in _directory.Ids.Chunk(ConnectionPool.CallsMax / 4))
        {
            SourceAddress[] addresses = [.. some.Select(_directory.AddressOf)];
            foreach (RemoteGroup[] listed in await Task.WhenAll(addresses.Select(a => _pool.CallAsync(a, c => c.ListGroupsAsync(ct), ct))))
            {
                chars += listed.Where(g => groups.TryAdd(g.Name, g)).Sum(static g => (long)g.Name.Length);
                if (groups.Count > GroupsMax || chars > GroupCharsMax)
                {
                    throw new LinkException($"The source has more than {GroupsMax} groups, or their names are too long.");
                }
            }
        }
        return [.. groups.Values];
    }

    public async Task<IReadOnlyList<RemoteCommit>> ReadCommitsAsync(string group, IReadOnlyList<RemotePartition>? partitions, CancellationToken ct) =>
        partitions is [] ? [] : await AskCoordinatorAsync(group, c => c.ReadCommitsAsync(group, partitions?.ToHashSet(), ct), ct);

    public async Task<IReadOnlyList<RemoteCommit>?> ReadQueueStartsAsync(string group, CancellationToken ct) =>
        await AskCoordinatorAsync(group, c => c.ReadQueueStartsAsync(group, ct), ct);

    public Task<IReadOnlyDictionary<string, string>?> ReadGroupSettingsAsync(string group, CancellationToken ct) =>
        AskAnyAsync(c => c.ReadGroupSettingsAsync(group, ct), ct);

    public Task CommitAsync(string group, IReadOnlyList<RemoteCommit> commits, CancellationToken ct) => commits.Count == 0
        ? Task.CompletedTask
        : AskCoordinatorAsync(group, async c => (await c.CommitAsync(group, [.. commits.Reverse().DistinctBy(x => x.Partition)], ct), true), ct);

    public Task<IReadOnlyList<SourceAcl>?> ReadAclsAsync(CancellationToken ct) => AskAnyAsync(c => c.ReadAclsAsync(ct), ct);

    /// <summary>Closes all connections, also those of <see cref="ConnectAsync"/>. Calls in progress fail.</summary>
    public void Dispose()
    {
        _connector.Dispose();
        _pool.Dispose();
    }

    public override string ToString() => Address;

    // It passes over brokers that fail, but a refusal is the source's answer. One broker that hangs does not fail the call.
    private async Task<T> AskAnyAsync<T>(Func<SourceConnection, Task<T>> ask, CancellationToken ct)
    {
        long begunAt = Stopwatch.GetTimestamp();
        LinkException? first = null;
        foreach ((int index, SourceAddress address) in _directory.ListCandidates().Index())
        {
            if (index > 1 && Stopwatch.GetElapsedTime(begunAt) > _options.Timeout)
            {
                break;
            }
            SourceConnection? used = null;
            try
            {
                T answer = await _pool.CallAsync(address, c => ask(used = c), ct);
                _directory.NoteOutcome(address, hasFailed: false);
                return answer;
            }
            catch (LinkException e) when (used is null || used.Channel.IsClosed)
            {
                _directory.NoteOutcome(address, hasFailed: true);
                first ??= e;
            }
        }
        throw first!;
    }

    private async Task<T> AskCoordinatorAsync<T>(string group, Func<SourceConnection, Task<(KafkaErrorCode, T)>> ask, CancellationToken ct)
    {
        for (int tries = 1; ; tries++)
        {
            SourceAddress? known = _directory.FindCoordinator(group);
            (KafkaErrorCode error, SourceAddress? address) =
                known is null ? await AskAnyAsync(c => c.FindCoordinatorAsync(group, ct), ct) : (KafkaErrorCode.None, known);
            try
            {
                if (address is not null)
                {
                    (error, T answer) = await _pool.CallAsync(address, ask, ct);
                    _directory.NoteCoordinator(group, SourceErrors.IsPassing(error) ? null : address);
                    if (error == KafkaErrorCode.None)
                    {
                        return answer;
                    }
                }
            }
            catch (LinkException) when (known is not null && tries < TriesMax)
            {
                _directory.NoteCoordinator(group, null);
                continue;
            }
            bool retries = tries < TriesMax && SourceErrors.IsPassing(error);
            await Task.Delay(retries ? RetryPause * tries : throw new LinkException(SourceErrors.Explain(error)), ct);
        }
    }

    private async Task<List<(RemotePartition, RemoteOffset)>> AskLeadersAsync(RemotePartition[] partitions, CancellationToken ct)
    {
        Dictionary<string, RemoteTopic> topics =
            (await DescribeAsync([.. partitions.Select(static p => p.Topic).Distinct()], ct)).Topics.ToDictionary(static t => t.Name);
        List<(RemotePartition, RemoteOffset)> ends = [];
        foreach (IGrouping<int, RemotePartition>[] some in partitions.GroupBy(p => LeaderOf(p).Broker).Chunk(ConnectionPool.CallsMax / 4))
        {
            RemoteOffset[][] found = await Task.WhenAll(some.Select(AskAsync));
            ends.AddRange(some.Zip(found).SelectMany(static led => led.First.Zip(led.Second)));
        }
        return ends;

        RemoteLeader LeaderOf(RemotePartition p) => topics[p.Topic] is var topic && (uint)p.Partition < topic.Leaders.Count
            ? topic.Leaders[p.Partition] : throw new LinkException(topic.Problem ?? SourceErrors.Explain(KafkaErrorCode.UnknownTopicOrPartition));

        async Task<RemoteOffset[]> AskAsync(IGrouping<int, RemotePartition> led)
        {
            RemoteRead[] reads = [.. led.Select(p => new RemoteRead(p, topics[p.Topic].Id, LeaderOf(p).Epoch, 0))];
            return led.Key < 0
                ? [.. reads.Select(static _ => new RemoteOffset(-1, Problem: SourceErrors.Explain(KafkaErrorCode.LeaderNotAvailable)))]
                : await _pool.CallAsync(_directory.AddressOf(led.Key), c => c.FindOffsetsAsync(reads, isEarliest: false, ct), ct);
        }
    }
}
