using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;

namespace StreamHouse.Cli.Producing;

/// <summary>Counts delivered records for each partition. Thread-safe.</summary>
internal sealed class DeliverySummary
{
    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, Delivered> _partitions = [];
    private RecordDurability? _durability;
    private long _failed;

    /// <summary>Counts a batch. Pass this to <see cref="ProducerOptions.OnDelivery"/>.</summary>
    public void Add(BatchDelivery batch)
    {
        lock (_gate)
        {
            if (batch.Error is not null)
            {
                _failed += batch.RecordCount;
                return;
            }
            // Report the weakest durability of all batches.
            _durability = _durability is { } before && before < batch.Durability ? before : batch.Durability;
            Delivered sum = _partitions.GetValueOrDefault(batch.Partition, new Delivered(0, batch.BaseOffset, -1));
            long last = batch.BaseOffset < 0 ? -1 : batch.BaseOffset + batch.RecordCount - 1;
            _partitions[batch.Partition] = new Delivered(
                sum.Records + batch.RecordCount, Math.Min(sum.FirstOffset, batch.BaseOffset), Math.Max(sum.LastOffset, last));
        }
    }

    /// <summary>The records that were delivered or have failed.</summary>
    public long Done
    {
        get
        {
            lock (_gate)
            {
                return _failed + _partitions.Values.Sum(p => p.Records);
            }
        }
    }

    /// <summary>Whether any record was delivered.</summary>
    public bool HasRecords
    {
        get
        {
            lock (_gate)
            {
                return _partitions.Count > 0;
            }
        }
    }

    /// <summary>Writes the totals.</summary>
    public void Write(Terminal terminal, OutputFormat format, string topic)
    {
        lock (_gate)
        {
            long records = _partitions.Values.Sum(p => p.Records);
            string durability = _durability is { } reached ? TopicOutput.NameOf(reached) : "";
            if (format == OutputFormat.Json)
            {
                var partitions = _partitions.Select(p => new { Partition = p.Key, p.Value.Records, p.Value.FirstOffset, p.Value.LastOffset });
                Output.Json(terminal, new { Topic = topic, Records = records, Failed = _failed, Durability = durability, Partitions = partitions });
                return;
            }
            Output.Text(terminal, string.Create(
                CultureInfo.InvariantCulture,
                    $"{Plural.Of(records, "record")} to {topic}{(records == 0 ? "" : $", durability {durability}")}\n"));
            foreach ((int partition, Delivered sum) in _partitions)
            {
                string offsets = sum.LastOffset < 0 ? "without acknowledgement"
                    : sum.FirstOffset == sum.LastOffset ? string.Create(CultureInfo.InvariantCulture, $"at offset {sum.FirstOffset}")
                    : string.Create(CultureInfo.InvariantCulture, $"at offsets {sum.FirstOffset} to {sum.LastOffset}");
                Output.Text(terminal, string.Create(CultureInfo.InvariantCulture, $"  partition {partition}: {sum.Records} {offsets}\n"));
            }
        }
    }

    private readonly record struct Delivered(long Records, long FirstOffset, long LastOffset);
}
