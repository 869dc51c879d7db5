using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Transactions;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Metadata;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.FrontEnds.Kafka.Transactions;

/// <summary>Lists the transactional ids that this server coordinates, because clients ask every server of a cluster.</summary>
internal sealed class ListTransactionsHandler(IBroker broker, BrokerDirectory directory, TimeProvider clock)
    : IKafkaHandler<ListTransactionsRequest, ListTransactionsResponse>
{
    private const int PatternLengthMax = 1000;

    // No id is ever in the last two of Kafka's states.
    private static readonly string[] States = [.. Enum.GetNames<TransactionState>(), "Dead", "PrepareEpochFence"];

    public async ValueTask<ListTransactionsResponse> HandleAsync(ListTransactionsRequest request, KafkaCall call)
    {
        Regex? pattern = Parse(request.TransactionalIdPattern);
        IReadOnlyList<TransactionDescription> all;
        try
        {
            all = await broker.Transactions.ListAsync(call.Client.Closed);
        }
        catch (BrokerException e)
        {
            return Refuse(request, KafkaErrors.OfGroup(e.Code), e.Message);
        }

        // An API server knows all ids. It lists only those for which FindCoordinator returns this server.
        BrokerList brokers = await directory.ListAsync(call.Client);
        HashSet<string> states = [.. request.StateFilters];
        HashSet<long> producers = [.. request.ProducerIdFilters];
        DateTimeOffset now = clock.GetUtcNow();
        bool IsWanted(TransactionDescription t) =>
            (!broker.Server.ForwardsAll || brokers.FindCoordinator(broker.Transactions.ShardOf(t.TransactionalId))?.Id == brokers.Self.Id)
            && (states.Count == 0 || states.Contains(t.State.ToString()))
            && (producers.Count == 0 || producers.Contains(t.Producer.Id))
            && (request.DurationFilter < 0 || (now - t.StartedAt)?.TotalMilliseconds >= request.DurationFilter)
            && call.Caller.May(Right.DescribeTransaction, t.TransactionalId)
            && pattern?.IsMatch(t.TransactionalId) != false;
        return new ListTransactionsResponse
        {
            UnknownStateFilters = [.. states.Except(States)],
            TransactionStates = [.. all.Where(IsWanted).Select(t => new ListTransactionsResponse.Transaction
            {
                TransactionalId = t.TransactionalId, ProducerId = t.Producer.Id, TransactionState = t.State.ToString(),
            })],
        };
    }

    public ListTransactionsResponse Refuse(ListTransactionsRequest request, KafkaErrorCode error, string message) => new() { ErrorCode = error };

    // The pattern must match the whole id. Without backtracking, the time of a match grows only with the length of the id.
    private static Regex? Parse(string? pattern)
    {
        try
        {
            return string.IsNullOrEmpty(pattern) ? null
                : pattern.Length <= PatternLengthMax ? new Regex($@"\A(?:{pattern})\z", RegexOptions.NonBacktracking | RegexOptions.CultureInvariant)
                : throw new NotSupportedException($"A pattern may have {PatternLengthMax} characters.");
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new PartRefusedException(KafkaErrorCode.InvalidRegularExpression, e.Message);
        }
    }
}
