using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Contracts.Transactions;
using StreamHouse.FrontEnds.Grpc.Groups;
using StreamHouse.FrontEnds.Grpc.Security;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Routing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Rights;
using GroupService = StreamHouse.FrontEnds.Grpc.Groups.GroupService;

namespace StreamHouse.FrontEnds.Grpc.Transactions;

/// <summary>Serves <c>streamhouse.v1.TransactionService</c>. It follows Kafka's transaction version 2: every end changes the epoch.</summary>
internal sealed class TransactionService(IBroker broker) : Rpc.V1.TransactionService.TransactionServiceBase
{
    /// <inheritdoc/>
    public override async Task<InitTransactionsResponse> Init(InitTransactionsRequest request, ServerCallContext context)
    {
        TransactionalIds.ThrowIfInvalid(request.TransactionalId);
        ProducerIdentity producer = await Changes(context).InitTransactionsAsync(
            request.TransactionalId, TimeSpan.FromMilliseconds(request.TimeoutMs), request.Present is null ? null : Read(request.Present),
            context.CancellationToken);
        return new InitTransactionsResponse { Producer = ToMessage(producer) };
    }

    /// <inheritdoc/>
    public override async Task<CommitTransactionOffsetsResponse> CommitOffsets(CommitTransactionOffsetsRequest request, ServerCallContext context)
    {
        TransactionalIds.ThrowIfInvalid(request.TransactionalId);
        GroupName.ThrowIfInvalid(request.Group);
        await OffsetCommits.LearnTopicsAsync(broker, request.Offsets);
        TransactionalCommit commit = new(
            request.TransactionalId, Read(request.Producer), request.Group, request.Member is null ? null : GroupService.IdentityOf(request.Member),
            [.. request.Offsets.Select(o => OffsetCommits.Read(o, broker.Require(o.Topic, Guid.Empty).Id))])
        {
            Begins = true,
        };
        IReadOnlyList<BrokerErrorCode> outcomes = await Changes(context).CommitOffsetsAsync(commit, context.CancellationToken);
        for (int i = 0; i < outcomes.Count; i++)
        {
            if (outcomes[i] != BrokerErrorCode.None)
            {
                // A member rejoins if its group is gone.
                BrokerErrorCode code = outcomes[i] == BrokerErrorCode.GroupNotFound ? BrokerErrorCode.UnknownMember : outcomes[i];
                string offset = $"The offset of '{request.Offsets[i].Topic}' partition {request.Offsets[i].Partition}";
                throw broker.Groups.Refuse(request.Group, code, $"{offset} was not added. {broker.Groups.Explain(request.Group, code)}");
            }
        }
        return new CommitTransactionOffsetsResponse();
    }

    /// <inheritdoc/>
    public override async Task<EndTransactionResponse> End(EndTransactionRequest request, ServerCallContext context)
    {
        TransactionalIds.ThrowIfInvalid(request.TransactionalId);
        ProducerIdentity next = await Changes(context).EndTransactionAsync(
            request.TransactionalId, Read(request.Producer), request.Commit, bumpsEpoch: true, context.CancellationToken);
        return new EndTransactionResponse { Producer = ToMessage(next) };
    }

    /// <inheritdoc/>
    public override async Task<DescribeTransactionResponse> Describe(DescribeTransactionRequest request, ServerCallContext context)
    {
        TransactionalIds.ThrowIfInvalid(request.TransactionalId);
        TransactionDescription? found = await broker.Transactions.DescribeAsync(request.TransactionalId, context.CancellationToken);
        return new DescribeTransactionResponse { Transaction = found is null ? null : ToMessage(found, context.Caller()) };
    }

    /// <inheritdoc/>
    public override async Task<ListTransactionsResponse> List(ListTransactionsRequest request, ServerCallContext context)
    {
        Caller caller = context.Caller();
        IReadOnlyList<TransactionDescription> all = await broker.Transactions.ListAsync(context.CancellationToken, request.OnlyUnfinished);
        return new ListTransactionsResponse
        {
            IsComplete = broker.Server.ForwardsAll,
            Transactions = { all.Where(t => caller.May(Right.DescribeTransaction, t.TransactionalId)).Select(t => ToMessage(t, caller)) },
        };
    }

    /// <inheritdoc/>
    public override async Task<AbortTransactionResponse> Abort(AbortTransactionRequest request, ServerCallContext context)
    {
        TransactionalIds.ThrowIfInvalid(request.TransactionalId);
        TransactionDescription? found = await broker.Transactions.DescribeAsync(request.TransactionalId, context.CancellationToken);
        if (found is not { State: Contracts.Transactions.TransactionState.Ongoing }
            || (request.HasStartedMs && request.StartedMs != found.StartedAt?.ToUnixTimeMilliseconds()))
        {
            throw new BrokerException(
                BrokerErrorCode.InvalidTransactionState, $"The transaction of '{request.TransactionalId}' is not open. Nothing was aborted.");
        }
        await Changes(context).AbortTransactionAsync(found.Producer, found.Partitions, context.CancellationToken);
        return new AbortTransactionResponse();
    }

    private static ProducerIdentity Read(TransactionProducer? producer) => producer is { Id: >= 0, Epoch: >= 0 and <= short.MaxValue }
        ? new ProducerIdentity(producer.Id, (short)producer.Epoch)
        : throw new BrokerException(BrokerErrorCode.InvalidRequest, "The request needs the producer that the last Init or End has returned.");

    private static TransactionProducer ToMessage(ProducerIdentity producer) => new() { Id = producer.Id, Epoch = producer.Epoch };

    private CheckedBroker Changes(ServerCallContext context) => new(broker, context.Caller());

    private Transaction ToMessage(TransactionDescription found, Caller caller)
    {
        Transaction message = new()
        {
            TransactionalId = found.TransactionalId,
            Producer = ToMessage(found.Producer),

            // The protocol uses the stored numbers. A test compares them.
            State = (Rpc.V1.TransactionState)(int)found.State,
            TimeoutMs = (int)found.Timeout.TotalMilliseconds,
        };
        if (found.StartedAt is { } started)
        {
            message.StartedMs = started.ToUnixTimeMilliseconds();
        }
        foreach (IGrouping<TopicId, TopicPartition> partitions in found.Partitions.GroupBy(p => p.Topic))
        {
            if (broker.Topics.Find(partitions.Key) is { } topic && caller.May(Right.DescribeTopic, topic.Name))
            {
                message.Topics.Add(new TopicPartitions { Topic = topic.Name, Partitions = { partitions.Select(p => p.Partition).Order() } });
            }
        }
        return message;
    }
}
