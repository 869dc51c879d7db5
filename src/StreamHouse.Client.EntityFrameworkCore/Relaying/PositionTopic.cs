using StreamHouse.Client.Async;
using StreamHouse.Records;

namespace StreamHouse.Client.EntityFrameworkCore.Relaying;

/// <summary>Creates and reads the compacted topic of an outbox's position.</summary>
internal sealed class PositionTopic(StreamHouseClient client, string topic)
{
    private const int MarkerPausesMax = 300;

    private static readonly TimeSpan MarkerPause = TimeSpan.FromMilliseconds(100);

    /// <summary>Creates the topic if it is missing. Warns if somebody else has created it, and retention would delete the position.</summary>
    public async Task PrepareAsync(RelayStatus status, CancellationToken ct)
    {
        try
        {
            TopicDetails present = await client.Admin.GetTopicAsync(topic, ct).OffContext();

            // Without the right to describe its settings, the topic shows none.
            if (present.EffectiveConfig.GetValueOrDefault("cleanup.policy", "compact") != "compact")
            {
                status.OnPositionExpires(topic);
            }
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            NewTopic compacted = new(topic) { Partitions = 1, Config = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } };
            await client.Admin.CreateTopicAsync(compacted, ct).OffContext();
        }
    }

    /// <summary>Returns the last committed position. It waits until all transactions below the high watermark have ended.</summary>
    public async Task<Position> ReadAsync(CancellationToken ct)
    {
        long end = await OffsetAsync(OffsetSpec.Latest, ct).OffContext();
        long start = await OffsetAsync(OffsetSpec.Earliest, ct).OffContext();
        for (int pauses = 0; await OffsetAsync(OffsetSpec.LatestStable, ct).OffContext() < end; pauses++)
        {
            if (pauses == MarkerPausesMax)
            {
                throw new TimeoutException($"An open transaction hides the position in {topic}. See 'streamctl transaction list'.");
            }
            await Task.Delay(MarkerPause, ct).OffContext();
        }

        // Only markers and aborted records follow the position, so the search goes backwards.
        for (long span = 16; end > start; span *= 2)
        {
            long from = Math.Max(start, end - span);
            if (await FindLastAsync(from, end, ct).OffContext() is { } value)
            {
                return Position.Read(value);
            }
            end = from;
        }
        return Position.Start;
    }

    private async Task<byte[]?> FindLastAsync(long offset, long end, CancellationToken ct)
    {
        byte[]? last = null;
        while (offset < end)
        {
            ConsumedBatch batch = (await client.Partitions.ReadAsync(new(topic, 0), offset, ct: ct).OffContext()).Records;
            foreach (ref readonly Record record in batch)
            {
                last = record.Key.Span.SequenceEqual(Position.Key) ? record.Value.Span.ToArray() : last;
            }
            offset = batch.NextOffset > offset ? batch.NextOffset : throw new IOException($"{topic} returns nothing at offset {offset}.");
        }
        return last;
    }

    private async Task<long> OffsetAsync(OffsetSpec kind, CancellationToken ct) =>
        (await client.Admin.ListOffsetsAsync(topic, kind with { Consistency = ReadConsistency.Linearizable }, [0], ct).OffContext())[0].Offset;
}
