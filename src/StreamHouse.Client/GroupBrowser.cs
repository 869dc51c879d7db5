using StreamHouse.Client.Administration;
using StreamHouse.Client.Async;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Client;

/// <summary>Shows consumer groups and their lag a page at a time, and resets their offsets. Calls retry like those of <see cref="Admin"/>.</summary>
public sealed class GroupBrowser
{
    private const long NoOffset = -1;

    private readonly RetryingCaller _caller;

    internal GroupBrowser(RetryingCaller caller) => _caller = caller;

    /// <summary>Finds the groups whose names contain a text, in upper or lower case. Ordered by name.</summary>
    /// <param name="search">The text. The empty one finds all groups.</param>
    /// <param name="after">The last name of the page before. Null starts at the first group.</param>
    /// <param name="limit">The most groups: 1 to 100.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<IReadOnlyList<GroupWithLag>> SearchAsync(
        string search = "", string? after = null, int limit = 100, CancellationToken ct = default)
    {
        SearchGroupsRequest request = new() { Search = search, Limit = limit };
        if (after is not null)
        {
            request.After = after;
        }

        return [.. (await FindAsync(request, ct).OffContext()).Take(limit)];
    }

    /// <summary>Finds the groups with the largest lag, the largest first. A server refuses to measure more than 10,000.</summary>
    /// <param name="search">Text that their names contain.</param>
    /// <param name="topic">Selects the groups that read this topic, and counts only their lag in it.</param>
    /// <param name="limit">The most groups: 1 to 100.</param>
    public async Task<IReadOnlyList<GroupWithLag>> RankByLagAsync(
        string search = "", string? topic = null, int limit = 100, CancellationToken ct = default)
    {
        SearchGroupsRequest request = new() { Search = search, Limit = limit, ByLag = true };
        if (topic is not null)
        {
            request.Topic = topic;
        }
        return [.. (await FindAsync(request, ct).OffContext()).OrderByDescending(g => g.Lag).Take(limit)];
    }

    /// <summary>Returns a group's state and up to 100 of its members.</summary>
    public async Task<MemberPage> ListMembersAsync(string group, int skip = 0, int limit = 100, CancellationToken ct = default)
    {
        ListMembersRequest request = new() { Group = group, Page = new() { Skip = skip, Limit = limit } };
        ListMembersResponse page = await _caller.CallAsync(InspectionService.ListMembers, request, isRepeatable: true, ct).OffContext();
        return new MemberPage(
            GroupConversions.ToState(page.State), page.Protocol, page.Generation, page.Total,
            [
                .. page.Members.Select(m => new MemberSummary(
                    m.MemberId, m.HasInstanceId ? m.InstanceId : null, m.ClientId, m.ClientHost, m.PartitionCount, ToPartitions(m.Partitions))),
            ])
        {
            Waiting = [.. page.Waiting.Select(GroupConversions.ToInfo)],
        };
    }

    /// <summary>Returns a group's lag, and its history as the server has sampled it.</summary>
    /// <param name="group">The group.</param>
    /// <param name="topic">Selects one topic. Null selects all.</param>
    /// <param name="byLag">Puts the largest lag first. Otherwise the partitions are ordered by topic and number.</param>
    /// <param name="skip">The partitions before the page.</param>
    /// <param name="limit">The most partitions in the page: 1 to 100.</param>
    /// <param name="ct">Cancels the call.</param>
    public Task<LagPage> GetLagAsync(
        string group, string? topic = null, bool byLag = false, int skip = 0, int limit = 100, CancellationToken ct = default) =>
        ReadLagAsync(new GetGroupLagRequest { Group = group, ByLag = byLag, Page = new() { Skip = skip, Limit = limit } }, topic, ct);

    /// <summary>Calculates where a reset would move a group's offsets. Changes nothing.</summary>
    /// <param name="group">The group. It need not exist.</param>
    /// <param name="position">Where to move.</param>
    /// <param name="topics">At most 20,000 partitions. Null or empty selects the topics in which the group has committed offsets.</param>
    /// <param name="ct">Cancels the call.</param>
    public async Task<GroupReset> PreviewResetAsync(
        string group, ResetPosition position, IEnumerable<ResetSelection>? topics = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(position);
        PreviewResetRequest request = new()
        {
            Group = group, Target = position.Kind, Value = position.Value,
            Topics = { (topics ?? []).Select(t => new TopicPartitions { Topic = t.Topic, Partitions = { t.Partitions ?? [] } }) },
        };
        PreviewResetResponse plan = await _caller.CallAsync(InspectionService.PreviewReset, request, isRepeatable: true, ct).OffContext();
        return new GroupReset(
            group,
            [
                .. plan.Moves.Select(m => new OffsetChange(
                    new(m.Topic, m.Partition), m.FromOffset == NoOffset ? null : m.FromOffset, m.ToOffset, m.ReadAgain, m.Skipped, m.Lag,
                    m.Note.Length > 0 ? m.Note : null)),
            ],
            ToPartitions(plan.Unchanged));
    }

    /// <summary>Makes exactly the moves of a preview, all of them or none.</summary>
    /// <exception cref="StreamHouseException">
    /// <see cref="StreamHouseErrorCode.OffsetsChanged"/> if the group has committed since the preview, and
    /// <see cref="StreamHouseErrorCode.GroupNotEmpty"/> while it has members.
    /// </exception>
    public Task ApplyResetAsync(GroupReset reset, CancellationToken ct = default) => SendAsync(reset, undo: false, ct);

    /// <summary>Returns to the offsets from before a reset, in all partitions or none.</summary>
    /// <exception cref="StreamHouseException">
    /// <see cref="StreamHouseErrorCode.OffsetsChanged"/> if the group has moved on since the reset, and
    /// <see cref="StreamHouseErrorCode.GroupNotEmpty"/> while it has members.
    /// </exception>
    public Task UndoResetAsync(GroupReset reset, CancellationToken ct = default) => SendAsync(reset, undo: true, ct);

    /// <summary>Returns a group's lag in all partitions, without the history.</summary>
    internal async Task<List<LagInPartition>> ListLagAsync(string group, string? topic, CancellationToken ct)
    {
        List<LagInPartition> rows = [];
        LagPage page;
        do
        {
            GetGroupLagRequest request = new() { Group = group, WithoutHistory = true, Page = new() { Skip = rows.Count } };
            page = await ReadLagAsync(request, topic, ct).OffContext();
            rows.AddRange(page.Partitions);
        }
        while (page.Partitions.Count > 0 && rows.Count < page.PartitionCount);
        return [.. rows.DistinctBy(row => row.Partition)];
    }

    private static List<TopicPartition> ToPartitions(IEnumerable<PartitionName> named) =>
        [.. named.Select(p => new TopicPartition(p.Topic, p.Partition))];

    private static List<LagSample> ToSamples(LagSeries series, IEnumerable<long> lags) =>
        [.. series.TimesMs.Zip(lags, (ms, lag) => new LagSample(DateTimeOffset.FromUnixTimeMilliseconds(ms), lag)).Where(s => s.Lag >= 0)];

    private async Task<LagPage> ReadLagAsync(GetGroupLagRequest request, string? topic, CancellationToken ct)
    {
        if (topic is not null)
        {
            request.Topic = topic;
        }
        GetGroupLagResponse page = await _caller.CallAsync(InspectionService.GetGroupLag, request, isRepeatable: true, ct).OffContext();
        LagSeries history = page.History ?? new();
        return new LagPage(page.Total, page.PartitionCount, [.. page.Partitions.Select(ToRow)], [.. page.Topics], ToSamples(history, history.Lags))
        {
            IsPartial = page.IsPartial,
        };

        LagInPartition ToRow(GetGroupLagResponse.Types.Row row) => new(
            new(row.Topic, row.Partition), row.HasCommittedOffset ? row.CommittedOffset : null, row.EndOffset, row.HasLag ? row.Lag : null,
            row.HasMemberId ? row.MemberId : null, ToSamples(history, row.History))
        {
            IsPartial = row.IsPartial,
            StartOffset = row.StartOffset,
            OpenOffset = row.HasOpenOffset ? row.OpenOffset : null,
        };
    }

    private Task<ApplyResetResponse> SendAsync(GroupReset reset, bool undo, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(reset);
        ApplyResetRequest request = new() { Group = reset.Group, Undo = undo };
        request.Moves.Add(reset.Moves.Select(m => new ResetMove
        {
            Topic = m.Partition.Topic, Partition = m.Partition.Partition, FromOffset = m.From ?? NoOffset, ToOffset = m.To,
        }));
        return _caller.CallAsync(InspectionService.ApplyReset, request, isRepeatable: true, ct);
    }

    // In a fleet, each coordinator adds a page.
    private async Task<IEnumerable<GroupWithLag>> FindAsync(SearchGroupsRequest request, CancellationToken ct) =>
        (await _caller.CallAsync(InspectionService.SearchGroups, request, isRepeatable: true, ct).OffContext()).Groups
            .Select(g => new GroupWithLag(g.Group, GroupConversions.ToState(g.State), g.Members, g.Lag, ToSamples(g.History, g.History.Lags))
            {
                IsPartial = g.IsPartial,
            });
}
