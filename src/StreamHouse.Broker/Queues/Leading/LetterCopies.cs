using System.Globalization;
using System.Text;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Queues.Leading;

/// <summary>Where a dead letter is.</summary>
internal readonly record struct LetterPlace(TopicPartition Partition, long Offset);

/// <summary>
/// Reads records that the log has lost from their dead letters. A redrive then delivers them under their own offsets, so other groups and the
/// topic's consumers notice nothing. Failures are a <see cref="BrokerException"/>.
/// </summary>
internal sealed class LetterCopies(QueueServices services, IPartitions partitions, int decompressedBytesMax)
{
    /// <summary>The headers that a letter adds to its record begin with this.</summary>
    public const string HeaderPrefix = "__dlq.errors.";

    /// <summary>The most records whose letters one search looks for.</summary>
    public const int SearchedMax = 100_000;

    private const int SearchBytes = 1 << 20;

    // A letter that another server leads may reach this one a moment later.
    private static readonly TimeSpan ReadWait = TimeSpan.FromSeconds(2);

    private delegate void LetterVisitor(in Record letter);

    /// <summary>The key of a letter in a compacted topic, if it has no other.</summary>
    public static byte[] StandInKey(QueuePartition queue, long offset) => Encoding.UTF8.GetBytes($"{queue.Writer.Name}/{offset}");

    /// <summary>Searches the group's letters for the first 100,000 records of a kind between two offsets. One without a copy gets null.</summary>
    public async Task<IReadOnlyDictionary<long, LetterPlace?>> FindAsync(QueuePartition queue, RangeKind kind, long first, long end)
    {
        Dictionary<long, LetterPlace?> places = [];
        using (queue.Enter())
        {
            for (QueuePages.Walk walk = queue.State.Pages.All(kind, first, end); places.Count < SearchedMax && walk.MoveNext();)
            {
                for (long offset = walk.Current.First; offset < walk.Current.End; offset++)
                {
                    places[offset] = null;
                }
            }
        }
        if (places.Count > 0 && services.Topics.Find(services.RulesOf(queue.Group).DeadLetters) is { } topic)
        {
            await SearchAsync(queue, topic, places);
            queue.Letters = places;
        }
        return places;
    }

    /// <summary>Returns those of some offsets that have letters. If the group copies records, only a letter with a copy counts.</summary>
    public async Task<HashSet<long>> FindLetteredAsync(QueuePartition queue, IEnumerable<long> offsets)
    {
        QueueRules rules = services.RulesOf(queue.Group);
        if (services.Topics.Find(rules.DeadLetters) is not { } topic)
        {
            return [];
        }
        Dictionary<long, LetterPlace?> places = offsets.ToDictionary(offset => offset, LetterPlace? (_) => null);
        return [.. (await SearchAsync(queue, topic, places)).Where(offset => !rules.CopiesRecords || places[offset] is not null)];
    }

    /// <summary>Returns a batch with only this record. Null unless it was redriven and a letter has its copy.</summary>
    public async Task<byte[]?> ReadAsync(QueuePartition queue, long offset)
    {
        using (queue.Enter())
        {
            if (queue.State.Pages.Find(RangeKind.Open, offset, offset + 1) is not { IsRedriven: true })
            {
                return null;
            }
        }
        if (queue.Letters?.GetValueOrDefault(offset) is { } known && await ReadAtAsync(queue, offset, known) is { } copy)
        {
            return copy;
        }
        if (queue.Letters is { } searched && searched.TryGetValue(offset, out LetterPlace? result) && result is null)
        {
            return null;
        }
        long lostEnd = queue.Writer.Describe().LogStartOffset;
        LetterPlace? found = (await FindAsync(queue, RangeKind.Open, offset, lostEnd)).GetValueOrDefault(offset);
        return found is { } place ? await ReadAtAsync(queue, offset, place) : null;
    }

    // Returns the offset of the letter's record, or null for a letter of another queue or partition.
    private static long? OriginOf(in Record letter, QueuePartition queue)
    {
        (string? topic, string? group, long? partition, long? offset) = (null, null, null, null);
        foreach (RecordHeaderView header in letter.Headers)
        {
            switch (Encoding.UTF8.GetString(header.Key))
            {
                case HeaderPrefix + "topic":
                    topic = Encoding.UTF8.GetString(header.Value.Span);
                    break;
                case HeaderPrefix + "group":
                    group = Encoding.UTF8.GetString(header.Value.Span);
                    break;
                case HeaderPrefix + "partition":
                    partition = NumberOf(header.Value.Span);
                    break;
                case HeaderPrefix + "offset":
                    offset = NumberOf(header.Value.Span);
                    break;
            }
        }
        return topic == queue.Writer.Topic && group == queue.Group && partition == queue.Writer.Partition.Partition ? offset : null;
    }

    private static long? NumberOf(ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private static byte[]? OwnKeyOf(in Record letter, QueuePartition queue, long offset) =>
        letter.Key.Span.SequenceEqual(StandInKey(queue, offset)) ? null : letter.Key.ToArray();

    private static RecordHeader[] OwnHeadersOf(in Record letter)
    {
        List<RecordHeader> headers = [];
        foreach (RecordHeaderView header in letter.Headers)
        {
            headers.Add(header.ToHeader());
        }
        return [.. headers.Where(static header => !header.Key.StartsWith(HeaderPrefix, StringComparison.Ordinal))];
    }

    private static bool IsCopy(in Record letter, QueuePartition queue, long offset) =>
        !letter.IsValueNull || OwnKeyOf(letter, queue, offset) is not null || OwnHeadersOf(letter).Length > 0;

    // The newest letter of an offset decides. An older one may be that of a deleted topic with the same name.
    // Returns the offsets that have any letter.
    private async Task<IEnumerable<long>> SearchAsync(QueuePartition queue, TopicDescription topic, Dictionary<long, LetterPlace?> places)
    {
        Dictionary<long, (int Partition, long Time)> newest = [];
        foreach (PartitionStatus log in await partitions.ReadAsync(topic.Id, CancellationToken.None))
        {
            log.RequireEnd(topic.Name);
            for (long next = log.LogStartOffset; next < log.HighWatermark;)
            {
                next = await VisitAsync(new(log.Partition, next), SearchBytes, Note);
            }

            void Note(in Record letter)
            {
                if (OriginOf(letter, queue) is not { } offset || !places.ContainsKey(offset))
                {
                    return;
                }
                int partition = log.Partition.Partition;
                bool isFirst = !newest.TryGetValue(offset, out (int Partition, long Time) other);
                if (isFirst || other.Partition == partition || other.Time < letter.Timestamp)
                {
                    newest[offset] = (partition, letter.Timestamp);
                    places[offset] = IsCopy(letter, queue, offset) ? new LetterPlace(log.Partition, letter.Offset) : null;
                }
            }
        }
        return newest.Keys;
    }

    private async Task<byte[]?> ReadAtAsync(QueuePartition queue, long offset, LetterPlace place)
    {
        byte[]? copy = null;
        if (services.Topics.Contains(place.Partition))
        {
            await VisitAsync(place, 1, Copy);
        }
        return copy;

        void Copy(in Record letter)
        {
            if (letter.Offset == place.Offset && OriginOf(letter, queue) == offset)
            {
                using RecordBatchBuilder batch = new();
                batch.Add(letter.Timestamp, OwnKeyOf(letter, queue, offset), letter.Value, OwnHeadersOf(letter));
                copy = batch.Build(new RecordBatchOptions { BaseOffset = offset, PartitionLeaderEpoch = (int)queue.Writer.Epoch }).ToArray();
            }
        }
    }

    // Visits the letters of at least one batch, unless the log has lost that place. Returns the next offset.
    private async Task<long> VisitAsync(LetterPlace from, int bytes, LetterVisitor visit)
    {
        FetchRequest request = new([new FetchPartition(from.Partition, from.Offset, bytes)], 1, bytes, ReadWait) { ReadsAsFollower = true };
        long next = from.Offset;
        using FetchResult result = await FetchAsync(request);
        PartitionFetch fetch = result.Partitions[0];
        if (fetch.Bytes == 0)
        {
            return from.Offset < fetch.LogStartOffset
                ? fetch.LogStartOffset
                : throw new BrokerException(BrokerErrorCode.Overloaded, $"The dead letters cannot be read now. Retry. {fetch.Message}".TrimEnd());
        }
        FetchedBatches.Walk(fetch, VisitBatch);
        return next;

        bool VisitBatch(ReadOnlySpan<byte> batch, bool isHidden)
        {
            next = new RecordBatchView(batch).NextOffset;
            using RecordBatchReader reader = ServerReaders.OfLogs(decompressedBytesMax);
            try
            {
                for (RecordReader letters = isHidden ? default : reader.Open(batch); letters.MoveNext();)
                {
                    visit(letters.Current);
                }
            }
            catch (RecordFormatException)
            {
                // A batch that cannot be decoded has no letters of this server.
            }
            return true;
        }
    }

    private async Task<FetchResult> FetchAsync(FetchRequest request)
    {
        try
        {
            return await partitions.FetchAsync(request, services.Stopping);
        }
        catch (OperationCanceledException) when (services.Stopping.IsCancellationRequested)
        {
            throw QueuePartition.Superseded();
        }
    }
}
