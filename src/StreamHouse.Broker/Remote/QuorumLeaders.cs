using StreamHouse.Broker.Async;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Threads;

namespace StreamHouse.Broker.Remote;

/// <summary>Finds the leaders of quorum partitions, and asks them. It retries for about as long as a change of the leader takes.</summary>
internal sealed class QuorumLeaders(ILeaderCalls peers, ClusterFollower cluster, TimeProvider clock)
{
    public const string NoLeaderMessage = "The leader of this partition is not known, or does not answer. Retry.";

    private const int RetriesMax = 6;
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(20);

    /// <summary>Counts the bytes of a topic that came from a leader in a zone.</summary>
    public Action<TopicId, string, int>? Received { get; init; }

    public static BrokerException NoLeader(TopicPartition partition) => new(BrokerErrorCode.NotLeader, NoLeaderMessage) { Partition = partition };

    /// <summary>The newest epoch of a partition in the view of the cluster.</summary>
    public long EpochOf(TopicPartition partition) => cluster.View.LeaderOf(partition).Epoch;

    /// <summary>Reads partitions of any leaders.</summary>
    /// <returns>The answers in the order of the request. Null where no leader has answered, also after a cancellation.</returns>
    public async Task<TailAnswer?[]> ReadAsync(TailRequest request, CancellationToken ct)
    {
        await CurrentWork.MayBeLongAsync();
        var answers = new TailAnswer?[request.Partitions.Count];
        HashSet<Guid> silent = [];
        for (int retries = 0; ; retries++)
        {
            await AskAllAsync(request, answers, silent, ct);
            if (Array.IndexOf(answers, null) < 0 || retries == RetriesMax || ct.IsCancellationRequested || !await FindLeadersAsync(retries))
            {
                return answers;
            }
        }
    }

    /// <summary>Asks once for the marks of partitions, and leaves out those without an answer.</summary>
    public async Task<IEnumerable<PartitionStatus>> ReadMarksAsync(IEnumerable<TopicPartition> partitions, CancellationToken ct)
    {
        TailRequest request = new([.. partitions.Select(static p => new FetchPartition(p, 0, 0))], BytesMax: null, default, IsLinearizable: false);
        var answers = new TailAnswer?[request.Partitions.Count];
        await AskAllAsync(request, answers, [], ct);
        return answers.OfType<TailAnswer>().Select(static a => a.Status);
    }

    /// <summary>See <see cref="ILeaderCalls.FindOffsetAsync"/>.</summary>
    public Task<OffsetAnswer> FindAsync(OffsetQuestion question, CancellationToken ct) =>
        AskLeaderAsync(question.Partition, leader => peers.FindOffsetAsync(leader, question, ct), ct);

    /// <summary>Asks a partition's leader, or its successor.</summary>
    public async Task<T> AskLeaderAsync<T>(TopicPartition partition, Func<ClusterNode, Task<T>> ask, CancellationToken ct)
    {
        Guid? silent = null;
        for (int retries = 0; ; retries++)
        {
            if (cluster.View.LeaderOf(partition).Node is { } leader && leader.Incarnation != silent)
            {
                try
                {
                    return await ask(leader);
                }
                catch (BrokerException e) when (e.Code == BrokerErrorCode.TimedOut || PeerAppend.EndsAttempt(e.Code))
                {
                    silent = e.Code == BrokerErrorCode.TimedOut ? leader.Incarnation : silent;
                }
            }
            ct.ThrowIfCancellationRequested();
            if (retries == RetriesMax || !await FindLeadersAsync(retries))
            {
                throw NoLeader(partition);
            }
        }
    }

    // Returns false if the metadata is slow or away. No leader can change then.
    private async Task<bool> FindLeadersAsync(int retries)
    {
        if (retries > 0)
        {
            await Task.Delay(PauseMin * (1 << (retries - 1)), clock);
        }
        using CancellationTokenSource limit = new(TimeSpan.FromSeconds(1), clock);
        Task<bool> read = cluster.TryReadAsync();
        return await read.EndsAsync(limit.Token) && await read;
    }

    // The leaders share the limit, because their responses are in memory together.
    private async Task AskAllAsync(TailRequest request, TailAnswer?[] answers, HashSet<Guid> silent, CancellationToken ct)
    {
        ClusterView view = cluster.View;
        List<IGrouping<Guid?, int>> shares =
        [
            .. Enumerable.Range(0, answers.Length).Where(i => answers[i] is null)
                .GroupBy(i => view.LeaderOf(request.Partitions[i].Partition).Node?.Incarnation).Where(s => s.Key is { } id && !silent.Contains(id)),
        ];
        int? left = request.BytesMax - answers.Sum(static a => a?.Batches.Length ?? 0);
        List<Task<bool>> calls = shares.ConvertAll(
            s => AskAsync(view.Find(s.Key!.Value)!, request with { BytesMax = left / shares.Count }, [.. s], answers, ct));
        for (int i = 0; i < calls.Count; i++)
        {
            if (!await calls[i])
            {
                silent.Add(shares[i].Key!.Value);
            }
        }
    }

    private async Task<bool> AskAsync(ClusterNode leader, TailRequest all, int[] places, TailAnswer?[] answers, CancellationToken ct)
    {
        try
        {
            TailRequest request = all with { Partitions = Array.ConvertAll(places, i => all.Partitions[i]) };
            foreach ((int place, TailAnswer answer) in places.Zip(await peers.ReadTailsAsync(leader, request, ct)))
            {
                PartitionStatus status = answer.Status;
                answers[place] = status.Online && status.LeaderEpoch >= EpochOf(status.Partition) ? answer : null;
                if (!answer.Batches.IsEmpty)
                {
                    Received?.Invoke(status.Partition.Topic, leader.Session.Zone, answer.Batches.Length);
                }
            }
            return true;
        }
        catch (BrokerException)
        {
            return false;
        }
    }
}
