using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Partitioning;
using StreamHouse.Services.Browsing.Scanning;
using StreamHouse.Services.Budgets;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Services.Security.Rules;
using StreamHouse.Services.Security.Web;
using RecordAddress = StreamHouse.Rpc.V1.RecordAddress;
using ReplayRecordsRequest = StreamHouse.Rpc.V1.ReplayRecordsRequest;
using ReplayRecordsResponse = StreamHouse.Rpc.V1.ReplayRecordsResponse;

namespace StreamHouse.Services.Browsing;

/// <summary>Copies records into a topic with their key, value, headers and time. They never leave the server, so masks do not alter them.</summary>
internal sealed class RecordReplayer(IBroker broker, BrowsingTurns turns, ResponseMemory memory, TimeProvider clock)
{
    private const int CallBytesMax = 8 << 20;
    private const string Missing = "There is no committed record.";

    /// <summary>Copies the records whose target partitions this server can write to.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.NotLeader"/> if there are none. Nothing is copied then.</exception>
    public async Task<ReplayRecordsResponse> ReplayAsync(Caller caller, ReplayRecordsRequest request, CancellationToken ct)
    {
        caller.Demand(RightTo.ReplayRecords, request.Topic);
        caller.Demand(RightTo.ReplayIntoTopic, request.Target);
        TopicDescription source = await broker.RequireBrowsedAsync(request.Topic), target = await broker.RequireBrowsedAsync(request.Target);
        source.CheckPositions(request.Positions);
        await caller.Access.Rules.PollAsync(ct);
        CheckMasks(caller.Access.Rules.Current, source.Name, target.Name);
        if (!await caller.WaitForQuotaAsync(QuotaKind.ProducedBytes, TimeSpan.FromSeconds(5), ct))
        {
            throw new BrokerException(BrokerErrorCode.QuotaExceeded, "The quota for producing is used up. Try again later.");
        }

        using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch: false, ct);
        ReplayRecordsResponse outcome = new();
        List<Copy> copies = await ReadAsync(caller, source, target, [.. request.Positions.Distinct()], outcome, ct);
        if (copies.Count > 0)
        {
            caller.Charge(QuotaKind.ProducedBytes, copies.Sum(copy => copy.Batch.Length));
            AuditEvent replay = caller.Admit(caller.Describe(AuditAction.ReplayRecords, target.Name));
            HeldAppends appends = new(new CheckedProduce(broker, caller).To(target.Name, target), Acks.All, clock, ct);
            BrokerErrorCode error = await AppendAsync(appends, copies, outcome);
            await caller.RecordAsync(replay with { Details = $"{outcome.Replayed} of {copies.Count} records from {source.Name}" }, error);
        }
        return outcome;
    }

    // Otherwise a replay into another topic would reveal the masked parts.
    private static void CheckMasks(AccessRules rules, string source, string target)
    {
        if (!RecordRules.MayCopy(rules, source, target))
        {
            throw BrowsingServices.Invalid($"'{source}' has masks. Give '{target}' the same masks and the same schema first.");
        }
    }

    private static void Fail(ReplayRecordsResponse outcome, RecordAddress position, string? problem)
    {
        outcome.Failed.Add(position);
        outcome.Problem = outcome.Problem.Length > 0 ? outcome.Problem : $"Offset {position.Offset} of partition {position.Partition}: {problem}";
    }

    // Returns the oldest records that fit into one call. The others remain, so no later record overtakes them.
    private static async Task<List<RecordAddress>> ChooseAsync(ChunkReader reader, RecordAddress[] positions, ReplayRecordsResponse outcome)
    {
        Dictionary<(int Partition, long Offset), (long Ms, int? Key, long Bytes)> seen = [];
        foreach (IGrouping<int, long> part in positions.GroupBy(p => p.Partition, p => p.Offset))
        {
            long read = 0;
            bool isComplete = await reader.ReadAtAsync(part.Key, part, (in Record record) =>
            {
                long size = SizeOf(record);
                seen[(part.Key, record.Offset)] = (record.Timestamp, record.IsKeyNull ? null : TimeOrder.HashOf(record.Key.Span), size);
                return (read += size) < CallBytesMax;
            });
            foreach (long offset in part.Where(offset => !seen.ContainsKey((part.Key, offset))))
            {
                if (isComplete)
                {
                    Fail(outcome, new RecordAddress { Partition = part.Key, Offset = offset }, Missing);
                }
                else
                {
                    // It follows a whole call of its partition, so it is not chosen.
                    seen[(part.Key, offset)] = (long.MinValue, null, 0);
                }
            }
        }
        List<RecordAddress> chosen = [];
        long bytes = 0;
        IEnumerable<TimedRecord> all = seen.Select(one => new TimedRecord(one.Key.Partition, one.Key.Offset, one.Value.Ms, one.Value.Key));
        foreach ((int partition, long offset) in TimeOrder.Of(all))
        {
            (bytes < CallBytesMax ? (ICollection<RecordAddress>)chosen : outcome.Remaining).Add(new() { Partition = partition, Offset = offset });
            bytes += seen[(partition, offset)].Bytes;
        }
        return chosen;
    }

    private static long SizeOf(in Record record)
    {
        long bytes = record.Key.Span.Length + record.Value.Span.Length;
        foreach (RecordHeaderView header in record.Headers)
        {
            bytes += 1 + header.Key.Length + header.Value.Span.Length;
        }
        return bytes;
    }

    private async Task<List<Copy>> ReadAsync(
        Caller caller, TopicDescription source, TopicDescription target, RecordAddress[] positions, ReplayRecordsResponse outcome, CancellationToken ct)
    {
        using ChunkReader reader = new(broker, caller, source, memory, clock, ct);
        using RecordBatchBuilder builder = new();
        List<RecordAddress> chosen = await ChooseAsync(reader, positions, outcome);
        Dictionary<RecordAddress, Copy> read = [];
        foreach (IGrouping<int, long> part in chosen.GroupBy(p => p.Partition, p => p.Offset))
        {
            await reader.ReadAtAsync(part.Key, part, (in Record record) =>
            {
                RecordAddress position = new() { Partition = part.Key, Offset = record.Offset };
                TopicPartition to = new(
                    target.Id, record.IsKeyNull ? part.Key % target.Partitions
                        : KeyPartitioner.PartitionOf(record.Key.Span, target.Partitions, SplitPlacement.PartitionerOf(target)));
                builder.Reset();
                builder.Add(record);
                read[position] = new Copy(position, to, builder.Build(RecordBatchOptions.Default).ToArray());
                return true;
            });
        }
        chosen.FindAll(position => !read.ContainsKey(position)).ForEach(position => Fail(outcome, position, Missing));

        // One look at each partition, because its lease may arrive between two of its records.
        HashSet<TopicPartition> away =
            [.. read.Values.Select(copy => copy.Target).Distinct().Where(to => !broker.Server.ForwardsAll && !broker.Partitions.Describe(to).Online)];
        ILookup<bool, Copy> isAway = chosen.Select(read.GetValueOrDefault).OfType<Copy>().ToLookup(copy => away.Contains(copy.Target));
        RecordAddress[] remaining = [.. isAway[true].Select(copy => copy.Position), .. outcome.Remaining];
        outcome.Remaining.Clear();
        outcome.Remaining.AddRange(remaining);
        (List<Copy> copies, TopicPartition? elsewhere) = ([.. isAway[false]], isAway[true].FirstOrDefault()?.Target);
        return copies.Count > 0 || elsewhere is null ? copies : throw new BrokerException(
            BrokerErrorCode.NotLeader, $"Another server leads partition {elsewhere.Value.Partition} of '{target.Name}'.")
        {
            Partition = elsewhere,
        };
    }

    // Started appends are awaited even if the client is gone, so that the audit log has their outcome.
    private static async Task<BrokerErrorCode> AppendAsync(HeldAppends appends, List<Copy> copies, ReplayRecordsResponse outcome)
    {
        AppendResult[] results = await Task.WhenAll([.. copies.Select(copy => appends.Append(copy.Target.Partition, copy.Batch))]);
        foreach ((Copy copy, AppendResult result) in copies.Zip(results))
        {
            if (result.Error == BrokerErrorCode.None)
            {
                outcome.Replayed++;
            }
            else
            {
                Fail(outcome, copy.Position, result.Message);
            }
        }
        return outcome.Replayed > 0 ? BrokerErrorCode.None : results[0].Error;
    }

    /// <summary>A record in a batch of its own, so that the target refuses only the records that it cannot take.</summary>
    private sealed record Copy(RecordAddress Position, TopicPartition Target, byte[] Batch);
}
