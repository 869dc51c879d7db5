using System.Globalization;
using StreamHouse.Client.Async;
using StreamHouse.PlainText;

namespace StreamHouse.Client.Topics;

/// <summary>Tells people what a loss of records means for queues. It knows only the queues that the user may see.</summary>
internal static class QueueLosses
{
    /// <summary>Why a redrive leaves records dead.</summary>
    public const string UnreachedCause =
        "A record is out of reach if its topic has lost it and no letter has its copy, or if it is older than the dead ranges that a queue tracks. "
        + "To run those older ones, create a queue on their letters.";

    /// <summary>The setting with the topic of a queue's letters.</summary>
    public const string LettersName = "errors.deadletterqueue.topic.name";

    private const string CopiesName = "errors.deadletterqueue.copy.record.enable";
    private const string DelayMaxName = "streamhouse.delay.max.ms";
    private const int NamedMax = 10;

    /// <summary>Lists all queues. Returns none if the server cannot tell, because a topic must be deletable then too.</summary>
    public static async Task<IReadOnlyList<QueueInfo>> ListAsync(StreamHouseClient client, CancellationToken ct)
    {
        IReadOnlyList<QueueInfo> queues = await RecoveryAdmin.TryListAsync(limit => client.Queues.ListAsync(ct: limit), ct).OffContext();
        ct.ThrowIfCancellationRequested();
        return queues;
    }

    /// <summary>Returns a sentence for each queue that loses records with a topic.</summary>
    public static IEnumerable<string> OfDeletion(IReadOnlyList<QueueInfo> queues, string topic) => Limit(
        queues.Where(queue => queue.Topic == topic && queue.Counts.Lag + DeadOf(queue) > 0)
            .Select(queue => string.Create(
                CultureInfo.InvariantCulture,
                $"The queue {queue.Group} of {topic} goes too, with {queue.Counts.Lag:N0} unfinished and {DeadOf(queue):N0} dead records."))
            .Concat(OfLetters(queues, topic)));

    /// <summary>Returns a sentence for each queue that changes what a shorter retention deletes, or that needs the topic's letters.</summary>
    public static IEnumerable<string> OfRetention(IReadOnlyList<QueueInfo> queues, string topic, bool isByAge) => Limit(
        queues.Where(queue => queue.Topic == topic && queue.Counts.Lag + DeadOf(queue) > 0 && queue.Settings.Count > 0)
            .Select(queue => OfRetention(queue, isByAge)).Concat(OfLetters(queues, topic)));

    private static string OfRetention(QueueInfo queue, bool isByAge)
    {
        long delayMs = long.Parse(queue.Settings.GetValueOrDefault(DelayMaxName, "0"), CultureInfo.InvariantCulture);
        string hold = isByAge && delayMs > 0 && queue.Counts.Lag > 0
            ? $"The queue {queue.Group} keeps the records from its oldest unfinished one on for {Durations.Format(delayMs)} longer. " : "";
        return hold + (CopiesTo(queue) is { } letters
            ? $"Unfinished and dead records of {queue.Group} stay as copies in {letters}."
            : $"Unfinished and dead records of {queue.Group} get no copies, so no redrive reaches them afterwards.");
    }

    private static IEnumerable<string> OfLetters(IReadOnlyList<QueueInfo> queues, string topic) =>
        queues.Where(queue => queue.Topic != topic && CopiesTo(queue) == topic && DeadOf(queue) > 0).Select(queue =>
            $"{topic} has the letters of {Losses.Describe(DeadOf(queue))} that died in the queue {queue.Group} of {queue.Topic}. "
            + $"They are the only copies of those that {queue.Topic} no longer has.");

    private static IEnumerable<string> Limit(IEnumerable<string> sentences) => sentences.ToList() is var all && all.Count > NamedMax
        ? all.Take(NamedMax).Append($"Further queues are affected: {all.Count - NamedMax}.")
        : all;

    private static long DeadOf(QueueInfo queue) => queue.Counts.Dead + queue.Counts.Expired;

    private static string? CopiesTo(QueueInfo queue) =>
        queue.Settings.GetValueOrDefault(CopiesName) == "true" && queue.Settings.GetValueOrDefault(LettersName) is { Length: > 0 } letters
        && letters != queue.Topic ? letters : null;
}
