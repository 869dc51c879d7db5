using System.Collections.Concurrent;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>A partition written by the audit.</summary>
internal readonly record struct AuditPartition(string Topic, int Partition);

/// <summary>The producer identity and sequence number under which a record was written.</summary>
/// <param name="Id">The producer id.</param>
/// <param name="Epoch">The producer epoch.</param>
/// <param name="Sequence">The record's sequence number in its partition.</param>
internal readonly record struct AuditIdentity(long Id, short Epoch, int Sequence);

/// <summary>Records what producers were told and what consumers read. At the end it compares both with the log.</summary>
internal sealed class AuditLedger
{
    private readonly ConcurrentQueue<(AuditPartition At, long Offset, AuditRecord Record)> _acknowledged = new();
    private readonly ConcurrentQueue<(AuditPartition At, AuditRecord Record)> _promised = new();
    private readonly ConcurrentQueue<string> _faults = new();
    private long _unacknowledged;

    public long Acknowledged => _acknowledged.Count;

    public long AcknowledgedOf(string topic) => _acknowledged.Count(a => a.At.Topic == topic);

    public long Unacknowledged => Interlocked.Read(ref _unacknowledged);

    /// <summary>Violations found so far; empty if all is well.</summary>
    public IReadOnlyCollection<string> Faults => _faults;

    public void Acknowledge(AuditPartition at, long offset, AuditRecord record) => _acknowledged.Enqueue((at, offset, record));

    /// <summary>
    /// Notes an acknowledgement without an offset. librdkafka reports a batch whose answer was lost as delivered when the server acknowledges a later one.
    /// </summary>
    public void AcknowledgeWithoutOffset(AuditPartition at, AuditRecord record) => _promised.Enqueue((at, record));

    public void GiveUp() => Interlocked.Increment(ref _unacknowledged);

    public void Fault(string what) => _faults.Enqueue(what);

    /// <summary>
    /// Compares the log with the acknowledgements: every acknowledged record is at its offset, none appears twice, and each producer's records are in
    /// order.
    /// </summary>
    /// <param name="at">The partition.</param>
    /// <param name="log">Its records; the index is the offset.</param>
    /// <param name="isOrdered">True if unacknowledged records must be in order too, because the producer never gave one up.</param>
    /// <param name="identities">
    /// The identity under which each record was written, for producers that take a new identity after giving up records. Records sent again under a
    /// new identity cannot be told from new ones. So duplicates are only checked per identity, by content and by sequence, and no acknowledged record
    /// may appear again after its acknowledged offset. Null if every record must appear exactly once.
    /// </param>
    public void Check(
        AuditPartition at, IReadOnlyList<AuditRecord> log, Func<int, bool> isOrdered, IReadOnlyList<AuditIdentity>? identities = null)
    {
        HashSet<(AuditRecord, (long, short))> present = [];
        Dictionary<int, int> last = [];
        Dictionary<AuditRecord, int> lastPlaces = [];
        CheckSequences(at, log, isOrdered, identities ?? []);
        for (int offset = 0; offset < log.Count; offset++)
        {
            AuditRecord record = log[offset];
            (long, short) writer = isOrdered(record.Producer) || identities is null ? default : (identities[offset].Id, identities[offset].Epoch);
            if (!present.Add((record, writer)))
            {
                Fault($"{at}@{offset}: {record} is there a second time, of {identities?[offset]}.");
            }
            lastPlaces[record] = offset;
            if (isOrdered(record.Producer))
            {
                int expected = last.GetValueOrDefault(record.Producer, -1) + 1;
                if (record.Sequence != expected)
                {
                    Fault($"{at}@{offset}: {record} where its producer's {expected} was due.");
                }
                last[record.Producer] = record.Sequence;
            }
        }
        foreach ((_, AuditRecord lost) in _promised.Where(p => p.At == at && !lastPlaces.ContainsKey(p.Record)))
        {
            Fault($"{at}: {lost} was acknowledged without an offset and is lost.");
        }
        Dictionary<int, (int Sequence, long Offset)> lastAcknowledged = [];
        foreach ((_, long offset, AuditRecord record) in _acknowledged.Where(a => a.At == at).OrderBy(a => a.Record.Producer).ThenBy(a => a.Record.Sequence))
        {
            if (offset < 0 || offset >= log.Count)
            {
                Fault($"{at}@{offset}: {record} was acknowledged here and is lost; the log ends at {log.Count}.");
            }
            else if (log[(int)offset] != record)
            {
                Fault($"{at}@{offset}: {record} was acknowledged here, but {log[(int)offset]} is there.");
            }
            else if (lastPlaces[record] > offset)
            {
                Fault($"{at}@{offset}: {record} was acknowledged here, and is there once more at {lastPlaces[record]}.");
            }
            if (lastAcknowledged.TryGetValue(record.Producer, out var before) && before.Offset >= offset)
            {
                Fault($"{at}@{offset}: {record} comes before {before.Sequence} of the same producer, acknowledged at {before.Offset}.");
            }
            lastAcknowledged[record.Producer] = (record.Sequence, offset);
        }
    }

    /// <summary>Checks only that every acknowledged record is at its offset. A producer without idempotence may repeat and reorder records.</summary>
    public void CheckPresence(AuditPartition at, IReadOnlyList<AuditRecord> log)
    {
        foreach ((_, long offset, AuditRecord record) in _acknowledged.Where(a => a.At == at))
        {
            if (offset >= log.Count || log[(int)offset] != record)
            {
                Fault($"{at}@{offset}: {record} was acknowledged here and is lost.");
            }
        }
    }

    private void CheckSequences(AuditPartition at, IReadOnlyList<AuditRecord> log, Func<int, bool> isOrdered, IReadOnlyList<AuditIdentity> identities)
    {
        Dictionary<(long, short), int> last = [];
        HashSet<long> known = [];
        for (int offset = 0; offset < identities.Count; offset++)
        {
            (long id, short epoch, int sequence) = identities[offset];
            // The log is complete from offset 0, so each identity starts with its first sequence number. A producer may have given up all its records
            // up to here.
            int before = last.GetValueOrDefault((id, epoch), -1);
            bool mayHaveGivenUp = known.Add(id) && !isOrdered(log[offset].Producer);
            if (sequence != before + 1 && !mayHaveGivenUp)
            {
                Fault($"{at}@{offset}: sequence {sequence} of producer {id}, epoch {epoch}, comes after {before}.");
            }
            last[(id, epoch)] = sequence;
        }
    }
}
