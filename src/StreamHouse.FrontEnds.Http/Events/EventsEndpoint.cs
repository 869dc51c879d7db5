using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Http.Consume;
using StreamHouse.FrontEnds.Http.Problems;
using StreamHouse.FrontEnds.Http.Requests;
using StreamHouse.Records;
using StreamHouse.Records.Json;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Reading;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Http.Events;

/// <summary>Data of a <c>gap</c> event: the stream could not continue at <c>From</c>, and continues at <c>To</c>.</summary>
internal sealed record EventGap(int Partition, long From, long To)
{
    /// <summary>True if the offsets from <c>To</c> on now belong to other records. Otherwise the records in between were deleted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Replaced { get; init; }
}

/// <summary>Data of an <c>elsewhere</c> event: partitions that the stream does not follow, because other servers lead them.</summary>
internal sealed record EventElsewhere(IReadOnlyList<PartitionElsewhere> Partitions);

/// <summary>A partition that another server leads.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Leader">The address of that server.</param>
internal sealed record PartitionElsewhere(int Partition, string Leader);

/// <summary><c>GET /v1/topics/{topic}/events</c>: follows a topic with server-sent events.</summary>
internal sealed class EventsEndpoint(
    IBroker broker, HttpApiOptions options, EventStreams streams, ResponseMemory memory, IHostApplicationLifetime lifetime)
{
    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/topics/{topic}/events", HandleAsync).Needs(RightTo.Fetch)
            .WithSummary("Follows a topic with server-sent events, from its end by default. Resumes at Last-Event-ID.")
            .Produces<ConsumedRecord>(StatusCodes.Status200OK, "text/event-stream");

    private static Task HandleAsync(
        string topic, string? partitions, string? from, string? timestamp, string? encoding, string? keyEncoding, HttpContext context,
        EventsEndpoint endpoint)
    {
        StartPosition start = StartPosition.Parse(null, timestamp, from, OffsetQuery.LatestStable);
        return endpoint.FollowAsync(context, topic, partitions, start, Arguments.Encodings(encoding, keyEncoding));
    }

    private async Task FollowAsync(HttpContext context, string topicName, string? partitions, StartPosition start, FieldEncodings encodings)
    {
        TopicDescription topic = broker.RequireTopic(topicName);
        int[] followed = EventPositions.ParsePartitions(partitions, topic, options.EventPartitionsMax);
        using EventStreams.Place place = streams.Enter();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, lifetime.ApplicationStopping);
        string? lastId = context.Request.Headers["Last-Event-ID"];
        EventStart beginning = new(broker, topic, start, string.IsNullOrEmpty(lastId) ? null : EventId.Parse(lastId));
        List<PartitionElsewhere> elsewhere = await FindElsewhereAsync(topic, followed, isResumed: lastId is not null);
        EventPositions positions = await beginning.FindAsync(followed, elsewhere, ending.Token);
        using var events = new EventWriter(positions, encodings);
        context.Response.BeginStream("text/event-stream");
        events.WriteRetry();
        positions.Leave(elsewhere);
        try
        {
            bool canRead = await RewindAsync(context, beginning, positions, events, ending.Token);
            Leave(elsewhere, positions, events);
            events.WritePosition();
            await SendAsync(context, events, ending.Token);
            if (canRead)
            {
                await PumpAsync(context, topic, positions, events, ending.Token);
            }
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // The client disconnected or the server is stopping. The client reconnects with the id of its last event.
        }
    }

    // Finds the partitions that other servers lead. Browsers never connect again after a refusal, so only the first request of a client is refused.
    private async Task<List<PartitionElsewhere>> FindElsewhereAsync(TopicDescription topic, int[] partitions, bool isResumed)
    {
        await broker.Cluster.ReadAsync();
        List<PartitionElsewhere> elsewhere = [];
        foreach (int partition in partitions)
        {
            if (broker.FindLeader(new TopicPartition(topic.Id, partition), BoundListener.Http) is { } leader)
            {
                elsewhere.Add(new PartitionElsewhere(partition, leader));
            }
        }
        return isResumed || elsewhere.Count < partitions.Length
            ? elsewhere
            : throw new BrokerException(BrokerErrorCode.NotLeader, "Other servers lead these partitions.")
            {
                Partition = new TopicPartition(topic.Id, partitions[0]),
            };
    }

    // Returns false if the client must reconnect to find out whether its history is lost.
    private async Task<bool> RewindAsync(HttpContext context, EventStart beginning, EventPositions positions, EventWriter events, CancellationToken ct)
    {
        try
        {
            await beginning.RewindAsync(positions, gap => WriteGap(gap, events), ct);
            return true;
        }
        catch (BrokerException e)
        {
            WriteError(context, e.Code, e.Message, e.Partition, events);
            return false;
        }
    }

    private async Task PumpAsync(HttpContext context, TopicDescription topic, EventPositions positions, EventWriter events, CancellationToken ct)
    {
        Caller caller = context.Caller();
        CheckedFetch fetch = new(broker, caller);
        bool goesOn = positions.Followed.Count > 0;
        while (goesOn)
        {
            bool hasQuota = await caller.WaitForQuotaAsync(QuotaKind.FetchedBytes, options.EventHeartbeatInterval, ct);
            using FetchResult? result = hasQuota ? await TryFetchAsync(fetch, RequestFor(topic, positions, caller), ct) : null;
            positions.IsPlain = positions.IsPlain && broker.Cluster.HasOlderServers;
            if (result is not null)
            {
                await positions.FollowEpochsAsync(
                    broker.Partitions.Marks, i => ReadHistory.EpochOf(result.Partitions[i], positions[positions.Followed[i]]), ct);
            }
            if (caller.HasEnded || !fetch.Check(topic.Name))
            {
                // The client connects again, and learns the reason then.
                return;
            }
            using UnpackedRoom room = new(memory);
            goesOn = result is null || Write(context, result, positions, events, room);
            if (events.Pending.IsEmpty)
            {
                if (room.IsCut)
                {
                    result!.Dispose();
                    await room.WaitAsync(ct);
                }
                events.WriteHeartbeat();
            }

            // Release the broker's buffers before sending, so that a slow client does not hold them.
            using IDisposable copies = memory.Hold(events.BytesWhileSent, context);
            room.Dispose();
            result?.Dispose();
            caller.Charge(QuotaKind.FetchedBytes, events.Pending.Length);
            await SendAsync(context, events, ct);
        }
    }

    // Returns null if no memory became free, or if the caller has lost its right.
    private async Task<FetchResult?> TryFetchAsync(CheckedFetch fetch, FetchRequest request, CancellationToken ct)
    {
        try
        {
            return await memory.ReadForStreamAsync(fetch, request, ct);
        }
        catch (BrokerException e) when (e.Code is BrokerErrorCode.Overloaded or BrokerErrorCode.TopicNotAuthorized)
        {
            return null;
        }
    }

    private FetchRequest RequestFor(TopicDescription topic, EventPositions positions, Caller caller)
    {
        var wanted = new FetchPartition[positions.Followed.Count];
        for (int i = 0; i < wanted.Length; i++)
        {
            int index = positions.Followed[i];
            wanted[i] = new FetchPartition(new TopicPartition(topic.Id, positions.Partition(index)), positions[index], options.EventFetchBytesMax);
        }
        return new FetchRequest(wanted, 1, caller.FitFetch(options.EventFetchBytesMax), options.EventHeartbeatInterval)
        {
            Budget = memory,
            Isolation = IsolationLevel.ReadCommitted,
        };
    }

    // Returns false when the stream must end.
    private bool Write(HttpContext context, FetchResult result, EventPositions positions, EventWriter events, UnpackedRoom room)
    {
        using RecordBatchReader reader = ServerReaders.OfLogs(broker.Server.Limits.DecompressedBatchBytesMax);
        List<PartitionElsewhere> elsewhere = [];
        for (int i = 0; i < result.Partitions.Count; i++)
        {
            PartitionFetch fetch = result.Partitions[i];
            int index = positions.Followed[i];
            if (fetch.Error == BrokerErrorCode.OffsetOutOfRange && fetch.LogStartOffset > positions[index])
            {
                // Retention deleted records before the client read them. Continue, because every reconnect would meet the same error.
                EventGap gap = new(positions.Partition(index), positions[index], fetch.LogStartOffset);
                positions[index] = gap.To;
                WriteGap(gap, events);
                continue;
            }
            if (fetch.Error == BrokerErrorCode.NotLeader && broker.FindLeader(fetch.Partition, BoundListener.Http) is { } leader)
            {
                elsewhere.Add(new PartitionElsewhere(positions.Partition(index), leader));
                continue;
            }
            if (fetch.Error != BrokerErrorCode.None)
            {
                WriteError(context, fetch.Error, fetch.Message ?? $"Partition {positions.Partition(index)} cannot be read.", fetch.Partition, events);
                return false;
            }
            if (events.IsFull || room.IsCut)
            {
                continue;
            }
            try
            {
                events.Begin(index);
                positions[index] = FetchedRecords.ReadInto(fetch, positions[index], reader, events, room);
            }
            catch (BrokerException e)
            {
                WriteError(context, e.Code, e.Message, fetch.Partition, events);
                return false;
            }
        }
        Leave(elsewhere, positions, events);

        // After a move, the client connects again. So it also returns to partitions that come back to this server.
        return elsewhere.Count == 0;
    }

    private static void Leave(List<PartitionElsewhere> elsewhere, EventPositions positions, EventWriter events)
    {
        if (elsewhere.Count > 0)
        {
            positions.Leave(elsewhere);
            events.WriteEvent("elsewhere", JsonSerializer.SerializeToUtf8Bytes(new EventElsewhere(elsewhere), ApiJson.Options));
        }
    }

    private static void WriteGap(EventGap gap, EventWriter events) =>
        events.WriteEvent("gap", JsonSerializer.SerializeToUtf8Bytes(gap, ApiJson.Options));

    private void WriteError(HttpContext context, BrokerErrorCode code, string message, TopicPartition? partition, EventWriter events)
    {
        Problem problem = Problem.Of(context, code, message) with { Leader = partition is { } known ? broker.FindLeader(known, BoundListener.Http) : null };
        events.WriteEvent("problem", JsonSerializer.SerializeToUtf8Bytes(problem, ApiJson.Options));
    }

    private static async Task SendAsync(HttpContext context, EventWriter events, CancellationToken ct)
    {
        await context.Response.Body.WriteAsync(events.Pending, ct);
        await context.Response.Body.FlushAsync(ct);
        events.Sent();
    }
}
