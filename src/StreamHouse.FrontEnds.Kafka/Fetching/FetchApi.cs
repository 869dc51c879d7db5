using System.Collections.Concurrent;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Fetch;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Fetching;

/// <summary>Serves Fetch. The broker reads and waits; the records are sent from its buffers without a copy.</summary>
internal sealed class FetchApi(
    IBroker broker, BrokerDirectory directory, FetchMemory memory, FrontEndMetrics frontEndMetrics, KafkaMetrics metrics, TimeProvider clock,
    KafkaOptions options) : KafkaApi
{
    private const short TopicIdVersionMin = 13;

    // Reading that many partitions takes about as long as waking a thread.
    private const int ShortPartitionsMax = 32;
    private const int ShortRecordsMax = 256;

    private readonly ConcurrentBag<FetchRequestView> _views = [];
    private readonly FetchDetours _detours = new(broker);
    private readonly FetchServices _services = new(new FetchSessions(options, clock), memory, new FetchFrames(), frontEndMetrics, metrics, clock);

    public override PendingReply Begin(in RequestFrame frame) => Begin(frame, mustBeShort: false)!;

    public override PendingReply? TryBeginShort(in RequestFrame frame) => Begin(frame, mustBeShort: true);

    public override PendingReply Refuse(in RequestFrame frame, KafkaErrorCode error, string message) =>
        TypedReply.Of(new StreamHouse.Kafka.Messages.FetchResponse { ErrorCode = error }, frame, metrics);

    private FetchReply? Begin(in RequestFrame frame, bool mustBeShort)
    {
        FetchRequestView request = _views.TryTake(out FetchRequestView? idle) ? idle : new FetchRequestView();
        KafkaReader reader = frame.ReadBody();
        request.Read(ref reader, frame.Header.ApiVersion);
        if (mustBeShort && request.Partitions.Length + _services.Sessions.PartitionsOf(request.SessionId) > ShortPartitionsMax)
        {
            _views.Add(request);
            return null;
        }
        FetchPlan plan = _services.Sessions.Begin(
            request, usesTopicIds: frame.Header.ApiVersion >= TopicIdVersionMin, CountDenied(request, frame.Call.Caller));
        FetchLimits limits = new(
            Math.Max(0, Math.Min(request.MinBytes, request.MaxBytes)), Math.Max(0, request.MaxBytes),
            request.MinBytes <= 0
                ? TimeSpan.Zero : TimeSpan.FromMilliseconds(Math.Clamp(request.MaxWaitMs, 0, options.FetchWaitMax.TotalMilliseconds)),
            request.IsReadCommitted, request.ReplicaId < 0 ? request.RackId : "",
            IsFromReplica: request.ReplicaId >= 0)
        {
            // Mirrors ignore preferred read replicas.
            FollowsRedirects = frame.Header.ApiVersion >= ColdDetours.VersionMin && request.ReplicaId < 0 && frame.Client.Id != LinkFacts.ClientId,
        };
        _views.Add(request);

        // Process one fetch per connection at a time: a client that does not read its answers must not fill the server's memory.
        Task turn = frame.Client.WaitForTurn() is { IsCompleted: false } earlier ? earlier : frame.Client.FetchTurn;
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        frame.Client.FetchTurn = done.Task;
        return new FetchReply(
            ReadAsync(turn, plan, limits, frame.Client, frame.Call.Caller), plan, limits, frame.Header, frame.Arrived, done, _services)
        {
            RequestBytes = frame.Bytes.Length,
        };
    }

    private async ValueTask<FetchOutcome> ReadAsync(Task turn, FetchPlan plan, FetchLimits limits, KafkaClient client, Caller caller)
    {
        if (!turn.IsCompleted)
        {
            await turn;
        }
        CheckedFetch fetch = new(broker, caller) { IsFromReplica = limits.IsFromReplica, OutlastsLogin = true };
        FetchOutcome outcome = new(new KafkaErrorCode[plan.Partitions.Length], null);
        List<FetchPartition> wanted = new(plan.Partitions.Length);
        bool isFromThisZone = limits.Rack.Length > 0 && directory.IsIn(limits.Rack);

        // Mirrors follow splits by themselves.
        KnownTopics? known = limits.IsFromReplica || client.Id == LinkFacts.ClientId ? null : client.Topics;
        if (!Resolve(plan.Partitions, fetch, known, outcome.Errors, wanted) && isFromThisZone)
        {
            // The leader has sent the client here, and may know a new topic earlier than this server.
            await broker.ReadTopicsAsync();
            wanted.Clear();
            Resolve(plan.Partitions, fetch, known, outcome.Errors, wanted);
        }
        client.Asked.NoteFetch(wanted, client.Id, broker.SplitClients);
        outcome = await FindDetoursAsync(outcome, wanted, plan, client, isFromThisZone ? "" : limits.Rack);
        if (wanted.Count == 0)
        {
            return outcome;
        }
        int bytesMax = caller.FitFetch(Math.Min(limits.BytesMax, options.FetchBytesMax));
        TimeSpan wait = client.Ending.IsCancellationRequested || outcome.Detours is not null ? TimeSpan.Zero : limits.Wait;
        FetchRequest request = new(wanted, Math.Min(limits.BytesMin, bytesMax), bytesMax, wait)
        {
            Budget = _services.Memory,
            ColdReader = limits.FollowsRedirects ? ColdReaderOf(client, limits.Rack) : null,
            ReadsAsFollower = isFromThisZone,
            TakesPinned = client.TakesPinned,
            IsPolled = limits.Wait > TimeSpan.Zero,
            Isolation = limits.IsReadCommitted ? IsolationLevel.ReadCommitted : IsolationLevel.ReadUncommitted,
        };
        try
        {
            if (EventLoop.IsCurrent)
            {
                // Leave the event loop to read many records, or objects. Stay on it to read the newest ones, or to wait for them.
                if (request.WaitMax > TimeSpan.Zero && await IsNearEndAsync(fetch, request))
                {
                    EventLoop.Stay();
                }
                else
                {
                    await CurrentWork.MayBeLongAsync();
                }
            }
            FetchResult result = await ReadAsync(fetch, request, client);
            EventLoop.StayNoMore();
            NoteStrays(result, client);
            return outcome with
            {
                Result = result,
                Hints = NeedsHints(result) ? await TryReadHintsAsync(client) : null,
                Readers = ColdDetours.FindBrokers(result, directory, client),
            };
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.TopicNotAuthorized or BrokerErrorCode.ClusterNotAuthorized)
        {
            // The client has lost a right while it waited.
            EventLoop.StayNoMore();
            return await ReadAsync(turn, plan, limits with { Wait = TimeSpan.Zero }, client, caller);
        }
    }

    /// <summary>Takes those partitions out of the read whose epochs differ, or that the client should read in its own zone.</summary>
    private async ValueTask<FetchOutcome> FindDetoursAsync(
        FetchOutcome outcome, List<FetchPartition> wanted, FetchPlan plan, KafkaClient client, string otherZone)
    {
        if (client.Promises.TakeUsed(wanted) is { } used)
        {
            // A promise that is not removed expires.
            await CurrentWork.MayBeLongAsync();
            await new PromisedEnds(broker, _services.Clock).RemoveAsync(used).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        if (FetchDetours.NamesEpochs(plan.Partitions) && broker.Cluster.HasHolders())
        {
            await CurrentWork.MayBeLongAsync();
            outcome = await _detours.CompareAsync(outcome, wanted, plan.Partitions, client.Closed);
        }
        if (otherZone.Length > 0 && !directory.IsCold && directory.FindIn(otherZone, client) is { } brokers)
        {
            outcome = _detours.Redirect(outcome, wanted, brokers, otherZone);
        }
        return outcome;
    }

    private static ColdReader ColdReaderOf(KafkaClient client, string rack)
    {
        ColdReader reader = client.ColdReader ??= new ColdReader(KafkaBroker.EndpointOf(client.Listener));
        reader.Zone = rack;
        return reader;
    }

    // A session outlives its connection. So it keeps only a few names of denied topics, and no name that is too long for a topic.
    private int CountDenied(FetchRequestView request, Caller caller)
    {
        CheckedFetch fetch = new(broker, caller) { IsFromReplica = request.ReplicaId >= 0 };
        int denied = 0;
        foreach (ref readonly FetchTopicView topic in request.Topics)
        {
            if (topic.Name.Length > TopicName.LengthMax)
            {
                return int.MaxValue;
            }
            if (topic.Name.Length > 0 && !fetch.May(topic.Name))
            {
                denied += request.PartitionsOf(topic).Length;
            }
        }
        return denied;
    }

    private static async ValueTask<bool> IsNearEndAsync(CheckedFetch fetch, FetchRequest request)
    {
        using FetchResult marks = await fetch.ReadAsync(
            request with { WaitMax = TimeSpan.Zero, Budget = NoBytes.Instance }, CancellationToken.None);
        long behind = 0;
        for (int i = 0; i < marks.Partitions.Count; i++)
        {
            PartitionFetch partition = marks.Partitions[i];
            long end = request.Isolation == IsolationLevel.ReadCommitted ? partition.LastStableOffset : partition.HighWatermark;
            behind += Math.Max(0, end - request.Partitions[i].Offset);
            if (partition.Error != BrokerErrorCode.None || partition.IsBelowTail || behind > ShortRecordsMax)
            {
                return false;
            }
        }
        return true;
    }

    private static async ValueTask<FetchResult> ReadAsync(CheckedFetch fetch, FetchRequest request, KafkaClient client)
    {
        try
        {
            return await fetch.ReadAsync(request, client.Ending);
        }
        catch (OperationCanceledException) when (client.Ending.IsCancellationRequested)
        {
            // The connection is closing, but the client still expects an answer. Send the records that are available.
            return await fetch.ReadAsync(request with { WaitMax = TimeSpan.Zero }, CancellationToken.None);
        }
    }

    private static void NoteStrays(FetchResult result, KafkaClient client)
    {
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            if (result.Partitions[i] is { Error: BrokerErrorCode.NotLeader, IsSentBack: false } refused)
            {
                client.Strays?.NoteRefusal(refused.Partition);
            }
        }
    }

    private bool NeedsHints(FetchResult result)
    {
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            if (result.Partitions[i] is { Error: not BrokerErrorCode.None } refused && broker.IsQuorum(refused.Partition)
                && KafkaErrors.OfFetch(refused.Error) is KafkaErrorCode.NotLeaderOrFollower or KafkaErrorCode.FencedLeaderEpoch)
            {
                return true;
            }
        }
        return false;
    }

    // Never throws, because only the reply releases the records of the other partitions.
    private async Task<LeaderHints?> TryReadHintsAsync(KafkaClient client)
    {
        Task<LeaderHints> read = LeaderHints.ReadAsync(directory, client);
        await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompletedSuccessfully ? await read : null;
    }

    // False if a topic is unknown.
    private bool Resolve(FetchTarget[] targets, CheckedFetch fetch, KnownTopics? known, KafkaErrorCode[] errors, List<FetchPartition> wanted)
    {
        bool areKnown = true;
        string name = "";
        Guid id = default;
        TopicDescription? found = null;
        bool isDenied = false;
        for (int i = 0; i < targets.Length; i++)
        {
            SessionPartition state = targets[i].State;
            FetchKey key = state.Key;
            if (i == 0 || key.TopicId != id || !ReferenceEquals(key.Topic, name))
            {
                (name, id) = (key.Topic, key.TopicId);
                found = (name.Length > 0 ? broker.Topics.Find(name) : broker.Topics.Find(new TopicId(id)));
                isDenied = !fetch.Check(name.Length > 0 ? name : found?.Name);
            }
            if (isDenied)
            {
                errors[i] = KafkaErrorCode.TopicAuthorizationFailed;
                continue;
            }
            state.WasFound |= found is not null;
            areKnown &= found is not null;
            if (found is not null && known?.TryFetch(found) == false)
            {
                errors[i] = KafkaErrorCode.NotLeaderOrFollower;
                continue;
            }

            // The engine would answer at once to a missing partition, and a client that does not know of the change yet would ask without a pause.
            if (found is not null && key.Partition >= 0 && key.Partition < found.Partitions)
            {
                FetchPartitionView asked = targets[i].Wanted;
                wanted.Add(new FetchPartition(
                    new TopicPartition(found.Id, key.Partition), asked.FetchOffset, Math.Max(0, asked.PartitionMaxBytes), asked.CurrentLeaderEpoch));
                errors[i] = KafkaErrorCode.None;
            }
            else
            {
                errors[i] = name.Length > 0 || state.WasFound ? KafkaErrorCode.UnknownTopicOrPartition : KafkaErrorCode.UnknownTopicId;
            }
        }
        return areKnown;
    }
}

/// <summary>A budget of zero, for a fetch that reads only the high watermarks.</summary>
internal sealed class NoBytes : IFetchBudget
{
    private NoBytes()
    {
    }

    /// <summary>The only instance. It has no state.</summary>
    public static NoBytes Instance { get; } = new();

    /// <inheritdoc/>
    public ValueTask<int> ReserveAsync(int bytesMax, TimeSpan wait, CancellationToken ct) => new(0);

    /// <inheritdoc/>
    public void Release(long bytes)
    {
        // Nothing was reserved.
    }
}

/// <summary>The limits of a whole fetch.</summary>
/// <param name="BytesMin">The number of bytes to wait for.</param>
/// <param name="BytesMax">Byte limit. The first batch may be larger.</param>
/// <param name="Wait">The longest wait.</param>
/// <param name="IsReadCommitted">Whether the answer must list aborted transactions.</param>
/// <param name="Rack">The client's zone. Empty if it has not named one.</param>
/// <param name="IsFromReplica">Whether the client names a replica id. It then needs a right on the cluster instead of one on each topic.</param>
internal readonly record struct FetchLimits(int BytesMin, int BytesMax, TimeSpan Wait, bool IsReadCommitted, string Rack, bool IsFromReplica)
{
    /// <summary>Whether the client may be sent to a cold server.</summary>
    public bool FollowsRedirects { get; init; }
}

/// <summary>The result of the read.</summary>
/// <param name="Errors">One code for each partition of the plan.</param>
/// <param name="Result">The broker's answer for the partitions that were read, in order. Null if there are none.</param>
internal readonly record struct FetchOutcome(KafkaErrorCode[] Errors, FetchResult? Result)
{
    /// <summary>For each partition of the plan, the answer of <see cref="FetchDetours"/>, or null. Null if there is none.</summary>
    public FetchPartitionResult?[]? Detours { get; init; }

    /// <summary>The leaders, if the broker has refused a quorum partition.</summary>
    public LeaderHints? Hints { get; init; }

    /// <summary>The brokers, if the result sends the client to a cold server or back.</summary>
    public BrokerList? Readers { get; init; }

    /// <summary>Whether <see cref="Result"/> contains a partition of the plan.</summary>
    public bool IsRead(int index) => Errors[index] == KafkaErrorCode.None && Detours?[index] is null;
}

/// <summary>The objects that all fetches share.</summary>
internal sealed record FetchServices(
    FetchSessions Sessions, FetchMemory Memory, FetchFrames Frames, FrontEndMetrics FrontEndMetrics, KafkaMetrics KafkaMetrics, TimeProvider Clock);
