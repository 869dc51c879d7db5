using Microsoft.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Saving;
using StreamHouse.Records;

namespace StreamHouse.Client.EntityFrameworkCore;

/// <summary>Publishes records together with the changes of a context.</summary>
public static class OutboxPublishing
{
    /// <summary>
    /// Notes a record, which the next save or commit stores. Key and value are serialized now, by the rules of <see cref="TypedProducing"/>.
    /// <c>ChangeTracker.Clear</c> drops the note.
    /// </summary>
    /// <param name="deliverAt">When queues deliver the record. Consumers see it at once.</param>
    /// <exception cref="ArgumentException">No topic can have this name, or the record exceeds 16 MiB.</exception>
    public static void Publish<TKey, TValue>(
        this DbContext db, string topic, TKey key, TValue value, ReadOnlySpan<RecordHeader> headers = default, DateTimeOffset? deliverAt = null)
    {
        ArgumentNullException.ThrowIfNull(db);
        ReadOnlySpan<RecordHeader> all = deliverAt is { } due ? [.. headers, TypedProducing.ScheduleOf(due)] : headers;
        Saves saves = Saves.Of(db);
        saves.Add(RowEncoder.EncodeAsync(saves.Notes.FindLink().Serializer, topic, key, value, all));
    }

    /// <summary>Notes a record whose key is a string or null.</summary>
    public static void Publish<TValue>(
        this DbContext db, string topic, string? key, TValue value, ReadOnlySpan<RecordHeader> headers = default, DateTimeOffset? deliverAt = null) =>
        db.Publish<string?, TValue>(topic, key, value, headers, deliverAt);

    /// <summary>
    /// Calls <c>SaveChangesAsync</c>, and commits only after it has returned. Any save stores the noted records. With this one, those that
    /// an override publishes after its base call are in the same transaction.
    /// </summary>
    /// <returns>The number of saved entities.</returns>
    public static Task<int> SaveAndPublishAsync(this DbContext db, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(db);
        return Saves.Find(db)?.SaveAsOneAsync(ct) ?? db.SaveChangesAsync(ct);
    }
}
