using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Queues.Leading;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Broker.Queues.Serving;

/// <summary>Writes the letters of rejected records. A record stays rejected until its letter is durable, so letters can repeat.</summary>
/// <param name="services">The server's parts.</param>
/// <param name="routes">Reaches the target's leader.</param>
/// <param name="reader">Reads the records to copy.</param>
/// <param name="topics">Finds or creates the target.</param>
/// <param name="masks">Null if this server has no masks.</param>
/// <param name="cluster">Null on a single server.</param>
internal sealed class DeadLetters(
    QueueServices services, QueueRoutes routes, QueueReader reader, LetterTopics topics, ILetterMasks? masks, ClusterFollower? cluster)
{
    private const int LettersMax = 500;
    private const int CopiedBytesMax = 512 * 1024;
    private const int RoundsMax = 16;
    private const int StuckAfter = 3;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly HashSet<QueuePartition> _writing = [];
    private readonly AsyncGate _rounds = new(RoundsMax);

    /// <summary>Writes a partition's letters in the background, unless that runs already.</summary>
    public void Start(QueuePartition queue)
    {
        lock (_lock)
        {
            if (!_writing.Add(queue))
            {
                return;
            }
        }
        _ = services.Loops.RunAsync(BackgroundLoop.Queues, ct => RunAsync(queue, ct), services.Stopping);
    }

    private async Task RunAsync(QueuePartition queue, CancellationToken ct)
    {
        // The committer calls Start, and must not wait for reads.
        await Task.Yield();
        (bool hasWarned, int failures) = (false, 0);
        while (ListOrEnd(queue) is { Count: > 0 } letters)
        {
            string? cause = await TryWriteAsync(queue, letters, ct);
            failures = cause is null ? 0 : failures + 1;
            queue.AreLettersStuck = failures >= StuckAfter;
            if (cause is not null)
            {
                if (!hasWarned && !queue.IsClosed)
                {
                    hasWarned = true;
                    Leading.Log.LettersWait(services.Logger, GroupName.Shorten(queue.Group), queue.Writer.Name, cause);
                }
                await Task.Delay(RetryPause, services.Clock, ct);
            }
        }
    }

    private List<DeadLetter> ListOrEnd(QueuePartition queue)
    {
        List<DeadLetter> letters = [];
        using (queue.Enter())
        {
            queue.Refresh();
            for (QueuePages.Walk walk = queue.State.Pages.All(RangeKind.Rejected); !queue.IsClosed && letters.Count < LettersMax && walk.MoveNext();)
            {
                for (long offset = walk.Current.First; offset < walk.Current.End; offset++)
                {
                    letters.Add(new DeadLetter(offset, walk.Current.Deliveries, walk.Current.Cause));
                }
            }
            lock (_lock)
            {
                if (letters.Count == 0)
                {
                    _writing.Remove(queue);
                }
            }
        }
        return letters;
    }

    // Returns the cause of a failure.
    private async Task<string?> TryWriteAsync(QueuePartition queue, List<DeadLetter> letters, CancellationToken ct)
    {
        // A rejection that is not stored could be undone, and its record be accepted after all.
        if (await queue.Flush() is { } failure)
        {
            return failure.Message;
        }
        QueueRules rules = services.RulesOf(queue.Group);
        if (rules.DeadLetters.Length == 0 || rules.DeadLetters == queue.Writer.Topic)
        {
            Bury(queue, letters);
            return null;
        }
        if (services.Topics.Find(queue.Writer.Partition.Topic) is not { } source)
        {
            return "The queue's topic is deleted.";
        }
        await _rounds.EnterAsync();
        try
        {
            TopicDescription target = await topics.RequireAsync(queue.Group, rules.DeadLetters, source, ct);
            bool hasOlderServers = cluster?.HasOlderServers == true;
            bool copies = rules.CopiesRecords && (masks is null || await masks.TryPrepareAsync(source.Name, target.Name, hasOlderServers, ct));
            bool hasLetters = LetterTopics.TakesLetters(source);
            letters = copies || hasLetters ? await CopyAsync(queue, letters) : letters;

            // Such a record is a letter already, so it stays dead where it is.
            ILookup<bool, DeadLetter> byCircle = letters.ToLookup(letter => hasLetters && letter.MayCircle(target.Name));
            if (byCircle.Contains(true))
            {
                Bury(queue, byCircle[true]);
            }
            IEnumerable<DeadLetter> due = byCircle[false].Select(letter => copies ? letter : letter.WithoutCopy());
            foreach (IGrouping<int, DeadLetter> same in due.GroupBy(letter => PartitionOf(letter, queue, target)))
            {
                await SendAsync(queue, new TopicPartition(target.Id, same.Key), [.. same], ct);
            }
            return null;
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            return e.Message;
        }
        finally
        {
            _rounds.Leave();
        }
    }

    // A split topic refuses keys in partitions that they have left.
    private static int PartitionOf(DeadLetter letter, QueuePartition queue, TopicDescription target) =>
        target.Splits is { } splits && letter.Key is { } key
            ? KeyPartitioner.PartitionOf(key, target.Partitions, splits.Partitioner)
            : queue.Writer.Partition.Partition % target.Partitions;

    private static void Bury(QueuePartition queue, IEnumerable<DeadLetter> letters)
    {
        using (queue.Enter())
        {
            foreach (DeadLetter letter in letters)
            {
                queue.State.Bury(letter.Offset, letter.Offset + 1);
            }
        }
        _ = queue.Flush();
    }

    // Returns the first letters with their records. One whose record is gone or unreadable stays without a copy.
    private async Task<List<DeadLetter>> CopyAsync(QueuePartition queue, List<DeadLetter> letters)
    {
        (int done, long bytes) = (0, 0);
        for (int before = -1; before < done && done < letters.Count && bytes < CopiedBytesMax;)
        {
            before = done;
            long offset = letters[done].Offset;
            if (offset >= queue.Writer.Describe().LogStartOffset)
            {
                await reader.ReadAsync(queue, offset, 1, IsolationLevel.ReadUncommitted, Copy);
            }
            else if (await reader.Letters.ReadAsync(queue, offset) is { } earlierCopy)
            {
                Copy(earlierCopy, isHidden: false);
            }
            else
            {
                done++;
            }
        }
        return letters[..done];

        bool Copy(ReadOnlySpan<byte> batch, bool isHidden)
        {
            if (reader.Decoded.Decode(queue, batch) is { } decoded)
            {
                for (RecordReader records = decoded.Records; records.MoveNext();)
                {
                    PassBelow(records.Current.Offset);
                    if (done < letters.Count && letters[done].Offset == records.Current.Offset)
                    {
                        letters[done] = letters[done].WithCopyOf(records.Current);
                        (done, bytes) = (done + 1, bytes + records.Current.BodyBytes);
                    }
                    if (bytes >= CopiedBytesMax)
                    {
                        return false;
                    }
                }
            }
            PassBelow(new RecordBatchView(batch).NextOffset);
            return false;
        }

        void PassBelow(long offset)
        {
            while (done < letters.Count && letters[done].Offset < offset)
            {
                done++;
            }
        }
    }

    // If the target refuses the size or the schema, halving finds the letters that must go without their copies.
    private async Task SendAsync(QueuePartition queue, TopicPartition target, DeadLetter[] letters, CancellationToken ct)
    {
        try
        {
            await routes.AskLeaderAsync(new QueueCall(queue.Group, [target]) { Letters = Encode(queue, target, letters) }, ct);
            Bury(queue, letters);
        }
        catch (BrokerException e)
            when (e.Code is BrokerErrorCode.BatchTooLarge or BrokerErrorCode.InvalidRecord && letters is not [{ IsCopy: false }])
        {
            DeadLetter[][] parts = letters is [var only] ? [[only.WithoutCopy()]] : [.. letters.Chunk((letters.Length + 1) / 2)];
            foreach (DeadLetter[] part in parts)
            {
                await SendAsync(queue, target, part, ct);
            }
        }
    }

    private byte[] Encode(QueuePartition queue, TopicPartition target, DeadLetter[] letters)
    {
        using RecordBatchBuilder batch = new();
        long now = services.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        bool needsKeys = services.Topics.Find(target.Topic)?.Config.CleanupPolicy.HasFlag(CleanupPolicy.Compact) == true;
        Array.ForEach(letters, letter => letter.AddTo(batch, queue, now, needsKeys));
        return batch.SizeBytes <= LetterTopics.BatchBytesMax
            ? batch.Build(new RecordBatchOptions()).ToArray()
            : throw new BrokerException(BrokerErrorCode.BatchTooLarge, "The letters are too large for a call between servers.");
    }
}
