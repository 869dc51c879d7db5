using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Parsing;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Payloads;

/// <summary>Checks that produced records name registered schemas, and decode by them. Null keys and values always pass. Thread-safe.</summary>
internal sealed class PayloadCheck(CatalogKeeper keeper, SchemaParser parser, Counter<long> refusals, TimeProvider clock) : IPayloadCheck
{
    /// <summary>How long a batch waits for a read of the metadata. The default of Tail:WaitTimeout is longer.</summary>
    public static readonly TimeSpan CatchUpTimeMax = TimeSpan.FromSeconds(3);

    // A batch can name any number of large schemas, or have values that are slow to match.
    private static readonly TimeSpan BatchTimeMax = TimeSpan.FromSeconds(10);

    private volatile Task _overdue = Task.CompletedTask;

    /// <inheritdoc/>
    public AppendResult? Check(string topic, TopicConfig config, RecordReader records, bool hasOneSchema, bool hasCaughtUp)
    {
        // In this order: a catalog from before the keeper was complete may lack schemas.
        bool isComplete = hasCaughtUp || keeper.IsComplete;
        Catalog catalog = keeper.Current;
        PartCheck keys = new(catalog, parser, topic, config.KeySchemas, isKey: true),
            values = new(catalog, parser, topic, config.ValueSchemas, isKey: false);
        (bool hasKeys, bool hasValues) = (config.KeySchemas.NeedsId, config.ValueSchemas.NeedsId);
        bool mayBeSlow = config.KeySchemas.NeedsParsing || config.ValueSchemas.NeedsParsing;
        long began = mayBeSlow ? clock.GetTimestamp() : 0;
        for (int index = 0; (hasKeys || hasValues) && records.Read(); index++)
        {
            ref readonly Record record = ref records.Current;
            int switches = keys.Switches + values.Switches;
            PartProblem? problem = (hasKeys && !record.IsKeyNull ? keys.Check(record) : null)
                ?? (hasValues && !record.IsValueNull ? values.Check(record) : null);
            if (problem is null && mayBeSlow && (index % 16 == 15 || switches != keys.Switches + values.Switches)
                && clock.GetElapsedTime(began) > BatchTimeMax)
            {
                problem = new PartProblem($"was not checked within {BatchTimeMax.TotalSeconds} s. Send smaller batches.");
            }
            if (problem is not null)
            {
                return Refuse(index, problem, isComplete);
            }
            if (hasOneSchema && !mayBeSlow)
            {
                (hasKeys, hasValues) = (hasKeys && record.IsKeyNull, hasValues && record.IsValueNull);
            }
        }
        return null;
    }

    /// <inheritdoc/>
    public async Task<bool> TryCatchUpAsync()
    {
        // While the metadata hangs, more waiting batches would only hold back those behind them.
        if (!_overdue.IsCompleted)
        {
            return false;
        }
        Task read = keeper.ReadAsync();
        try
        {
            await read.WaitAsync(CatchUpTimeMax, clock);
            return true;
        }
        catch (Exception e) when (e is TimeoutException or BrokerException)
        {
            _overdue = read;
            return false;
        }
    }

    private AppendResult Refuse(int index, PartProblem problem, bool isComplete)
    {
        if (problem.Missing is { } key && !isComplete)
        {
            return AppendResult.Refused(
                BrokerErrorCode.Overloaded, $"This server cannot look up the schema with the {key}, because the metadata does not respond. Retry.");
        }
        refusals.Add(1);
        string message = AuditEvent.Shorten(problem.Message, 1000);
        return AppendResult.Refused(BrokerErrorCode.InvalidRecord, $"Record {index} of the batch {message}") with
        {
            InvalidRecords = [new InvalidRecord(index, message)],
        };
    }
}
