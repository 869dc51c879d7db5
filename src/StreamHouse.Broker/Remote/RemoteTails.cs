using StreamHouse.Broker.Reading;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Broker.Remote;

/// <summary>Decides when a read of a quorum partition must ask the leader. It keeps no batches, so its memory is that of the fetches.</summary>
internal sealed class RemoteTails(QuorumLeaders leaders, BufferPool buffers) : IRemoteTails
{
    public async ValueTask<IFetchSource?[]?> ReadAsync(
        FetchRequest request, Func<TopicPartition, IReadablePartition?> find, int? bytesMax, bool isFirst, CancellationToken ct)
    {
        bool confirms = isFirst && request.Consistency == ReadConsistency.Linearizable;
        bool mayLag = !confirms && (!isFirst || request.IsPolled);
        IFetchSource?[]? sources = null;
        List<(int Place, FollowedPartition Partition)>? asked = null;
        for (int i = 0; i < request.Partitions.Count; i++)
        {
            FetchPartition wanted = request.Partitions[i];
            if (find(wanted.Partition) is not FollowedPartition { HasRemoteTail: true } partition)
            {
                continue;
            }
            sources ??= new IFetchSource?[request.Partitions.Count];
            if (mayLag && partition.FindRecent(wanted.Offset) is { } known && (bytesMax is null || Suffices(known, wanted.Offset, request.Isolation)))
            {
                sources[i] = new FetchedTail(partition, new TailAnswer(known) { AbortedKnownFrom = known.AbortedEndOffset }, buffers);
            }
            else if (mayLag && partition.IsLeaderSilent(leaders.EpochOf(wanted.Partition)))
            {
                // Otherwise one silent leader would delay every fetch of the other partitions.
                sources[i] = new FetchedTail(partition, answer: null, buffers) { MayPass = true };
            }
            else
            {
                (asked ??= []).Add((i, partition));
            }
        }
        if (asked is not null)
        {
            TailAnswer?[] answers = await leaders.ReadAsync(
                new TailRequest(asked.ConvertAll(a => request.Partitions[a.Place]), bytesMax, request.Isolation, confirms), ct);
            ct.ThrowIfCancellationRequested();
            foreach (((int place, FollowedPartition partition), TailAnswer? answer) in asked.Zip(answers))
            {
                bool isCurrent = answer is not null && partition.TryAdopt(answer.Status);
                if (!isCurrent)
                {
                    partition.NoteSilence(leaders.EpochOf(partition.Partition));
                }
                sources![place] = new FetchedTail(partition, isCurrent ? answer : null, buffers) { MayPass = mayLag };
            }
        }
        return sources;
    }

    /// <summary>See <see cref="IPartitions.FindOffsetAsync"/>.</summary>
    public Task<OffsetResult> FindOffsetAsync(
        FollowedPartition partition, OffsetQuery query, long timestampMs, ReadConsistency consistency, CancellationToken ct) =>
        FindAsync(partition, new OffsetQuestion(partition.Partition, query, timestampMs, consistency == ReadConsistency.Linearizable), ct);

    /// <summary>See <see cref="IPartitions.FindEpochEndAsync"/>. A former leader's answer would look like a truncated log.</summary>
    public async Task<EpochEnd> FindEpochEndAsync(FollowedPartition partition, long epoch, CancellationToken ct)
    {
        OffsetResult end = await FindAsync(partition, new OffsetQuestion(partition.Partition, Query: null, epoch, IsLinearizable: true), ct);
        return new EpochEnd(end.LeaderEpoch, end.Offset);
    }

    /// <summary>See <see cref="IPartitions.ListProducersAsFollowerAsync"/>.</summary>
    public Task<IReadOnlyList<ProducerEntry>> ListProducersAsync(TopicPartition partition, IPeerCalls peers, CancellationToken ct) =>
        leaders.AskLeaderAsync(partition, leader => peers.ListProducersAsync(leader, partition, ct), ct);

    // The marks suffice at the end, and for records in objects. But an abort marker in the tail can concern those, and the metadata lacks it.
    private static bool Suffices(PartitionStatus known, long offset, IsolationLevel isolation) => isolation == IsolationLevel.ReadCommitted
        ? offset >= known.LastStableOffset || (offset < known.TieredEndOffset && known.AbortedEndOffset <= known.TieredEndOffset)
        : offset >= known.HighWatermark || offset < known.TieredEndOffset;

    private async Task<OffsetResult> FindAsync(FollowedPartition partition, OffsetQuestion question, CancellationToken ct)
    {
        OffsetAnswer answer = await leaders.FindAsync(question, ct);
        partition.TryAdopt(answer.Status);
        return answer.Found;
    }
}
