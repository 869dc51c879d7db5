using StreamHouse.Broker;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>
/// The only member of a consumer group. It knows nothing of splits or mirrors. Without an offset it starts at the end, so a lost offset makes it skip
/// records. It must get each key's records in order.
/// </summary>
internal sealed class GroupReader(SimKernel kernel, Ledger ledger, string group) : Application(kernel)
{
    private readonly HashSet<int> _delivered = [];
    private readonly Dictionary<int, (long Next, long? Committed)> _positions = [];
    private IReadOnlyList<TopicPartition> _owned = [];
    private MemberIdentity? _me;

    public string Group => group;

    /// <summary>The first record that the group must get. Null until a new group has committed where it starts.</summary>
    public int? First { get; set; }

    /// <summary>Whether it reads few records at a time, and so falls behind.</summary>
    public bool IsSlow { get; set; }

    public IEnumerable<Written> Unread => ledger.Records.Where(r => r.Number >= First && r.IsOwed && !_delivered.Contains(r.Number));

    protected override async Task<TimeSpan> StepAsync(Site site)
    {
        try
        {
            await StayAsync(site);
            foreach (TopicPartition partition in _owned.OrderByDescending(p => p.Partition))
            {
                await ReadAsync(site, partition);
            }
            await CommitAsync(site);
            First ??= _owned.Count > 0 ? ledger.Records.Count : null;
            return TimeSpan.FromMilliseconds(Random.Between(200, IsSlow ? 2500 : 900));
        }
        catch (Exception e) when (Site.IsPassing(e) || IsExpelled(e))
        {
            Kernel.Trace.Add(group, $"{e.Message}");
            if (IsExpelled(e))
            {
                Forget();
            }
            return TimeSpan.FromMilliseconds(100);
        }
    }

    protected override async Task CloseAsync(Site site)
    {
        MemberHeartbeat leave = new() { Group = group, MemberId = group, Epoch = MemberHeartbeat.LeaveEpoch };
        try
        {
            await site.AskAsync(broker => HeartbeatAsync(broker, leave), group);
        }
        catch (BrokerException e) when (IsExpelled(e))
        {
            // It was no member.
        }
        Forget();
    }

    private static bool IsExpelled(Exception e) =>
        e is BrokerException { Code: BrokerErrorCode.UnknownMember or BrokerErrorCode.IllegalGeneration or BrokerErrorCode.GroupNotFound };

    private static async Task<MemberHeartbeatResult> HeartbeatAsync(LocalBroker broker, MemberHeartbeat request)
    {
        MemberHeartbeatResult answer = await broker.Groups.MemberHeartbeatAsync(request, default);
        Site.Demand(answer.Error, answer.Message);
        return answer;
    }

    private void Forget()
    {
        (_me, _owned) = (null, []);
        _positions.Clear();
    }

    // It keeps its positions if a topic of the same name replaces the one that it reads, as classic members do.
    private async Task StayAsync(Site site)
    {
        MemberHeartbeat request = new()
        {
            Group = group, MemberId = group, Epoch = _me?.Generation ?? MemberHeartbeat.JoinEpoch, ClientId = group, Topics = [Stage.Topic],
            RebalanceTimeout = TimeSpan.FromSeconds(20), Owned = _owned,
        };
        MemberHeartbeatResult answer = await site.TryAsync(broker => HeartbeatAsync(broker, request), group);
        (_me, _owned) = (new(group, answer.Epoch), answer.Assignment ?? _owned);
        _positions.Keys.Except(_owned.Select(p => p.Partition)).ToList().ForEach(partition => _positions.Remove(partition));
    }

    private async Task ReadAsync(Site site, TopicPartition partition)
    {
        int number = partition.Partition;
        (long from, long? committed) = _positions[number] =
            _positions.TryGetValue(number, out var known) ? known : await FindStartAsync(site, partition);
        Fetched fetched = await site.TryAsync(
            async broker =>
            {
                Fetched read = await Requests.FetchAsync(broker, partition, from, 1 << 20, TimeSpan.Zero);
                Site.Demand(read.Error == BrokerErrorCode.OffsetOutOfRange ? BrokerErrorCode.None : read.Error, read.Message);
                return read;
            },
            $"{number}");
        (List<Found> records, long next) = ledger.Read(fetched, number, from);
        if (fetched.Error == BrokerErrorCode.OffsetOutOfRange)
        {
            next = from < fetched.LogStart ? fetched.LogStart : fetched.HighWatermark;
            Kernel.Trace.Add(group, $"resets partition {number} from {from} to {next}");
        }
        else if (IsSlow && records.Count > 2)
        {
            (records, next) = (records[..2], records[2].Offset);
        }
        records.ForEach(found => Deliver(site, found.Record));
        _positions[number] = (next, committed);
    }

    private async Task<(long Next, long? Committed)> FindStartAsync(Site site, TopicPartition partition)
    {
        IReadOnlyList<GroupOffset> stored = await site.TryAsync(broker => broker.Groups.FetchOffsetsAsync(group, [partition], default), group);
        Kernel.Trace.Add(group, $"finds [{string.Join(' ', stored.Select(o => $"{o.Offset} {o.Metadata}"))}] for {partition.Partition}");
        return stored is [{ Offset: >= 0 } commit] ? (commit.Offset, commit.Offset) : (
            JoinedEnd.In(stored.Count > 0 ? stored[0] : null) ?? (await site.TryAsync(
                broker => broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, ReadConsistency.Strong, default),
                $"{partition.Partition}")).Offset,
            null);
    }

    private void Deliver(Site site, Written record)
    {
        Written? skipped = record.IsOwed ? Unread.FirstOrDefault(r => r.Key == record.Key && r.Number < record.Number) : null;
        Require(skipped is null, $"The group {group} gets {record} in {site.Name}, but has not got {skipped}.");
        _delivered.Add(record.Number);
    }

    private async Task CommitAsync(Site site)
    {
        MemberIdentity? me = _me;
        OffsetCommit[] commits =
        [
            .. _owned.Where(p => _positions[p.Partition] is var (next, committed) && next != committed)
                .Select(p => new OffsetCommit(p, _positions[p.Partition].Next)),
        ];
        if (commits.Length > 0)
        {
            await site.TryAsync(broker => Stage.CommitAsync(broker, group, me, commits), group);
            Array.ForEach(commits, commit => _positions[commit.Partition.Partition] = (commit.Offset, commit.Offset));
        }
    }
}
