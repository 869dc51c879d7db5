using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;

namespace StreamHouse.Simulation.Mixed;

/// <summary>
/// The only member of a consumer group. It knows nothing of splits or mirrors. Without an offset it starts at the end, so a lost offset makes it skip
/// records. It reads committed records, and must get those of each key in order.
/// </summary>
internal sealed class GroupReader(SimKernel kernel, Ledger ledger, string group, bool isClassic, Action<Site, string> onSkip)
    : Application(kernel)
{
    private readonly HashSet<Written> _delivered = [];
    private readonly Dictionary<int, (long Next, long? Committed)> _positions = [];
    private readonly Membership _member = new(group, isClassic);

    public string Group => group;

    /// <summary>The first record that the group must get. Null until a new group has committed where it starts.</summary>
    public int? First { get; set; }

    /// <summary>Whether it reads few records at a time, and so falls behind.</summary>
    public bool IsSlow { get; set; }

    public bool HasRead => _delivered.Count > 0;

    public IEnumerable<Written> Unread =>
        ledger.Records.Where(r => r.Number >= First && r.IsOwed && !_delivered.Contains(r) && !ledger.IsReplaced(r, _delivered));

    protected override async Task<TimeSpan> StepAsync(Site site)
    {
        try
        {
            // It keeps its positions if a topic of the same name replaces the one that it reads, as classic members do.
            await _member.StayAsync(site);
            _positions.Keys.Except(_member.Owned.Select(p => p.Partition)).ToList().ForEach(partition => _positions.Remove(partition));
            foreach (TopicPartition partition in _member.Owned.OrderByDescending(p => p.Partition))
            {
                await ReadAsync(site, partition);
            }
            await CommitAsync(site);
            First ??= _member.Owned.Count > 0 ? ledger.Records.Count : null;
            return TimeSpan.FromMilliseconds(Random.Between(200, IsSlow ? 2500 : 900));
        }
        catch (Exception e) when (Site.IsPassing(e) || Membership.IsExpelled(e) || e is BrokerException { Code: BrokerErrorCode.RebalanceInProgress })
        {
            Kernel.Trace.Add(group, $"{e.Message}");
            if (Membership.IsExpelled(e))
            {
                _member.Forget();
                _positions.Clear();
            }
            return TimeSpan.FromMilliseconds(100);
        }
    }

    protected override async Task CloseAsync(Site site)
    {
        await _member.LeaveAsync(site);
        _positions.Clear();
    }

    private async Task ReadAsync(Site site, TopicPartition partition)
    {
        int number = partition.Partition;
        (long from, long? committed) = _positions[number] =
            _positions.TryGetValue(number, out var known) ? known : await FindStartAsync(site, partition);
        Fetched fetched = await site.TryAsync(
            async broker =>
            {
                Fetched read = await Requests.FetchAsync(broker, partition, from, 1 << 20, TimeSpan.Zero, isolation: IsolationLevel.ReadCommitted);
                Site.Demand(read.Error == BrokerErrorCode.OffsetOutOfRange ? BrokerErrorCode.None : read.Error, read.Message);
                return read;
            },
            $"{number}");
        (List<Found> records, long next) = ledger.Read(fetched, number, from);
        if (fetched.Error == BrokerErrorCode.OffsetOutOfRange)
        {
            next = from < fetched.LogStart ? fetched.LogStart : fetched.LastStable;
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
                broker => broker.Partitions.FindOffsetAsync(partition, OffsetQuery.LatestStable, 0, ReadConsistency.Strong, default),
                $"{partition.Partition}")).Offset,
            null);
    }

    private void Deliver(Site site, Written record)
    {
        _delivered.Add(record);
        Written? skipped = ledger.FindSkipped(record, Unread);
        if (skipped is not null)
        {
            onSkip(site, $"The group {group} gets {record} in {site.Name}, but has not got {skipped}.");
        }
    }

    private async Task CommitAsync(Site site)
    {
        MemberIdentity? me = _member.Me;
        OffsetCommit[] commits =
        [
            .. _member.Owned.Where(p => _positions[p.Partition] is var (next, committed) && next != committed)
                .Select(p => new OffsetCommit(p, _positions[p.Partition].Next)),
        ];
        if (commits.Length > 0)
        {
            await site.TryAsync(broker => Stage.CommitAsync(broker, group, me, commits), group);
            Array.ForEach(commits, commit => _positions[commit.Partition.Partition] = (commit.Offset, commit.Offset));
        }
    }
}
