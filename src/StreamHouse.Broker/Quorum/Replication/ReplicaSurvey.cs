using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Quorum.Replicas;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Broker.Quorum.Replication;

/// <summary>Asks servers about their replicas, and answers such questions. Thread-safe.</summary>
/// <param name="table">This server's replicas. Null if it holds none.</param>
internal sealed partial class ReplicaSurvey(ReplicaTable? table, IPeerCalls? peers, Func<IReadOnlyList<long>, TailEnd[]> startUploads)
{
    /// <summary>See <see cref="BrokerPorts.HasParkedObjects"/>.</summary>
    public Func<Task<bool>>? HasParkedObjects { get; init; }

    /// <summary>Returns null if the server does not answer.</summary>
    public async Task<SurveyAnswer?> AskAsync(ClusterNode node, SurveyQuestion question, CancellationToken ct) =>
        node.Session.Holder == table?.Holder ? await AnswerAsync(question)
        : peers is not null
            && await peers.AskReplicasAsync(node, JsonSerializer.SerializeToUtf8Bytes(question, Json.Default.SurveyQuestion), ct) is { } answer
            ? JsonSerializer.Deserialize(answer, Json.Default.SurveyAnswer)
            : null;

    /// <summary>Asks servers what they have of a partition beyond its objects. The answer of a silent server is null.</summary>
    public Task<SurveyAnswer?[]> AskForLogsAsync(IEnumerable<ClusterNode> nodes, Lease row, CancellationToken ct)
    {
        SurveyQuestion question = new([], new SurveyedPartition(row.Partition.Topic.Value, row.Partition.Partition, row.EndOffset));
        return TaskWaits.AllAsync(nodes.Select(node => AskAsync(node, question, ct)));
    }

    /// <summary>
    /// Asks all holders. The silent ones cannot be reached, or their sessions have outlived their processes or their logs. The others tell whether
    /// they have parked objects.
    /// </summary>
    public async Task<(int[] Silent, bool HasParked)> CallHoldersAsync(IEnumerable<ClusterNode> servers, CancellationToken ct)
    {
        var answers = await TaskWaits.AllAsync(servers.Where(n => n.Session.Holder != 0).Select(
            async n => (n.Session.Holder, Answer: await AskAsync(n, new([]) { AsksForParked = true }, ct))));
        return (
            [.. answers.Where(a => a.Answer is null || (a.Answer.Holder ?? a.Holder) != a.Holder).Select(a => a.Holder)],
            answers.Any(a => a.Answer is { HasParked: true }));
    }

    public async Task<byte[]> AnswerAsync(byte[] question) => JsonSerializer.SerializeToUtf8Bytes(
        await AnswerAsync(JsonSerializer.Deserialize(question, Json.Default.SurveyQuestion)!), Json.Default.SurveyAnswer);

    private async Task<SurveyAnswer> AnswerAsync(SurveyQuestion question)
    {
        List<SurvivingLog> logs = [];
        if (question.Logs is { } wanted && table is not null)
        {
            foreach (ReplicaDriver driver in table.All.Where(
                d => d.Replica.Label.Partition == new TopicPartition(new(wanted.Topic), wanted.Partition)))
            {
                if (await driver.Replica.Raft.GetStatusAsync() is { } status && await driver.Replica.ReplayAsync() is { } whole)
                {
                    logs.Add(Describe(driver, status, whole.From(wanted.TieredEnd)));
                }
            }
        }
        return new SurveyAnswer([.. question.LagsOf.Select(group => table?.Find(group)?.Lags)], logs)
        {
            Holder = table?.Holder ?? 0,
            HasParked = question.AsksForParked && HasParkedObjects is { } look && await StorageFaults.TranslateAsync(look),
            Uploads = question.UploadsOf is { } groups ? startUploads(groups) : null,
        };
    }

    private static SurvivingLog Describe(ReplicaDriver driver, ReplicaStatus status, List<TailEntry> batches) => new(
        driver.Key.Holder, driver.Replica.Label.Group, status, driver.IsStuck, batches is [var first, ..] ? first.Epoch : -1,
        batches is [.., var last] ? last.EndOffset : -1,
        [.. batches.Where(b => new RecordBatchView(b.Batch.Span).IsTransactional)
            .Select(b => new RecordBatchView(b.Batch.Span).ProducerId).Distinct()]);

    [JsonSerializable(typeof(SurveyQuestion))]
    [JsonSerializable(typeof(SurveyAnswer))]
    private sealed partial class Json : JsonSerializerContext;
}

/// <param name="LagsOf">The groups whose lags the caller wants.</param>
/// <param name="Logs">The partition whose logs the caller wants.</param>
internal sealed record SurveyQuestion(IReadOnlyList<long> LagsOf, SurveyedPartition? Logs = null)
{
    /// <summary>The groups whose tails the leader should upload now.</summary>
    public IReadOnlyList<long>? UploadsOf { get; init; }

    public bool AsksForParked { get; init; }
}

internal sealed record SurveyedPartition(Guid Topic, int Partition, long TieredEnd);

/// <param name="Lags">For each group its lags, or null if the server does not lead it.</param>
internal sealed record SurveyAnswer(IReadOnlyList<ReplicaLag[]?> Lags, IReadOnlyList<SurvivingLog> Logs)
{
    public IReadOnlyList<TailEnd>? Uploads { get; init; }

    /// <summary>The log of the server that answers. 0 if it has none, and null from an older version.</summary>
    public int? Holder { get; init; }

    /// <summary>Whether it has parked objects, if the question asks that.</summary>
    public bool HasParked { get; init; }
}

/// <summary>The high watermark of a group, as the leader of an epoch has it.</summary>
internal sealed record TailEnd(long Group, long Epoch, long Offset);

/// <summary>What a replica's log has beyond the objects.</summary>
/// <param name="IsStuck">See <see cref="ReplicaDriver.IsStuck"/>.</param>
/// <param name="FirstEpoch">The epoch of the batch that begins at the objects' end. -1 if none does.</param>
/// <param name="Producers">The producers with batches of transactions.</param>
internal sealed record SurvivingLog(
    int Holder, long Group, ReplicaStatus Status, bool IsStuck, long FirstEpoch, long EndOffset, IReadOnlyList<long> Producers);
