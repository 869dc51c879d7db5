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

    private const int MemberPartitionsMax = 100;
    private const int MeasuredGroupsMax = 10_000;

    /// <summary>Finds the first groups of a query. A fleet's agent finds only its own.</summary>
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
        List<(GroupListing Group, int Members, long Lag)> found = [];
        foreach (GroupListing group in measured)
        {
            GroupDescription? active = group.State == GroupState.Empty ? null : await broker.Groups.DescribeAsync(group.Group, ct);
            Dictionary<TopicPartition, long> committed = await ReadCommittedAsync(group.Group, ct);
            List<TopicPartition> read = [.. committed.Keys.Where(p => IsSelected(p.Topic))];
            if (query.Topic is null || read.Count > 0 || active?.Members.Any(m => OwnedBy(m, active).Any(p => p.Topic.Name == query.Topic)) == true)
            {
                IReadOnlyList<PartitionStatus> logs = await broker.Partitions.ReadAsync(read, ct);
                Dictionary<TopicPartition, long> last = ReadLastLags(group.Group, logs);
                long lag = logs.Sum(log => Math.Max(log.CountFrom(committed[log.Partition]), last.GetValueOrDefault(log.Partition)));
                found.Add((group, active?.Members.Count ?? 0, lag));
            }
        }
        return
        [
            .. page.Cut(found.OrderByDescending(g => query.IsByLag ? g.Lag : 0))
                .Select(g => new FoundGroup(g.Group, g.Members, g.Lag, broker.Server.ReadLagHistory(g.Group.Group, [], IsSelected))),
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
        Dictionary<TopicPartition, long> committed = await ReadCommittedAsync(group, ct, withNone: true);
        List<TopicPartition> all = [.. committed.Keys.Union(owners.Keys)];
        Dictionary<TopicId, string> names = all.Select(p => p.Topic).Distinct().Select(broker.Topics.Find).OfType<TopicDescription>()
            .ToDictionary(t => t.Id, t => t.Name);
        IReadOnlyList<PartitionStatus> logs = await broker.Partitions.ReadAsync(all.FindAll(p => IsSelected(p.Topic)), ct);
        Dictionary<TopicPartition, long> last = ReadLastLags(group, logs);
        List<PartitionStatus> page =
        [
            .. query.Page.Cut(logs.OrderByDescending(log => query.IsByLag ? LagIn(log) : 0)
                .ThenBy(log => names[log.Partition.Topic], StringComparer.Ordinal).ThenBy(log => log.Partition.Partition)),
        ];
        LagSamples? history = query.HasHistory ? broker.Server.ReadLagHistory(group, page.ConvertAll(log => log.Partition), IsSelected) : null;
        return new LagReport(
            group, logs.Sum(log => LagIn(log) ?? 0), logs.Count,
            [
                .. page.Select((log, i) => new PartitionLag(
                    names[log.Partition.Topic], log.Partition.Partition, CommittedIn(log), log.HighWatermark, LagIn(log),
                    owners.GetValueOrDefault(log.Partition)) { History = history?.Partitions[i] }),
            ],
            [.. names.Values.Order(StringComparer.Ordinal).Take(Math.Max(Page.LimitMax, query.Page.Limit))],
            history is null ? null : new LagSeries(history.TimesMs, history.Total));

        bool IsSelected(TopicId topic) => names.TryGetValue(topic, out string? name) && name == (query.Topic ?? name);
        long? CommittedIn(PartitionStatus log) => committed.GetValueOrDefault(log.Partition, -1) is >= 0 and var offset ? offset : null;
        long? LagIn(PartitionStatus log) =>
            CommittedIn(log) is { } offset ? Math.Max(log.CountFrom(offset), last.GetValueOrDefault(log.Partition)) : null;
    }

    /// <summary>Returns a group's committed offsets in the topics that the caller may see.</summary>
    /// <param name="group">The group id.</param>
    /// <param name="ct">Cancels the call.</param>
    /// <param name="withNone">Whether to include negative offsets, which stand for none.</param>
    public async Task<Dictionary<TopicPartition, long>> ReadCommittedAsync(string group, CancellationToken ct, bool withNone = false) =>
        (await broker.Groups.FetchOffsetsAsync(group, null, ct))
        .Where(o => (withNone || o.Offset >= 0) && IsVisible(o.Partition.Topic)).ToDictionary(o => o.Partition, o => o.Offset);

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
}
