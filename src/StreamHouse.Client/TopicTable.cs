using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Unicode;
using StreamHouse.Client.Async;
using StreamHouse.Client.Values;

namespace StreamHouse.Client;

/// <summary>The newest value of each key of a topic, in memory. It follows the topic until you dispose of it. Thread-safe.</summary>
public sealed class TopicTable<T> : IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, T> _rows = new(StringComparer.Ordinal);
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _closing = new();
    private readonly Task _following;

    // More partitions move keys. Partitions are read side by side, so only the timestamps tell which has the newer value.
    private readonly Dictionary<string, (int Partition, DateTimeOffset Time)> _origins = new(StringComparer.Ordinal);

    // While the table loads, a later record of the key may still replace one of these.
    private readonly Dictionary<(int Partition, string Key), UnreadableRecordException> _unreadable = [];

    internal TopicTable(StreamHouseClient client, string topic)
    {
        _following = FollowAsync(client, topic, _closing.Token);
        Loaded = Task.WhenAny(_loaded.Task, _following).Unwrap();
    }

    /// <summary>Completes when the table has all records that were readable when it was opened. It fails if a key's last one is unreadable.</summary>
    public Task Loaded { get; }

    /// <summary>The values by key. A key that is no UTF-8 text appears as <c>0x</c> and hex digits.</summary>
    /// <exception cref="InvalidOperationException">The table has stopped following its topic. The inner exception says why.</exception>
    public IReadOnlyDictionary<string, T> Rows => _following.Exception?.InnerException is { } cause
        ? throw new InvalidOperationException($"The table is out of date. Open it again. {cause.Message}", cause) : _rows;

    /// <summary>Stops following the topic.</summary>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_closing.CancelAsync(), _following).EndOffContext();

    private async Task FollowAsync(StreamHouseClient client, string topic, CancellationToken ct)
    {
        IReadOnlyList<OffsetInfo> ends = await client.Admin.ListOffsetsAsync(topic, OffsetSpec.LatestStable, ct: ct).OffContext();
        IReadOnlyList<OffsetInfo> starts = await client.Admin.ListOffsetsAsync(topic, OffsetSpec.Earliest, ct: ct).OffContext();
        var missing = ends.Select(end => (end.Partition, end.Offset)).ToDictionary();
        starts.ToList().ForEach(start => Reach(start.Partition, start.Offset));
        Consumer consumer = client.CreateConsumer(client.ConsumerDefaults with { Group = null, OffsetReset = OffsetReset.Earliest });
        await using ConfiguredAsyncDisposable closing = ((IAsyncDisposable)consumer).OffContext();
        TypedReader<T> reader = new(consumer.Serializer, client.Schemas, skipsOthers: false);
        consumer.Assign(topic, ConsumerStart.Earliest);

        // Only a batch tells that the position has passed markers and aborted records.
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(ct).OffContext())
        {
            foreach (ConsumedRecord record in batch.CopyRecords().Where(record => record.Key is not null))
            {
                ReadOnlyMemory<byte> bytes = record.Key!.Value;
                string key = Utf8.IsValid(bytes.Span) ? Encoding.UTF8.GetString(bytes.Span) : $"0x{Convert.ToHexString(bytes.Span)}";
                try
                {
                    Apply(key, (await reader.ReadAsync(record, ct).OffContext())!);
                    _unreadable.Remove((record.Partition, key));
                }
                catch (UnreadableRecordException e) when (!_loaded.Task.IsCompleted)
                {
                    _unreadable[(record.Partition, key)] = e;
                }
            }
            Reach(batch.Partition, batch.NextOffset);
        }

        void Reach(int partition, long offset)
        {
            if (offset >= missing.GetValueOrDefault(partition) && missing.Remove(partition) && missing.Count == 0)
            {
                if (_unreadable.Values.FirstOrDefault() is { } unreadable)
                {
                    ExceptionDispatchInfo.Throw(unreadable);
                }
                _origins.Keys.Where(key => !_rows.ContainsKey(key)).ToList().ForEach(key => _origins.Remove(key));
                _loaded.SetResult();
            }
        }
    }

    private void Apply(string key, ConsumedRecord<T> record)
    {
        if (_origins.TryGetValue(key, out (int Partition, DateTimeOffset Time) last) && last.Partition != record.Partition && last.Time > record.Timestamp)
        {
            return;
        }
        _origins[key] = (record.Partition, record.Timestamp);
        if (record.IsTombstone)
        {
            _rows.TryRemove(key, out _);
            _ = _loaded.Task.IsCompleted && _origins.Remove(key);
            return;
        }
        _rows[key] = record.Value;
    }
}
