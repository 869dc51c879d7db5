using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Budgets;

namespace StreamHouse.Services.Reading;

/// <summary>
/// Keeps the decompressed records of large batches in which a page has ended. Otherwise each page would decompress the whole batch. They count as
/// <see cref="FetchMemory"/>. Thread-safe.
/// </summary>
internal sealed class UnfinishedBatches(FetchMemory memory, TimeProvider clock)
{
    /// <summary>A batch that no page has read for a whole interval is dropped.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(1);

    private const int BatchBytesMin = 128 << 10;
    private const int MemoryShare = 16;

    private readonly Lock _lock = new();
    private readonly Dictionary<Key, Entry> _kept = [];
    private long _bytes;
    private bool _isSweeping;

    /// <summary>Returns the decompressed payload of a batch, or null.</summary>
    public byte[]? Find(TopicPartition partition, in RecordBatchView batch)
    {
        lock (_lock)
        {
            Entry? entry = _kept.GetValueOrDefault(KeyOf(partition, batch));
            entry?.IsUsed = true;
            return entry?.Payload;
        }
    }

    /// <summary>Keeps a copy if there is room. It evicts nothing, because many readers would then only copy.</summary>
    public void Keep(TopicPartition partition, in RecordBatchView batch, ReadOnlySpan<byte> payload)
    {
        if (payload.Length < BatchBytesMin || memory.Held + payload.Length > memory.LimitBytes / 2)
        {
            return;
        }
        Key key = KeyOf(partition, batch);
        bool wasSweeping;
        lock (_lock)
        {
            if (_bytes + payload.Length > memory.LimitBytes / MemoryShare || _kept.ContainsKey(key))
            {
                return;
            }
            _kept.Add(key, new Entry(payload.ToArray()));
            Count(payload.Length);
            (wasSweeping, _isSweeping) = (_isSweeping, true);
        }
        if (!wasSweeping)
        {
            _ = SweepAsync();
        }
    }

    /// <summary>Drops a batch that a page has read to its end.</summary>
    public void Drop(TopicPartition partition, in RecordBatchView batch)
    {
        lock (_lock)
        {
            Remove(KeyOf(partition, batch));
        }
    }

    // After a compaction or a restore, the same offset can begin another batch.
    private static Key KeyOf(TopicPartition partition, in RecordBatchView batch) => new(partition, batch.BaseOffset, batch.BatchLength, batch.Crc);

    private async Task SweepAsync()
    {
        do
        {
            await Task.Delay(SweepInterval, clock);
        }
        while (Sweep());
    }

    // Returns false if no batch is left.
    private bool Sweep()
    {
        bool isContested = memory.IsContested;
        lock (_lock)
        {
            foreach ((Key key, Entry entry) in _kept)
            {
                if (isContested || !entry.IsUsed)
                {
                    Remove(key);
                }
                entry.IsUsed = false;
            }
            return _isSweeping = _kept.Count > 0;
        }
    }

    private void Remove(Key key)
    {
        if (_kept.Remove(key, out Entry? entry))
        {
            Count(-entry.Payload.Length);
        }
    }

    private void Count(int bytes)
    {
        _bytes += bytes;
        memory.Release(-bytes);
    }

    private readonly record struct Key(TopicPartition Partition, long Offset, int Length, uint Crc);

    private sealed class Entry(byte[] payload)
    {
        public byte[] Payload => payload;

        public bool IsUsed { get; set; } = true;
    }
}
