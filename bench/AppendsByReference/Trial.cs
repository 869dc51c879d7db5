using System.Diagnostics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace AppendsByReference;

/// <summary>Runs a workload one way, and reads the log back. There is no network: both ways need one round trip to the leader.</summary>
internal sealed class Trial(IMetadataStore store, Workload workload, bool byReference, int seed)
{
    /// <summary>The header of a batch, its topic id, its partition and its position.</summary>
    private const int ReferenceBytes = RecordBatchLayout.Records + 16 + 4 + 4;

    /// <summary>The id, the size and the day of an object. They give its key.</summary>
    private const int ObjectNameBytes = 16 + 8 + 4;

    // List prices of AWS in us-east-1, in dollars. Traffic between zones costs a cent a GB on each side.
    private const double PutPrice = 0.005 / 1000;
    private const double GetPrice = 0.0004 / 1000;
    private const double CrossingPrice = 0.02 / (1 << 30);
    private const int SecondsPerMonth = 730 * 3600;

    private readonly TopicId _topic = new(Guid.NewGuid());
    private readonly Random _random = new(seed);
    private readonly Dictionary<(int Partition, int Producer), int> _sequences = [];
    private readonly Dictionary<string, StoredObject> _objects = [];
    private readonly List<Leader> _leaders = [];
    private readonly List<Batch> _sent = [];
    private readonly List<double> _latencies = [];
    private Uploader[] _uploaders = [];
    private long _crossedBytes;

    public async Task<Dictionary<string, double>> RunAsync(int seconds)
    {
        await StartAsync();
        long began = Stopwatch.GetTimestamp();
        int total = seconds * workload.BatchesPerSecond;
        for (int count = 0; count < total || !Array.TrueForAll(_uploaders, u => u.IsIdle); await Task.Delay(1))
        {
            for (; count < total && DueAt(count) <= Stopwatch.GetTimestamp(); count++)
            {
                Produce(DueAt(count));
            }
            Array.ForEach(_uploaders, u => u.Poll());
        }
        return Report(seconds, await ReadBackAsync());

        long DueAt(int count) => began + (count * Stopwatch.Frequency / workload.BatchesPerSecond);
    }

    private async Task StartAsync()
    {
        TopicDescription topic = new(_topic, $"{_topic.Value:N}", workload.Partitions, Durability.Object, TopicConfig.Default, DateTimeOffset.UtcNow);
        await store.CreateTopicAsync(topic, CancellationToken.None);
        foreach (IGrouping<int, int> led in Enumerable.Range(0, workload.Partitions).GroupBy(p => p % Workload.Zones))
        {
            Session session = new(Guid.NewGuid(), $"agent-{led.Key}", new Dictionary<string, string>());
            await store.RegisterSessionAsync(session, TimeSpan.FromHours(1), CancellationToken.None);
            await store.TakeLeasesAsync(session.Incarnation, [.. led.Select(p => new HeldLease(new(_topic, p), 0))], CancellationToken.None);
            _leaders.Add(new Leader(store, session.Incarnation, _topic));
        }
        _uploaders = [.. Enumerable.Range(0, byReference ? workload.ApiServers : Workload.Zones)
            .Select(i => new Uploader(new Random((seed * 100) + i), stored => CommitAsync(i % Workload.Zones, stored)))];
    }

    // Each API server has one producer. One batch in 100 is sent twice, and one in 100 is followed by a batch that skips a sequence.
    private void Produce(long now)
    {
        (int partition, int server) = (_random.Next(workload.Partitions), _random.Next(workload.ApiServers));
        int sequence = _sequences.GetValueOrDefault((partition, server));
        _sequences[(partition, server)] = sequence + 1;
        Receive(server, new Batch(partition, Encode(server, sequence), now, ShouldBeStored: true));
        if (_random.Next(100) is < 2 and int fault)
        {
            Receive(server, new Batch(partition, Encode(server, sequence + (2 * fault)), now, ShouldBeStored: false));
        }
    }

    private byte[] Encode(int producer, int sequence)
    {
        using RecordBatchBuilder builder = new();
        builder.Add(_sent.Count, OptionalBytes.Null, new byte[workload.BatchBytes]);
        return builder.Build(new RecordBatchOptions { ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence }).ToArray();
    }

    private void Receive(int server, Batch batch)
    {
        _sent.Add(batch);
        if (byReference)
        {
            _uploaders[server].Add(batch);
            return;
        }
        _crossedBytes += batch.LeaderZone == server % Workload.Zones ? 0 : batch.Bytes.Length;
        if (_leaders[batch.LeaderZone].TrySequence(batch))
        {
            _uploaders[batch.LeaderZone].Add(batch);
        }
    }

    private Task CommitAsync(int zone, StoredObject stored)
    {
        _objects.Add($"{stored.Id}", stored);
        return Task.WhenAll(stored.Batches.GroupBy(b => b.LeaderZone).Select(async part =>
        {
            Leader leader = _leaders[part.Key];
            _crossedBytes += part.Key == zone ? 0 : ObjectNameBytes + (part.Count() * ReferenceBytes);
            Batch[] accepted = [.. byReference ? part.Where(leader.TrySequence) : part];
            await leader.CommitAsync(stored, accepted);
            _latencies.AddRange(accepted.Select(b => Stopwatch.GetElapsedTime(b.SentAt).TotalMilliseconds));
        }));
    }

    /// <summary>Reads the log by the manifest and fills in the offsets. It must have exactly the valid batches, with intact checksums.</summary>
    /// <returns>The number of manifest rows.</returns>
    private async Task<int> ReadBackAsync()
    {
        int rows = 0;
        foreach (IGrouping<int, Batch> sent in _sent.Where(b => b.ShouldBeStored).GroupBy(b => b.Partition))
        {
            List<(long?, uint)> log = [];
            foreach (SegmentRow row in await store.ListSegmentsAsync(new(_topic, sent.Key), 0, _sent.Count, CancellationToken.None))
            {
                rows++;
                Span<byte> rest = _objects[row.Key].Bytes.AsSpan((int)row.Position, (int)row.Length);
                for (long offset = row.BaseOffset; !rest.IsEmpty;)
                {
                    RecordBatchStamp.SetOffset(rest, offset, (int)row.Epoch);
                    RecordBatchView batch = new(rest[..(int)new RecordBatchView(rest).SizeBytes]);
                    log.Add((batch.BaseOffset, batch.ComputeCrc()));
                    offset = batch.NextOffset;
                    rest = rest[batch.Bytes.Length..];
                }
            }
            if (!log.SequenceEqual(sent.OrderBy(b => b.Offset).Select(b => (b.Offset, new RecordBatchView(b.Bytes).Crc))))
            {
                throw new InvalidOperationException($"The log of partition {sent.Key} differs from the acknowledged batches.");
            }
        }
        return rows;
    }

    private Dictionary<string, double> Report(double seconds, int rows)
    {
        _latencies.Sort();
        double sentBytes = _sent.Sum(b => (long)b.Bytes.Length);

        // Each zone reads each object once. Only the leader that wrote it can serve its zone from memory.
        double requests = _objects.Count * (PutPrice + (GetPrice * (byReference ? Workload.Zones : Workload.Zones - 1)));
        return new Dictionary<string, double>
        {
            ["load"] = sentBytes / seconds / 1e6,
            ["crossed"] = 100 * _crossedBytes / sentBytes,
            ["dead"] = 100 * _objects.Values.SelectMany(o => o.Batches).Where(b => b.Offset is null).Sum(b => (long)b.Bytes.Length) / sentBytes,
            ["puts"] = _objects.Count / seconds,
            ["commits"] = _leaders.Sum(l => l.Commits) / seconds,
            ["splits"] = _leaders.Sum(l => l.SplitCommits) / seconds,
            ["rows"] = rows / seconds,
            ["p50"] = _latencies[_latencies.Count / 2],
            ["p99"] = _latencies[_latencies.Count * 99 / 100],
            ["requests"] = requests / seconds * SecondsPerMonth,
            ["traffic"] = _crossedBytes * CrossingPrice / seconds * SecondsPerMonth,
        };
    }
}
