using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Leading;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;
using StreamHouse.Replication.Routing;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Nodes;

/// <summary>One process of a Raft cluster. It gives an engine its metadata and its objects, and answers the other nodes. Thread-safe.</summary>
internal sealed class ReplicatedNode : INodeService, IAsyncDisposable
{
    private static readonly TimeSpan FarewellMax = TimeSpan.FromSeconds(1);

    /// <summary>The winner of an election holds a call this long for its tenure.</summary>
    private static readonly TimeSpan HoldMax = TimeSpan.FromSeconds(1);

    private readonly TaskCompletionSource<Exception> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly NodeParts _parts;
    private readonly NodeStart _start;
    private readonly RosterBook _book;
    private volatile MetadataReplica? _replica;

    /// <summary>Reads the folder. The node can answer greetings from now on.</summary>
    /// <exception cref="NodeRefusedException">The folder is another node's, or has lost its record.</exception>
    public ReplicatedNode(NodeOptions options, NodePorts ports)
    {
        NodeTasks tasks = new(ports.Clock, ports.Loggers.CreateLogger<ReplicatedNode>(), Fail);
        Guid run = ports.Random.NextGuid();
        _book = new(options, ports.Folder, FolderIdentity.Read(options, ports, run), run, Fail);
        _parts = new(ports, _book, this, tasks, Failed);
        _start = new(_parts, replica => _replica = replica);
        Admin = new NodeAdmin(_parts);
    }

    public RemoteMetadataStore Metadata => _parts.Metadata;

    /// <summary>The objects in the nodes' folders. A cluster with a bucket keeps only parked objects there.</summary>
    public IObjectStore Objects => _parts.Objects;

    /// <summary>The files of this node's copies. Null for an API server.</summary>
    public IObjectStore? Files => _parts.Ports.Folder?.Objects;

    public INodeAdmin Admin { get; }

    /// <summary>The nodes of the cluster, as far as this process knows them.</summary>
    public Roster? Roster => _book.Roster;

    /// <summary>Whether this node leads the metadata. Its own file then has every completed write.</summary>
    public bool LeadsMetadata => _replica?.Tenure is not null;

    /// <summary>See <see cref="BrokerPorts.MetadataWriteDuration"/>.</summary>
    public TimeSpan MeasureWrite() => _replica?.WriteDuration ?? TimeSpan.Zero;

    /// <summary>See <see cref="BrokerPorts.ReadChangeMark"/>.</summary>
    public long? ReadChangeMark() => _parts.Mark.Read(_parts.Ports.Clock);

    /// <summary>Completes with the cause when the node cannot continue. The process must then end.</summary>
    public Task<Exception> Failed => _failed.Task;

    /// <summary>Completes when the node has left its cluster. The process should then stop cleanly.</summary>
    public Task Left => _book.Left;

    /// <summary>Whether the engine must start with <see cref="BrokerOptions.AcceptOldMetadata"/>, because the cluster was recovered.</summary>
    public bool NeedsRepair => _book.Roster?.Phase == ClusterPhase.Repairing;

    /// <summary>What <see cref="StartAsync"/> waits for, as a sentence.</summary>
    public string WaitsFor => _start.WaitsFor;

    /// <summary>See <see cref="BrokerPorts.ClusterSize"/>. Call it after the start.</summary>
    public (int Nodes, int Copies) MeasureCluster() => (_book.Roster!.Nodes.Count(n => n.State == NodeState.Member), _book.Roster.Shape.Copies);

    /// <inheritdoc cref="Copies.CopyCalls.IsStoringWhole"/>
    public bool IsStoringWhole => _parts.Copies.IsStoringWhole;

    /// <summary>Lets the node build copies from the batches of its replicas.</summary>
    public void UseTails(IReplicaTails tails) => _parts.Copies.Tails = tails;

    /// <inheritdoc cref="DryRun.Lead"/>
    public SeatPlan RehearseLeading() => DryRun.Lead(_book, _parts.Ports.Clock);

    /// <summary>For tests that inspect the node.</summary>
    internal (RosterBook Book, MetadataReplica? Replica) Inside => (_book, _replica);

    /// <summary>Founds, joins or returns to the cluster, and waits until it serves. The peer port must be open.</summary>
    /// <exception cref="NodeRefusedException">The settings or the folder do not fit the cluster.</exception>
    public async Task StartAsync(CancellationToken ct)
    {
        if (_book.Record.Verdict is { } verdict)
        {
            await ReportContradictionAsync();
            throw new NodeRefusedException(NodeRefusal.Folder, verdict);
        }
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _parts.Tasks.Stopping);
        try
        {
            await _start.RunAsync(either.Token);
        }
        catch when (Failed.IsCompleted)
        {
            // The failure has ended the start, and explains it.
        }
        if (Failed.IsCompleted)
        {
            throw await Failed;
        }
    }

    /// <summary>Runs work on a snapshot of this voter's own file, on the caller's thread.</summary>
    public Task<T> ReadOwnFileAsync<T>(Func<SqlSession, T> work, CancellationToken ct) =>
        (_replica ?? throw NodeUnavailableException.NotLeader()).Tables.File.ReadAsync(work, ct);

    /// <summary>See <see cref="Recovery"/>. Call it instead of <see cref="StartAsync"/>.</summary>
    public Task<RecoveryReport> RecoverAsync(CancellationToken ct) => new Recovery(_parts, _parts.Ports.Folder!).RunAsync(ct);

    public async Task<RentedBytes> AnswerAsync(string call, ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        try
        {
            var envelope = Envelope.Decode(request);
            return await (call == CallNames.Hello ? GreetAsync(envelope.Read<NodeCard>()) : Dispatch(call, envelope, ct));
        }
        catch (Exception e)
        {
            return Replies.OfFailure(CallFailure.Of(e));
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_replica is { Tenure: not null } leader && !Failed.IsCompleted)
        {
            await _parts.Tasks.Run("hand-over", _ => leader.HandOverAsync());
        }
        int? lasting = null;
        if (_replica is { } replica && _book.HasEntered && !Left.IsCompleted && !_parts.Tasks.Stopping.IsCancellationRequested)
        {
            await _parts.Tasks.Run("search for the leader", async _ => lasting = await replica.FindLastingLeaderAsync());
        }
        _parts.Tasks.Cancel();
        await (_replica?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _parts.Tasks.StopAsync();

        // The leader notices a stop only some time after the process has ended. Records may be acknowledged in between.
        await (Failed.IsCompleted ? ReportContradictionAsync()
            : TellAsync(node => node.Id == lasting, _book.Describe() with { IsFarewell = true }, FarewellMax));
    }

    // The others cannot know of the loss, and would only report a node that is down. The next start of this folder tells them again.
    private Task ReportContradictionAsync() => _book.Record.Verdict?.StartsWith(Verdicts.Contradicted, StringComparison.Ordinal) == true
        ? TellAsync(node => node.State != NodeState.Left && node.Id != _book.Id, _book.Describe() with { ContradictedId = _book.Id }, Greeter.Timeout)
        : Task.CompletedTask;

    // Neither side learns a roster from these last words, because the two may be of different histories.
    private async Task TellAsync(Func<RosterEntry, bool> isTold, NodeCard card, TimeSpan limit) =>
        await TaskWaits.AllAsync((_book.Roster?.Nodes ?? []).Where(isTold).Select(async other =>
        {
            try
            {
                return await _parts.Calls.AskAsync<NodeCard>(
                    new(_book.AddressOf(other), 0), CallNames.Hello, card with { Id = 0, Roster = null }, limit, CancellationToken.None);
            }
            catch (Exception e) when (NodeTasks.IsPassing(e))
            {
                return null;
            }
        }));

    // A failed node answers nothing more, so that it neither leads nor counts as a holder until its process ends.
    private void Fail(Exception cause)
    {
        if (_failed.TrySetResult(cause))
        {
            _parts.Tasks.Cancel();
        }
    }

    private async Task<RentedBytes> GreetAsync(NodeCard other)
    {
        _book.Hear(other);
        bool isWitness = other.Id == 0 && _book is { HasEntered: true, Id: not 0 };
        NodeCard card = _book.Describe() with { Past = isWitness ? _book.Record.Past : null };
        AppliedEntry? applied = null;
        if (_replica is { } replica && !Failed.IsCompleted)
        {
            if (other.IsFarewell && other.Cluster == _book.Cluster)
            {
                await _parts.Tasks.Run("mark of an absence", replica.MarkAbsenceAsync);
            }
            GroupStatus raft = await replica.GetStatusAsync();
            card = card with { LeadsTerm = replica.Tenure?.Term ?? 0, LastTerm = raft.LastTerm, LastIndex = raft.LastIndex };
            _book.Kept.Learn(_book.Id, raft);
            applied = raft.IsJoint ? null : new(raft.AppliedIndex, [.. raft.Voters.Select(voter => voter.Value)]);
        }

        // A node that has heard of a recovery names the new generation, but knows only the logs of the old one.
        return Replies.Of(isWitness && _book.Record.Stage == FolderStage.Ready ? card with { Kept = _book.Kept.Copy(), Applied = applied } : card);
    }

    private async Task<RentedBytes> AnswerAsLeaderAsync(MetadataReplica replica, string call, Envelope request, CancellationToken ct)
    {
        if (replica.Tenure is null)
        {
            using CancellationTokenSource late = new(HoldMax, _parts.Tasks.Clock);
            await replica.AwaitTenureAsync(late.Token);
        }
        return await (replica.Tenure ?? throw NodeUnavailableException.NotLeader()).AnswerAsync(call, request, ct);
    }

    private Task<RentedBytes> Dispatch(string call, Envelope request, CancellationToken ct)
    {
        if (request.Cluster != _book.Cluster || request.To != _book.Id || _replica is not { } replica || _parts.Tasks.Stopping.IsCancellationRequested)
        {
            throw new NodeUnavailableException($"Node {request.To} of this cluster does not run at this address now.") { HadNoEffect = true };
        }
        return Tenure.Answers(call)
            ? AnswerAsLeaderAsync(replica, call, request, ct)
            : replica.Answer(call, request) ?? _parts.Copies.Answer(call, request, ct)
                ?? throw new System.Text.Json.JsonException($"It does not know the call '{call}'.");
    }
}
