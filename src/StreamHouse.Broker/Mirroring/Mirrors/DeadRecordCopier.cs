using System.Globalization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Broker.Queues.State;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Mirroring.Mirrors;

/// <summary>Lets the dead records of queues follow with their start offsets. Otherwise they would count as finished after a promotion.</summary>
internal static class DeadRecordCopier
{
    // One transaction stores the offsets of a link.
    private const int RangesMax = 4 * DeadList.RangesMax;

    /// <summary>Reads <see cref="LinkFacts.DeadRecords"/>. Returns null if it is not sound.</summary>
    public static Dictionary<(string Topic, int Partition), DeadList>? Parse(string fact)
    {
        Dictionary<(string, int), DeadList> lists = [];
        foreach (string line in fact.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split(' ', 3) is not [string topic, string number, string rest]
                || !int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out int partition) || DeadList.Parse(rest) is not { } list)
            {
                return null;
            }
            lists[(topic, partition)] = list;
        }
        return lists;
    }

    /// <summary>Adds the dead records to the start offsets of their queues.</summary>
    public static List<CopiedOffset> Attach(
        LinkServices services, List<CopiedOffset> offsets, List<SourceQueueSettings> groups, List<StoredMirror> mirrors)
    {
        if (!groups.Exists(group => group.Dead.Count > 0) || !services.KnowsCopiedDead())
        {
            return offsets;
        }
        var byGroup = groups.ToDictionary(group => group.StoredId, group => group.Dead);
        Dictionary<TopicId, string> sources = mirrors.ToDictionary(mirror => mirror.Topic, mirror => mirror.Source);
        int room = RangesMax;
        return offsets.ConvertAll(offset =>
        {
            if (!offset.IsOfQueue || !sources.TryGetValue(offset.Partition.Topic, out string? source)
                || !byGroup[offset.Group].TryGetValue((source, offset.Partition.Partition), out DeadList? list))
            {
                return offset;
            }

            // The list was read after the offset. A redrive in between has lowered its start.
            list = list.Below(offset.Offset).Newest(room);
            room -= list.Ranges.Count;
            return offset with { Offset = list.Start, Dead = list.ToCopy(services.Loops.Latch) };
        });
    }
}
