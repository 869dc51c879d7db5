using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka.Configs;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Topics;

/// <summary>Creates topics, or only validates the request. Each topic succeeds or fails separately.</summary>
internal sealed class CreateTopicsHandler(IBroker broker, KafkaOptions options) : IKafkaHandler<CreateTopicsRequest, CreateTopicsResponse>
{
    // Clients of this version or later know the error for a used-up quota (KIP-599).
    private const short QuotaVersion = 6;

    // Other changes of topics wait during a turn.
    private const int TopicsPerTurnMax = 1000;

    public async ValueTask<CreateTopicsResponse> HandleAsync(CreateTopicsRequest request, KafkaCall call)
    {
        await broker.ReadTopicsAsync();
        CheckedBroker changes = new(broker, call.Caller) { IsLenient = call.Version < QuotaVersion };
        List<CreateTopicsResponse.Topic> answers = [];
        Dictionary<short, int> factors = [];
        foreach (IGrouping<string, CreateTopicsRequest.Topic>[] turn in request.Topics.GroupBy(t => t.Name).Chunk(TopicsPerTurnMax))
        {
            List<Prepared> prepared = [];
            foreach (IGrouping<string, CreateTopicsRequest.Topic> asked in turn)
            {
                CreateTopicsResponse.Topic answer = new() { Name = asked.Key };
                (answer.ErrorCode, answer.ErrorMessage) = await PartFailure.OfAsync(async () => prepared.Add(asked.Count() == 1
                    ? await PrepareAsync(asked.First(), answer, factors, changes, call)
                    : throw new BrokerException(BrokerErrorCode.InvalidRequest, $"The request names the topic '{asked.Key}' {asked.Count()} times.")));
                answers.Add(answer);
            }
            IReadOnlyList<Task<CreatedTopic>> created = changes.CreateTopics(prepared.Select(p => p.Topic), request.ValidateOnly, CancellationToken.None);
            foreach ((Prepared topic, Task<CreatedTopic> creation) in prepared.Zip(created))
            {
                (topic.Answer.ErrorCode, topic.Answer.ErrorMessage) =
                    await PartFailure.OfAsync(() => FinishAsync(topic, creation, request.ValidateOnly, changes, call));
            }
        }
        return new CreateTopicsResponse { Topics = [.. answers] };
    }

    public CreateTopicsResponse Refuse(CreateTopicsRequest request, KafkaErrorCode error, string message) => new()
    {
        Topics = [.. request.Topics.Select(t => new CreateTopicsResponse.Topic { Name = t.Name, ErrorCode = error, ErrorMessage = message })],
    };

    private async Task<Prepared> PrepareAsync(
        CreateTopicsRequest.Topic asked, CreateTopicsResponse.Topic answer, Dictionary<short, int> factors, CheckedBroker changes, KafkaCall call)
    {
        call.Caller.Demand(RightTo.CreateTopic, asked.Name);

        // Kafka's order: the name, an existing topic, the settings, the partitions. Many programs create their topics at each start.
        TopicName.ThrowIfInvalid(asked.Name);
        if (broker.Topics.Find(asked.Name) is not null)
        {
            throw new BrokerException(BrokerErrorCode.TopicAlreadyExists, $"Topic '{asked.Name}' already exists.");
        }
        (TopicConfig config, Durability? durability) = KafkaTopicConfig.ForNewTopic(asked.Configs.Select(c => KeyValuePair.Create(c.Name, c.Value)));
        int? partitions = PartitionsOf(asked, out int[][]? lists);
        bool isQuorum = (durability ?? broker.TopicAdmin.DurabilityDefault) == Durability.Quorum;
        IReadOnlyList<string>? agents = isQuorum || lists is null ? null : ReplicaAssignments.FindAgents(broker, lists, options.NodeId);
        int? factor = !isQuorum || asked.ReplicationFactor == -1 ? null
            : durability is null ? await CapFactorAsync(changes, asked, partitions, config, factors) : asked.ReplicationFactor;
        return new(new(asked.Name, partitions, durability, config, new ReplicaRequest(factor, isQuorum ? lists : null)), agents, answer);
    }

    private async Task FinishAsync(Prepared prepared, Task<CreatedTopic> creation, bool validateOnly, CheckedBroker changes, KafkaCall call)
    {
        (_, IReadOnlyList<string>? agents, CreateTopicsResponse.Topic answer) = prepared;
        (TopicDescription topic, int? factor) = await creation;
        if (!validateOnly)
        {
            await ReplicaAssignments.MoveAsync(changes, topic, 0, agents);
        }
        // Like Kafka, give a topic that is only validated an id that no topic has.
        answer.TopicId = validateOnly ? Guid.NewGuid() : topic.Id.Value;
        if (!call.Caller.May(Right.DescribeTopicSettings, topic.Name))
        {
            answer.TopicConfigErrorCode = KafkaErrorCode.TopicAuthorizationFailed;
            return;
        }
        answer.NumPartitions = topic.Partitions;
        answer.ReplicationFactor = (short)(factor ?? ReplicaAssignments.ReplicationFactor);
        answer.Configs = [.. KafkaTopicConfig.Describe(topic, broker.TopicAdmin.DurabilityDefault).Select(s => new CreateTopicsResponse.Setting
        {
            Name = s.Name, Value = s.Value, ReadOnly = s.ReadOnly, ConfigSource = (sbyte)s.Source,
        })];
    }

    // Topics of the default durability have always accepted any factor, and many programs ask for three. They get the most that the cluster can give.
    private static async Task<int> CapFactorAsync(
        CheckedBroker changes, CreateTopicsRequest.Topic asked, int? partitions, TopicConfig config, Dictionary<short, int> known)
    {
        if (known.TryGetValue(asked.ReplicationFactor, out int capped))
        {
            return capped;
        }
        for (int factor = Math.Min((int)asked.ReplicationFactor, PartitionReplicas.FactorMax); factor > 1; factor--)
        {
            PartFailure trial = await PartFailure.OfAsync(() => changes.CreateTopicAsync(
                asked.Name, partitions, durability: null, config, new ReplicaRequest(factor), dryRun: true, CancellationToken.None));
            if (trial.Code != KafkaErrorCode.InvalidReplicationFactor)
            {
                return trial.Code == KafkaErrorCode.None ? known[asked.ReplicationFactor] = factor : factor;
            }
        }
        return known[asked.ReplicationFactor] = 1;
    }

    // Returns null for the server's default.
    private static int? PartitionsOf(CreateTopicsRequest.Topic asked, out int[][]? lists)
    {
        lists = null;
        if (asked.Assignments.Length == 0)
        {
            ReplicaAssignments.CheckFactor(asked.ReplicationFactor);
            return asked.NumPartitions == -1 ? null : asked.NumPartitions;
        }
        if (asked.NumPartitions != -1 || asked.ReplicationFactor != -1)
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidRequest,
                "A request that assigns partitions to brokers must have -1 as number of partitions and as replication factor.");
        }
        CreateTopicsRequest.Assignment[] ordered = [.. asked.Assignments.OrderBy(a => a.PartitionIndex)];
        for (int i = 0; i < ordered.Length; i++)
        {
            if (ordered[i].PartitionIndex != i)
            {
                throw new PartRefusedException(
                    KafkaErrorCode.InvalidReplicaAssignment,
                    $"Assigned partitions must be numbered from 0 without gaps or duplicates, but {ordered[i].PartitionIndex} is in place of {i}.");
            }
        }
        lists = Array.ConvertAll(ordered, a => a.BrokerIds);
        return ordered.Length;
    }

    private sealed record Prepared(WantedTopic Topic, IReadOnlyList<string>? Agents, CreateTopicsResponse.Topic Answer);
}
