using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Auditing;

/// <summary>Searches the audit topic from its end. A log can only be read forwards, so it steps back one window of offsets at a time.</summary>
internal sealed class AuditReader(IBroker broker, ResponseMemory memory)
{
    private const int WindowEvents = 500;
    private const int WindowsMax = 40;
    private const int FetchBytes = 256 * 1024;

    /// <exception cref="BrokerException">The caller may not read the topic, the search is invalid, or another agent leads the topic.</exception>
    public async Task<AuditEntries> ListAsync(Caller caller, AuditSearch search, CancellationToken ct)
    {
        string? name = caller.Access.Audit.TopicName;
        caller.Demand(RightTo.ReadAuditLog, name ?? AuditTopic.BaseName);
        search.Validate();
        if (name is null)
        {
            return new AuditEntries([], null, IsRecorded: false);
        }
        await broker.LearnAsync(name);
        if (broker.Topics.Find(name) is not { } topic)
        {
            return new AuditEntries([], null, IsRecorded: true);
        }
        TopicPartition partition = new(topic.Id, 0);
        try
        {
            return await SearchAsync(caller, partition, search, ct);
        }
        catch (BrokerException e) when (e is { Code: BrokerErrorCode.NotLeader, Partition: null })
        {
            throw new BrokerException(e.Code, e.Message, e) { Partition = partition };
        }
    }

    private async Task<AuditEntries> SearchAsync(Caller caller, TopicPartition partition, AuditSearch search, CancellationToken ct)
    {
        long end = Math.Min(search.Before ?? long.MaxValue, await FindAsync(OffsetQuery.LatestStable));

        // An event is stored after its time, so none of the wanted ones lies before this offset.
        long start = search.FromMs is { } from
            ? await broker.Partitions.FindStartAsync(partition, from, ReadConsistency.Strong, ct) : await FindAsync(OffsetQuery.Earliest);
        int limit = search.Limit ?? AuditSearch.LimitDefault;
        List<AuditEntry> found = [];
        HashSet<Guid> seen = [];
        for (int windows = 0; end > start && found.Count < limit && windows < WindowsMax; windows++)
        {
            long begin = Math.Max(start, end - WindowEvents);
            List<AuditEntry> window = await ReadAsync(caller, partition, begin, new Window(search, end), ct);
            found.AddRange(Enumerable.Reverse(window).Where(entry => seen.Add(entry.Id)).Take(limit - found.Count));
            end = found.Count == limit ? found[^1].Offset : begin;
        }
        return new AuditEntries(found, end > start ? end : null, IsRecorded: true);

        async Task<long> FindAsync(OffsetQuery query) =>
            (await broker.Partitions.FindOffsetAsync(partition, query, -1, ReadConsistency.Strong, ct)).Offset;
    }

    private async Task<List<AuditEntry>> ReadAsync(Caller caller, TopicPartition partition, long offset, Window window, CancellationToken ct)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        while (offset < window.End)
        {
            FetchRequest request = new([new FetchPartition(partition, offset, FetchBytes)], 1, FetchBytes, TimeSpan.FromSeconds(1))
            {
                Budget = memory,
                Isolation = IsolationLevel.ReadCommitted,
            };
            using FetchResult result = await new CheckedFetch(broker, caller).ReadAsync(request, ct);
            PartitionFetch fetch = result.Partitions[0];
            if (fetch.Error == BrokerErrorCode.OffsetOutOfRange && fetch.LogStartOffset > offset)
            {
                // Retention has removed these events meanwhile.
                offset = fetch.LogStartOffset;
                continue;
            }
            if (fetch.Error != BrokerErrorCode.None)
            {
                throw new BrokerException(fetch.Error, fetch.Message ?? "The audit topic cannot be read.") { Partition = partition };
            }
            caller.Charge(QuotaKind.FetchedBytes, fetch.Bytes);
            long next = FetchedRecords.ReadInto(fetch, offset, reader, window);
            offset = next > offset ? next : throw new BrokerException(BrokerErrorCode.Overloaded, "The audit topic cannot be read now. Try again.");
        }
        return window.Matches;
    }

    private sealed class Window(AuditSearch search, long end) : IRecordSink
    {
        // No event of a server is larger.
        private const int EventBytesMax = 64 * 1024;

        public long End => end;

        public List<AuditEntry> Matches { get; } = [];

        public bool Take(in Record record)
        {
            if (record.Offset < end && Parse(record.Value.Span) is { } entry && search.Matches(entry))
            {
                Matches.Add(entry with { Offset = record.Offset });
            }
            return record.Offset + 1 < end;
        }

        // Clients could write anything to the topic while the audit log was off.
        private static AuditEntry? Parse(ReadOnlySpan<byte> value)
        {
            try
            {
                return value.Length > EventBytesMax ? null : JsonSerializer.Deserialize(value, AuditJson.Default.AuditEntry);
            }
            catch (JsonException)
            {
                return null;
            }
        }
    }
}
