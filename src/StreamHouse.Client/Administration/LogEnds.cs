using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client.Administration;

/// <summary>The first readable offset of a partition, and the offset after its last record.</summary>
internal readonly record struct LogEnd(TopicPartition Partition, long Earliest, long Latest);

/// <summary>Finds where the partitions of many topics start and end, with few calls.</summary>
internal sealed class LogEnds(Admin admin, RetryingCaller caller)
{
    private const int TopicsMax = 1000;
    private const int SingleLookupsMax = 16;

    /// <summary>Keeps the order of the topics. Omits those that do not exist.</summary>
    public async Task<List<LogEnd>> ListAsync(IEnumerable<string> topics, CancellationToken ct)
    {
        List<LogEnd> ends = [];
        foreach (string[] names in topics.Chunk(TopicsMax))
        {
            Dictionary<string, LogEnd[]> found = await TryListAsync(names, ct).OffContext();
            foreach (string[] missing in names.Except(found.Keys).ToArray().Chunk(SingleLookupsMax))
            {
                LogEnd[][] singles = await Task.WhenAll(missing.Select(name => FindAsync(name, ct))).OffContext();
                for (int i = 0; i < missing.Length; i++)
                {
                    found[missing[i]] = singles[i];
                }
            }
            ends.AddRange(names.SelectMany(name => found[name]));
        }
        return ends;
    }

    private static LogEnd[] Read(ListLogEndsResponse.Types.Entry entry) =>
        [.. entry.LogStartOffsets.Zip(entry.HighWatermarks).Select((ends, number) => new LogEnd(new(entry.Topic, number), ends.First, ends.Second))];

    private async Task<Dictionary<string, LogEnd[]>> TryListAsync(string[] topics, CancellationToken ct)
    {
        try
        {
            ListLogEndsRequest request = new() { Topics = { topics } };
            ListLogEndsResponse response = await caller.CallOnceAsync(InspectionService.ListLogEnds, request, ct).OffContext();
            return response.Topics.ToDictionary(static entry => entry.Topic, Read);
        }
        catch (StreamHouseException e) when (e.IsRetriable || e.Code == StreamHouseErrorCode.Protocol)
        {
            // A server before 0.7 lacks the method. Also, the leaders may respond while the metadata does not.
            return [];
        }
    }

    // Asks the leaders, and waits for those that are moving.
    private async Task<LogEnd[]> FindAsync(string topic, CancellationToken ct)
    {
        try
        {
            Dictionary<int, long> starts = (await admin.ListOffsetsAsync(topic, OffsetSpec.Earliest, ct: ct).OffContext())
                .ToDictionary(static start => start.Partition, static start => start.Offset);
            IReadOnlyList<OffsetInfo> ends = await admin.ListOffsetsAsync(topic, OffsetSpec.Latest, ct: ct).OffContext();
            return
            [
                .. ends.OrderBy(static end => end.Partition)
                    .Select(end => new LogEnd(new(topic, end.Partition), starts.GetValueOrDefault(end.Partition), end.Offset)),
            ];
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            return [];
        }
    }
}
