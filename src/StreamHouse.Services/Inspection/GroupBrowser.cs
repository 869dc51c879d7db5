using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Inspection;

/// <summary>
/// Shows consumer groups, their members and their lag, a page at a time. It leaves out the topics that the caller may not see, also in sums. The
/// front ends demand the right on a named group.
/// </summary>
internal sealed class GroupBrowser(IBroker broker, Caller caller)
{
    /// <summary>The most groups, members, or partitions with a history in a page.</summary>
    public const int RowsMax = 100;

    /// <summary>The most partitions without a history in a page.</summary>
    public const int PlainRowsMax = 20_000;

    private const int MemberPartitionsMax = 100;
    private const int MeasuredGroupsMax = 10_000;

    /// <summary>Whether a server lists all groups. An agent of a fleet or a cluster lists only its own.</summary>
    public static bool ListsAll(IBroker broker) => broker.Server.ForwardsAll || broker.Cluster.View is null;

    /// <summary>Finds the first groups of a query.</summary>
    public async Task<IReadOnlyList<FoundGroup>> SearchAsync(GroupQuery query, int? limit, CancellationToken ct)
    {
        Page page = Page.Of(0, limit, RowsMax);
        IEnumerable<GroupListing> matches = (await broker.Groups.ListAsync(GroupFilter.WithoutServices, ct)).Where(g =>
            string.CompareOrdinal(g.Group, query.After) > 0 && g.Group.Contains(query.Search, StringComparison.OrdinalIgnoreCase)
            && caller.May(Right.DescribeGroup, g.Group));
        List<GroupListing> measured = [.. query is { IsByLag: false, Topic: null } ? page.Cut(matches) : matches.Take(MeasuredGroupsMax + 1)];
        if (measured.Count > MeasuredGroupsMax)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, $"More than {MeasuredGroupsMax} groups match. Search for a part of their ids.");
        }
        List<(GroupListing Group, int Members, long Lag, bool IsPartial)> found = [];
        foreach (GroupListing group in measured)
        {
            GroupDescription? active = group.State == GroupState.Empty ? null : await broker.Groups.DescribeAsync(group.Group, ct);
            List<GroupPosition> positions =
                (await ListPositionsAsync(group.Group, group.Type, active, ct)).FindAll(p => IsSelected(p.Partition.Topic));
            if (query.Topic is null || positions.Count > 0)
            {
                List<Measured> lags = await MeasureAsync(group.Group, positions, ct);
                found.Add((group, active?.Members.Count ?? 0, lags.Sum(m => m.Lag), lags.Exists(m => m.IsPartial)));
            }
        }
        return
        [
            .. page.Cut(found.OrderByDescending(g => query.IsByLag ? g.Lag : 0))
                .Select(g => new FoundGroup(g.Group, g.Members, g.Lag, g.IsPartial, broker.Server.ReadLagHistory(g.Group.Group, [], IsSelected))),
        ];

        bool IsSelected(TopicId topic) => IsVisible(topic) && (query.Topic is null || broker.Topics.Find(topic)?.Name == query.Topic);
    }

    /// <exception cref="BrokerException">The group does not exist.</exception>
    public async Task<GroupDescription> RequireAsync(string group, CancellationToken ct)
    {
        GroupDescription found = await broker.Groups.DescribeAsync(group, ct);
        return found.State != GroupState.Dead ? found : throw new BrokerException(BrokerErrorCode.GroupNotFound, $"Group '{group}' does not exist.");
    }

    /// <summary>Returns a page of the members, in the order they joined.</summary>
    public IReadOnlyList<Client.MemberSummary> ListMembers(GroupDescription found, Page page) =>
    [
        .. from member in page.Cut(found.Members)
           let owned = OwnedBy(member, found).Select(p => new Client.TopicPartition(p.Topic.Name, p.Number)).ToList()
           select new Client.MemberSummary(
               member.MemberId, member.InstanceId, member.ClientId, member.ClientHost, owned.Count,
               [.. owned.OrderBy(p => p.Topic, StringComparer.Ordinal).ThenBy(p => p.Partition).Take(MemberPartitionsMax)]),
    ];

    public async Task<LagReport> MeasureLagAsync(string group, LagQuery query, CancellationToken ct)
    {
        GroupDescription found = await RequireAsync(group, ct);
        Dictionary<TopicPartition, string> owners = [];
        foreach (GroupMember member in found.Members)
        {
            foreach ((TopicDescription topic, int number) in OwnedBy(member, found))
            {
                owners[new TopicPartition(topic.Id, number)] = member.MemberId;
            }
        }
        List<GroupPosition> all = await ListPositionsAsync(group, found.Type, found, ct);
        Dictionary<TopicId, string> names = all.Select(p => p.Partition.Topic).Distinct().Select(broker.Topics.Find).OfType<TopicDescription>()
            .ToDictionary(t => t.Id, t => t.Name);
        List<Measured> lags = await MeasureAsync(group, all.FindAll(p => IsSelected(p.Partition.Topic)), ct);
        List<Measured> page =
        [
            .. query.Page.Cut(lags.OrderByDescending(m => query.IsByLag ? m.Lag : 0)
                .ThenBy(m => names[m.Log.Partition.Topic], StringComparer.Ordinal).ThenBy(m => m.Log.Partition.Partition)),
        ];
        LagSamples? history = query.HasHistory ? broker.Server.ReadLagHistory(group, page.ConvertAll(m => m.Log.Partition), IsSelected) : null;
        return new LagReport(
            group, lags.Sum(m => m.Lag), lags.Count, [.. page.Select(Show)],
            [.. names.Values.Order(StringComparer.Ordinal).Take(Math.Max(Page.LimitMax, query.Page.Limit))],
            history is null ? null : new LagSeries(history.TimesMs, history.Total))
        {
            IsPartial = lags.Exists(m => m.IsPartial),
        };

        bool IsSelected(TopicId topic) => names.TryGetValue(topic, out string? name) && name == (query.Topic ?? name);

        PartitionLag Show(Measured row, int index) => new(
            names[row.Log.Partition.Topic], row.Log.Partition.Partition, row.Committed, row.Log.HighWatermark, row.Lag,
            owners.GetValueOrDefault(row.Log.Partition))
        {
            StartOffset = row.Log.LogStartOffset,
            OpenOffset = row.Log.FirstOpenOffset,
            IsPartial = row.IsPartial,
            History = history?.Partitions[index],
        };
    }

    /// <summary>Returns a group's committed offsets in the topics that the caller may see.</summary>
    public async Task<Dictionary<TopicPartition, long>> ReadCommittedAsync(string group, CancellationToken ct) =>
        (await broker.Groups.FetchOffsetsAsync(group, null, ct))
        .Where(o => o.Offset >= 0 && IsVisible(o.Partition.Topic)).ToDictionary(o => o.Partition, o => o.Offset);

    /// <param name="active">The group with its members. Null if it has none.</param>
    private async Task<List<GroupPosition>> ListPositionsAsync(string group, GroupType type, GroupDescription? active, CancellationToken ct)
    {
        IEnumerable<GroupPosition> all = type == GroupType.Share
            ? (await broker.Queues.ListAsync(group, topic: null, ct)).SelectMany(queue => queue.ListPositions())
            : GroupPosition.OfConsumers(
                group, (await broker.Groups.FetchOffsetsAsync(group, null, ct)).ToDictionary(o => o.Partition, o => o.Offset),
                active?.Members.SelectMany(member => ListTopics(member, active)) ?? [], broker.Topics);
        return [.. all.GroupBy(position => position.Partition.Topic).Where(topic => IsVisible(topic.Key)).SelectMany(topic => topic)];
    }

    // A pattern shows only in the assignment.
    private IEnumerable<string> ListTopics(GroupMember member, GroupDescription group) => group.ProtocolType != ConsumerProtocol.ProtocolType ? [] :
    [
        .. member.Progress?.Topics ?? [], .. ConsumerProtocol.ReadSubscription(member.Metadata.Span) ?? [],
        .. OwnedBy(member, group).Select(owned => owned.Topic.Name),
    ];

    private async Task<List<Measured>> MeasureAsync(string group, List<GroupPosition> positions, CancellationToken ct)
    {
        IReadOnlyList<PartitionStatus> logs = await broker.Partitions.ReadAsync(positions.ConvertAll(position => position.Partition), ct);
        Dictionary<TopicPartition, GroupPosition> at = positions.ToDictionary(position => position.Partition);
        Dictionary<TopicPartition, long> last = ReadLastLags(group, logs);
        return
        [
            .. logs.Select(log => new Measured(
                log, at[log.Partition].Committed, Math.Max(at[log.Partition].LagIn(log), last.GetValueOrDefault(log.Partition)),
                IsPartial: log.LacksTail || (!log.Online && broker.Cluster.View is null))),
        ];
    }

    // No leader has reported the end of these partitions. The samples remember it.
    private Dictionary<TopicPartition, long> ReadLastLags(string group, IReadOnlyList<PartitionStatus> logs) =>
        logs.Where(log => log.LacksTail).Select(log => log.Partition).ToList() is [_, ..] unknown
            ? unknown.Zip(broker.Server.ReadLagHistory(group, unknown, static _ => true).Partitions)
                .ToDictionary(p => p.First, p => p.Second is [.., long newest] ? newest : 0)
            : [];

    private bool IsVisible(TopicId topic) => broker.Topics.Find(topic) is { } found && caller.May(Right.DescribeTopic, found.Name);

    // A leader may assign anything, also partitions that do not exist.
    private IEnumerable<(TopicDescription Topic, int Number)> OwnedBy(GroupMember member, GroupDescription group)
    {
        bool isConsumer = group.ProtocolType == ConsumerProtocol.ProtocolType;
        foreach ((string name, List<int> numbers) in (isConsumer ? ConsumerProtocol.ReadAssignment(member.Assignment.Span) : null) ?? [])
        {
            if (broker.Topics.Find(name) is { } topic && caller.May(Right.DescribeTopic, name))
            {
                foreach (int number in numbers.Where(n => n >= 0 && n < topic.Partitions))
                {
                    yield return (topic, number);
                }
            }
        }
    }

    private readonly record struct Measured(PartitionStatus Log, long? Committed, long Lag, bool IsPartial);
}
