using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Services.Routing;

namespace StreamHouse.Services.Security.Audit;

/// <summary>Writes audit events to a topic with one partition. It creates the topic when the first event comes.</summary>
/// <param name="broker">This server.</param>
/// <param name="agentGroup">The server's agent group. Each has its own topic, because servers cannot reach those of other groups.</param>
/// <param name="sendTo">Sends a batch to the agent that leads the topic. That one calls <see cref="AppendAsync"/>.</param>
/// <param name="clock">The clock.</param>
internal sealed class AuditTopic(
    IBroker broker, string agentGroup, Func<ClusterNode, ReadOnlyMemory<byte>, CancellationToken, Task> sendTo, TimeProvider clock)
    : IAuditTarget
{
    public const string BaseName = "__audit";

    private static readonly TopicConfig Config = TopicConfig.Parse([KeyValuePair.Create("retention.ms", "7776000000")]);

    public string Name { get; } = agentGroup.Length == 0 ? BaseName : $"{BaseName}.{agentGroup}";

    /// <summary>Whether this is the audit topic of any agent group.</summary>
    public static bool Is(string topic) =>
        topic.StartsWith(BaseName, StringComparison.Ordinal) && (topic.Length == BaseName.Length || topic[BaseName.Length] == '.');

    public async Task WriteAsync(IReadOnlyList<byte[]> lines, CancellationToken ct)
    {
        using RecordBatchBuilder builder = new();
        foreach (byte[] line in lines)
        {
            builder.Add(clock.GetUtcNow().ToUnixTimeMilliseconds(), OptionalBytes.Null, line.AsSpan());
        }
        byte[] batch = builder.Build(RecordBatchOptions.Default).ToArray();

        // Agents forward nothing by themselves. API servers do.
        TopicPartition partition = await FindAsync(ct);
        ClusterNode? leader = broker.Server.ForwardsAll ? null : broker.Cluster.View?.LeaderOf(partition).Node;
        await (leader is null || leader.Incarnation == broker.Server.Incarnation ? AppendAsync(batch, ct) : sendTo(leader, batch, ct));
    }

    /// <summary>Appends a batch on this server, and waits until it is durable.</summary>
    public async Task AppendAsync(ReadOnlyMemory<byte> batch, CancellationToken ct)
    {
        TopicPartition partition = await FindAsync(ct);
        SharedBuffer buffer = broker.Buffers.Rent(batch.Length);
        Task<AppendResult> append;
        try
        {
            batch.Span.CopyTo(buffer.Span);
            append = broker.Partitions.Append(new AppendRequest(partition, new BufferSlice(buffer, 0, batch.Length), Acks.All));
        }
        finally
        {
            buffer.Release();
        }
        if (await append.WaitAsync(ct) is { Error: not BrokerErrorCode.None } refused)
        {
            throw new BrokerException(refused.Error, refused.Message ?? refused.Error.ToString());
        }
    }

    private async Task<TopicPartition> FindAsync(CancellationToken ct)
    {
        await broker.LearnAsync(Name);
        try
        {
            // In objects, the log needs no recovery after a lost majority.
            Durability? durability = broker.Cluster.View is null ? null : Durability.Object;
            return new TopicPartition((broker.Topics.Find(Name) ?? await broker.TopicAdmin.CreateAsync(Name, 1, durability, Config, ct)).Id, 0);
        }
        catch (BrokerException e) when (e.Code == BrokerErrorCode.TopicAlreadyExists)
        {
            // Another server was faster.
            await broker.LearnAsync(Name);
            return new TopicPartition((broker.Topics.Find(Name) ?? throw new BrokerException(e.Code, e.Message, e)).Id, 0);
        }
    }
}
