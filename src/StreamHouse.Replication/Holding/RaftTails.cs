using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Uploads;
using StreamHouse.Raft;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Replication.Holding;

/// <summary>Finds batches in the Raft logs of this node's replicas. Thread-safe.</summary>
/// <remarks>An epoch has one writer, which gives out each offset once. So a follower need not wait until it hears of a batch's commit.</remarks>
internal sealed class RaftTails(RaftReplicaHost host) : IReplicaTails
{
    public static List<TailEntry> Take(ReadOnlySpan<Entry> log, TailRange range)
    {
        List<TailEntry> batches = [];
        (long offset, long left) = (range.Offset, range.Bytes);
        for (int i = 0; i < log.Length && left > 0; i++)
        {
            if (log[i].Kind == EntryKind.Command && TailEntry.Decode(log[i].Data) is { Kind: TailEntryKind.Batch } entry
                && entry.Epoch == range.Epoch && entry.Offset == offset && entry.Batch.Length <= left)
            {
                entry.Retain();
                batches.Add(entry);
                (offset, left) = (entry.EndOffset, left - entry.Batch.Length);
            }
        }
        return batches;
    }

    public async Task<List<TailEntry>> TakeAsync(TailRange range)
    {
        List<TailEntry> batches = [];
        await host.InspectAsync(range.Group, node => batches = Take(node.Entries.Span, range));
        return batches;
    }

    public async Task<string[]> ListPartnersAsync(long group)
    {
        ReplicaId[] members = [];
        await host.InspectAsync(group, node => members = node.Membership.Members.ToArray());
        return [.. members.Select(member => host.FindName((int)member.Node)).OfType<string>()];
    }
}
