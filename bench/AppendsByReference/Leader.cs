using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace AppendsByReference;

/// <summary>An agent: checks sequences, assigns offsets and commits slices to the real manifest. It reads only the headers of batches.</summary>
internal sealed class Leader(IManifestStore manifest, Guid holder, TopicId topic)
{
    /// <summary>The epoch of a new topic's first leader.</summary>
    public const int Epoch = 1;

    private readonly Dictionary<(int Partition, long Producer), int> _sequences = [];
    private readonly Dictionary<int, long> _ends = [];
    private Task _last = Task.CompletedTask;

    public int Commits { get; private set; }

    /// <summary>Commits that were needed only because a dead batch had split a slice.</summary>
    public int SplitCommits { get; private set; }

    /// <summary>Gives a batch its offset. False for a duplicate, and for a batch after a gap.</summary>
    public bool TrySequence(Batch batch)
    {
        RecordBatchView header = new(batch.Bytes.AsSpan(0, RecordBatchLayout.Records));
        if (header.BaseSequence != _sequences.GetValueOrDefault((batch.Partition, header.ProducerId)))
        {
            return false;
        }
        _sequences[(batch.Partition, header.ProducerId)] = header.LastSequence + 1;
        batch.Offset = _ends.GetValueOrDefault(batch.Partition);
        _ends[batch.Partition] = batch.Offset.Value + header.RecordCount;
        return true;
    }

    /// <summary>Commits sequenced batches of an object, after those that were sequenced before.</summary>
    public Task CommitAsync(StoredObject stored, Batch[] batches) => _last = CommitAsync(stored, SlicesOf(batches), _last);

    // The manifest allows one slice for each object and partition, and commits only a new object in one statement. So each commit gets an id of its
    // own for the same key. A server could not do that, because the collector would delete the object with its first id.
    private async Task CommitAsync(StoredObject stored, List<SliceCommit> slices, Task earlier)
    {
        await earlier;
        foreach (IGrouping<int, SliceCommit> rank in slices.GroupBy(s => s.Partition).SelectMany(p => p.Index()).GroupBy(s => s.Index, s => s.Item))
        {
            Commits++;
            SplitCommits += rank.Key > 0 ? 1 : 0;
            ObjectCommit commit = new(Guid.NewGuid(), $"{stored.Id}", stored.Bytes.Length, holder, [.. rank]);
            if ((await manifest.CommitAsync(commit, CancellationToken.None)).Contains(SliceOutcome.Fenced))
            {
                throw new InvalidOperationException("The manifest has fenced a slice.");
            }
        }
    }

    private List<SliceCommit> SlicesOf(Batch[] batches)
    {
        List<SliceCommit> slices = [];
        foreach (Batch batch in batches)
        {
            (long offset, int records) = (batch.Offset!.Value, new RecordBatchView(batch.Bytes).RecordCount);
            TopicPartition partition = new(topic, batch.Partition);
            if (slices is [.., SliceCommit last] && last.Partition == partition && last.Position + last.Length == batch.Position)
            {
                slices[^1] = last with { EndOffset = offset + records, Length = last.Length + batch.Bytes.Length, Records = last.Records + records };
                continue;
            }
            slices.Add(new SliceCommit(partition, Epoch, offset, offset + records, batch.Position, batch.Bytes.Length, 0, records, [new(Epoch, 0)]));
        }
        return slices;
    }
}
