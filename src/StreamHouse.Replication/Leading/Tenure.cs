using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Recordings;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>What a leader needs of its node.</summary>
internal sealed record TenureParts(RaftGroup Group, ReplicatedTables Tables, RosterBook Book, Greeter Greeter, CopyCalls Copies);

/// <summary>One leadership of this node. It answers the calls to the leader, and runs the leader's loops until its tasks stop. Thread-safe.</summary>
internal sealed class Tenure
{
    private readonly TenureParts _parts;
    private readonly MetadataDesk _metadata;
    private readonly RollCall _rollCall;
    private readonly NodeDesk _nodes;
    private readonly Newsroom _news;
    private readonly CopyRepair _repair;
    private readonly Steward _steward;

    private Tenure(long term, RaftSqlExecutor sql, TenureParts parts, NodeTasks tasks)
    {
        (Term, Sql, Tasks, _parts) = (term, sql, tasks, parts);
        _metadata = new(sql, term, tasks.Clock);
        _rollCall = new(parts.Book, tasks.Clock);
        _nodes = new(sql, parts.Greeter, _rollCall, tasks);
        _news = new(term, tasks);
        sql.PolledChanged = _news.NoteChange;
        _repair = new(parts.Tables.File, sql, parts.Copies, parts.Book, _rollCall.List, tasks);
        _steward = new(parts.Group, parts.Tables.File, sql, parts.Book, _rollCall, _repair, _news, tasks);
        _steward.Start();
        _repair.Start();
    }

    public long Term { get; }

    public ISqlExecutor Sql { get; }

    public NodeTasks Tasks { get; }

    /// <summary>Waits for the entries of earlier leaders, and commits this leader's first recording. Only then may it take calls.</summary>
    public static async Task<Tenure> BeginAsync(long term, TenureParts parts, NodeTasks tasks)
    {
        await parts.Group.ReadBarrierAsync(CancellationToken.None);
        RaftSqlExecutor sql = new(parts.Tables, parts.Group, tasks);
        Landmark begun = await sql.WriteAsync(
            session =>
            {
                NewLeaderSql.Run(session, parts.Book.Options);
                return Landmark.Read(session, parts.Book.Cluster.Generation);
            },
            CancellationToken.None);
        parts.Book.Change(record => record with { Past = record.Past.Add(begun) });
        parts.Book.Adopt(await parts.Tables.File.ReadAsync(RosterSql.Read, CancellationToken.None));
        return new(term, sql, parts, tasks);
    }

    public static bool Answers(string call) => call
        is CallNames.Read or CallNames.Write or CallNames.Report or CallNames.Enter or CallNames.List or CallNames.Leave or CallNames.Keep;

    public async Task<RentedBytes> AnswerAsync(string call, Envelope request, CancellationToken ct) => call switch
    {
        CallNames.Read => await _metadata.ReadAsync(request, ct),
        CallNames.Write => await _metadata.WriteAsync(request),
        CallNames.Report => Replies.Of(await HearAsync(request.Read<NodeSignal>(), ct)),
        CallNames.Enter => await ChangeAsync(_nodes.EnterAsync(request.Read<RosterEntry>(), ct), ct),
        CallNames.Leave => await ChangeAsync(_nodes.LeaveAsync(request.Read<LeaveRequest>(), ct), ct),
        CallNames.Keep => await ChangeAsync(_nodes.KeepAsync(request.Read<string>(), ct), ct),
        _ => Replies.Of(await ListAsync(ct)),
    };

    private async Task<ClusterNews> HearAsync(NodeSignal signal, CancellationToken ct)
    {
        if (_rollCall.Hear(signal))
        {
            _steward.Wake();
        }
        ClusterNews news = await _news.WaitAsync(signal, ct);
        _parts.Book.Kept.Learn(_parts.Book.Id, await _parts.Group.GetStatusAsync(CancellationToken.None));
        return news with { Kept = _parts.Book.Kept.Copy() };
    }

    private async Task<RentedBytes> ChangeAsync<T>(Task<T> change, CancellationToken ct)
    {
        T result = await change;
        await _steward.PublishAsync(ct);
        _steward.Wake();
        return Replies.Of(result);
    }

    // The read shows that this node still leads. A large census continues in the background, unless it is the first.
    private async Task<NodesReport> ListAsync(CancellationToken ct)
    {
        await Sql.ReadAsync(static _ => true, ct);
        using CancellationTokenSource patience = new(Newsroom.WaitMax, Tasks.Clock);
        CancellationToken limit = _repair.Census is null ? Tasks.Stopping : patience.Token;
        await Broker.Async.TaskWaits.EndsAsync(Tasks.Run("census", token => _repair.CountAsync(TimeSpan.Zero, token)), limit);
        return (await _steward.PublishAsync(ct)).Report;
    }
}
