using Microsoft.Extensions.Logging;
using StreamHouse.Broker.Async;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Groups;

/// <summary>
/// Compares the offsets of a coordinator's groups with the splits of their topics, and tells each <see cref="ChildGate"/>. Thread-safe.
/// </summary>
internal sealed class ChildReviews(
    ChildJudge judge, GroupOffsets offsets, ITopicCatalog topics, Func<GroupSettings> settings, BackgroundLoops loops, ILogger logger,
    CancellationToken stop)
{
    private readonly RunningTasks _running = new();

    /// <summary>Completes when no review runs in the background.</summary>
    public Task SettledAsync() => _running.WaitAsync();

    /// <summary>Begins a review in the background if one is due. Members learn its result with their next heartbeats.</summary>
    public void ReviewIfDue(ConsumerGroup group)
    {
        if (group.BeginReview(joining: null, judge.FirstCommitWait) is { } review)
        {
            _running.Add(RunAsync(group, review));
        }
    }

    /// <summary>Whether a commit may release or withdraw a child.</summary>
    public bool MayMatter(IReadOnlyList<OffsetCommit> commits, ConsumerGroup group)
    {
        foreach (OffsetCommit commit in commits)
        {
            if (topics.Find(commit.Partition.Topic) is { Splits: not null } topic && group.IsReviewOutdatedBy(topic, commit))
            {
                return true;
            }
        }
        return false;
    }

    /// <summary>Reviews a group before a member joins, so that its first assignment has the children.</summary>
    public Task ReviewAsync(ConsumerGroup group, IReadOnlyList<string> joining) =>
        group.BeginReview(joining, judge.FirstCommitWait) is { } review ? RunAsync(group, review) : Task.CompletedTask;

    /// <summary>Reviews a group before its leader's assignments are filtered. The leader may know of a split before this server does.</summary>
    /// <returns>False if the assignments have partitions that this server cannot judge yet.</returns>
    public async Task<bool> TryPrepareAsync(ConsumerGroup group, IReadOnlyList<MemberAssignment> assignments)
    {
        List<TopicPartition> unknown =
        [
            .. assignments.SelectMany(a => ConsumerProtocol.ReadAssignment(a.Assignment.Span) ?? []).SelectMany(
                named => topics.Find(named.Topic) is { } known
                ? named.Partitions.Where(p => p >= known.Partitions).Select(p => new TopicPartition(known.Id, p))
                : []),
        ];
        foreach (IGrouping<TopicId, TopicPartition> topic in unknown.GroupBy(p => p.Topic))
        {
            if (!await judge.TryLearnAsync(topic.MaxBy(p => p.Partition), CancellationToken.None))
            {
                return false;
            }
        }
        await ReviewAsync(group, []);
        return true;
    }

    /// <summary>Whether the operator has accepted that a group reads split topics out of order.</summary>
    public bool AllowsUnordered(string group) => settings().Of(group).GetValueOrDefault(GroupSettings.UnorderedSplitsName) == "true";

    /// <summary>Returns why a Kafka Streams application must not read these topics, or null. No child can be withheld from it.</summary>
    /// <exception cref="BrokerException">The offsets or a parent cannot be read now.</exception>
    public async Task<string?> FindStreamsObstacleAsync(string group, IEnumerable<string> subscribed)
    {
        await judge.ReadTopicsAsync();
        IReadOnlyList<GroupOffset>? committed = null;
        foreach (TopicDescription topic in subscribed.Select(topics.Find).OfType<TopicDescription>().Where(t => t.Splits is not null))
        {
            committed ??= await offsets.FetchAsync(group, partitions: null, isOfThisLog: null, CancellationToken.None);
            SortedDictionary<int, PartitionSplit> waiting =
                await judge.FindWaitingAsync(topic, ChildJudge.FindCommits(topic, committed), CancellationToken.None);
            if (waiting.Count > 0)
            {
                return $"Topic '{topic.Name}' was split, and the group has not finished partition {waiting.Values.First().Parent} up to its split. "
                    + "Kafka Streams would read keys out of order, and keep the state of a key in two tasks. Reset the group's offsets to the "
                    + $"end, or accept that with 'streamctl group allow-unordered', which sets {GroupSettings.UnorderedSplitsName}=true.";
            }
        }
        return null;
    }

    private async Task ReadEndsAsync(ChildReview review)
    {
        try
        {
            foreach (PartitionStatus child in await judge.Partitions.ReadAsync(review.Unmeasured, stop))
            {
                review.Ends[child.Partition] = Math.Max(child.LogStartOffset, child.LastStableOffset);
            }
        }
        catch (Exception e) when (e is BrokerException or IOException)
        {
            // The children then start at their beginnings.
        }
    }

    // A group that begins at the end of a parent may never commit there. It has passed the split offset all the same.
    private async Task<SortedDictionary<int, PartitionSplit>> FindWaitingWithoutCommitsAsync(
        string group, ChildReview review, TopicDescription topic, Dictionary<int, long> committed)
    {
        List<TopicPartition> uncommitted =
            [.. topic.Splits!.Children.Select(c => c.Parent).Distinct().Except(committed.Keys).Select(p => new TopicPartition(topic.Id, p))];
        bool allowsUnordered = AllowsUnordered(group);
        SortedDictionary<int, PartitionSplit> waiting = await JudgeAsync();
        if (!waiting.Values.Any(LacksCommit))
        {
            return waiting;
        }
        foreach ((TopicPartition parent, long? start) in uncommitted.Zip(await judge.FindStartsAsync(uncommitted, review.ClientIds, review.JoinedAt)))
        {
            if (start is { } offset)
            {
                review.Starts.TryAdd(parent, offset);
            }
        }
        waiting = await JudgeAsync();
        if (waiting.Values.Any(LacksCommit))
        {
            review.Overdue ??= (topic.Name, waiting.Values.First(LacksCommit));
        }
        return waiting;

        bool LacksCommit(PartitionSplit split) => split.IsOpen && !committed.ContainsKey(split.Parent);

        Task<SortedDictionary<int, PartitionSplit>> JudgeAsync()
        {
            Dictionary<int, long> positions = new(committed);
            uncommitted.ForEach(parent => positions[parent.Partition] = allowsUnordered ? long.MaxValue : review.Starts.GetValueOrDefault(parent));
            return judge.FindWaitingAsync(topic, positions, stop);
        }
    }

    private async Task RunAsync(ConsumerGroup group, ChildReview review)
    {
        HashSet<TopicPartition>? released = null;
        try
        {
            if (review.Unmeasured.Count > 0)
            {
                await ReadEndsAsync(review);
            }
            IReadOnlyList<GroupOffset> committed = await offsets.FetchAsync(group.Name, partitions: null, isOfThisLog: null, stop);
            review.Offsets = committed;
            HashSet<TopicPartition> found = [];
            foreach ((TopicDescription topic, bool waitsForFirstCommit) in review.Topics)
            {
                Dictionary<int, long> commits = ChildJudge.FindCommits(topic, committed);
                SortedDictionary<int, PartitionSplit> waiting = await (waitsForFirstCommit
                    ? judge.FindWaitingAsync(topic, commits, stop)
                    : FindWaitingWithoutCommitsAsync(group.Name, review, topic, commits));
                found.UnionWith(topic.Splits!.Children.Where(c => !waiting.ContainsKey(c.Child)).Select(c => new TopicPartition(topic.Id, c.Child)));
            }
            released = found;
            if (review is { Overdue: var (name, split), WasOverdue: false })
            {
                Log.FirstCommitOverdue(logger, GroupName.Shorten(group.Name), name, split.Child, split.SplitOffset, split.Parent);
            }
        }
        catch (Exception e) when (e is BrokerException or IOException or OperationCanceledException)
        {
            // The children stay as they are until the next review.
        }
        catch (Exception e)
        {
            loops.Report(BackgroundLoop.Splits, e);
        }
        group.EndReview(review, released);
    }
}
