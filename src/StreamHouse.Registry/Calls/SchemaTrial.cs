using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Browsing;
using StreamHouse.Services.Browsing.Scanning;
using StreamHouse.Services.Browsing.Showing;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.Registry.Calls;

/// <summary>Reads the newest records of a topic as a consumer with another schema would.</summary>
internal sealed class SchemaTrial(IBroker broker, RegistryParts parts, BrowsingTurns turns, ResponseMemory memory, TimeProvider clock)
{
    private const int RecordsDefault = 10_000, RecordsMax = 1_000_000;

    // Shorter than the timeouts of clients.
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(15);

    public async Task<V1.TrySchemaResponse> RunAsync(Caller caller, V1.TrySchemaRequest request, CancellationToken ct)
    {
        caller.Demand(Right.Consume, request.Topic);
        if (request.RecordsMax is < 0 or > RecordsMax)
        {
            throw BrowsingServices.Invalid($"The number of records must be from 1 to {RecordsMax}.");
        }
        TopicDescription topic = await broker.RequireBrowsedAsync(request.Topic);
        if (caller.Access.Rules.Current.MaskedTopics.Contains(topic.Name))
        {
            throw Masked(topic.Name);
        }
        LetterOrigins origins = new(caller.Access.Rules.Current);
        RegistryReads reads = parts.ReadsOf(caller, ct);
        SchemaDraft draft = await reads.ParseAsync(await reads.ReadAsync(), SchemaMessages.SourceOf(request.Source), normalize: false);
        using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch: true, ct);
        long began = clock.GetTimestamp();
        using ChunkReader reader = new(broker, caller, topic, memory, clock, ct);
        OffsetRange[] ranges = await new SearchRanges(broker.Partitions, topic, new V1.SearchRecordsRequest(), ct)
            .FindAsync([.. Enumerable.Range(0, topic.Partitions)], reader, mayPutOff: false);

        // The schemas of all these records were registered before the ranges were found.
        TrialTally tally = new(await reads.ReadAsync(), parts.Parser, draft.RequireParsed(), request.Keys);
        long share = ShareOf(ranges, request.RecordsMax == 0 ? RecordsDefault : request.RecordsMax);
        bool isComplete = Array.TrueForAll(ranges, range => range.Count <= share);
        for (int partition = 0; partition < ranges.Length; partition++)
        {
            (int number, long end) = (partition, ranges[partition].To);
            for (long next = Math.Max(ranges[partition].From, end - share); next < end;)
            {
                Chunk chunk = clock.GetElapsedTime(began) > TimeMax ? new Chunk(next, next, 0, default) : await reader.ReadAsync(
                    partition, next, new OffsetRange(next, end), ChunkReader.BytesMax,
                    (in Record record) => origins.FindMasked(record) is [var origin, ..] ? throw Masked(origin) : tally.Add(number, record));
                caller.Charge(QuotaKind.FetchedBytes, chunk.Bytes);
                (next, isComplete) = chunk.Next > next ? (chunk.Next, isComplete) : (end, false);
            }
        }
        return tally.Finish(reads, $"{topic.Name}-{(request.Keys ? "key" : "value")}", isComplete);
    }

    private static BrokerException Masked(string topic) =>
        BrowsingServices.Invalid($"Topic '{topic}' has masks. Its records cannot be tried, because a schema could probe masked fields.");

    // The most offsets of one partition. Short partitions leave their share to the others.
    private static long ShareOf(OffsetRange[] ranges, long records)
    {
        int left = ranges.Length;
        foreach (long count in ranges.Select(static range => range.Count).Order())
        {
            if (count > records / left)
            {
                return Math.Max(1, records / left);
            }
            (records, left) = (records - count, left - 1);
        }
        return long.MaxValue;
    }
}
