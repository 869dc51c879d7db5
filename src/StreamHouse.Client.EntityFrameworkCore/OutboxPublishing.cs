using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Records;

namespace StreamHouse.Client.EntityFrameworkCore;

/// <summary>Publishes records together with the changes of a context.</summary>
public static class OutboxPublishing
{
    /// <summary>
    /// Notes a record for <see cref="SaveAndPublishAsync"/>. Key and value are serialized now, by the rules of <see cref="TypedProducing"/>.
    /// <c>ChangeTracker.Clear</c> drops the note.
    /// </summary>
    /// <param name="deliverAt">When queues deliver the record. Consumers see it at once.</param>
    /// <exception cref="ArgumentException">No topic can have this name, or the record exceeds 16 MiB.</exception>
    public static void Publish<TKey, TValue>(
        this DbContext db, string topic, TKey key, TValue value, ReadOnlySpan<RecordHeader> headers = default, DateTimeOffset? deliverAt = null)
    {
        ArgumentNullException.ThrowIfNull(db);
        ReadOnlySpan<RecordHeader> all = deliverAt is { } due ? [.. headers, TypedProducing.ScheduleOf(due)] : headers;
        Notes.Add(db, RowEncoder.EncodeAsync(OutboxLink.Of(db).Serializer, topic, key, value, all));
    }

    /// <summary>Notes a record whose key is a string or null.</summary>
    public static void Publish<TValue>(
        this DbContext db, string topic, string? key, TValue value, ReadOnlySpan<RecordHeader> headers = default, DateTimeOffset? deliverAt = null) =>
        db.Publish<string?, TValue>(topic, key, value, headers, deliverAt);

    /// <summary>
    /// Saves the changes and the noted records, all or none. It joins the current transaction, or else commits its own. After a failure, changes and
    /// notes are still pending, or else the context refuses to save until its tracker is cleared.
    /// A failed commit is never retried, because it may have succeeded.
    /// </summary>
    /// <returns>The number of saved entities.</returns>
    public static Task<int> SaveAndPublishAsync(this DbContext db, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(db);
        return OutboxSave.RunAsync(db, ct);
    }
}
