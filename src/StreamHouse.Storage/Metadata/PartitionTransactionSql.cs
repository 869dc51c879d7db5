using System.Globalization;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Storage.Metadata;

/// <summary>The transactions of partitions: the table <c>aborted_transactions</c> and the column <c>partition_leases.open_transactions</c>.</summary>
internal static class PartitionTransactionSql
{
    private const string OnePartition = "topic_id = @topic AND partition = @partition";

    /// <summary>Formats open transactions as "producer:epoch:offset", with commas between them.</summary>
    public static string Format(IReadOnlyList<OpenTransaction> open) =>
        string.Join(',', open.Select(t => string.Create(CultureInfo.InvariantCulture, $"{t.ProducerId}:{t.Epoch}:{t.FirstOffset}")));

    public static OpenTransaction[] Parse(string column) => column.Length == 0 ? [] : Array.ConvertAll(column.Split(','), static text =>
    {
        long[] numbers = Array.ConvertAll(text.Split(':'), static n => long.Parse(n, CultureInfo.InvariantCulture));
        return new OpenTransaction(numbers[0], (short)numbers[1], numbers[2]);
    });

    /// <summary>Lists the aborted transactions of slices, each with its partition.</summary>
    public static (TopicPartition Partition, AbortedRow Row)[] AbortedOf(IEnumerable<SliceCommit> slices) =>
        [.. slices.SelectMany(s => (s.Transactions?.Aborted ?? []).Select(row => (s.Partition, row)))];

    public static void InsertAborted(SqlSession session, IEnumerable<SliceCommit> slices) => session.ExecuteMany(
        """
        INSERT INTO aborted_transactions (topic_id, partition, last_offset, producer_id, first_offset, stable_offset)
        VALUES (@topic, @partition, @last, @producer, @first, @stable)
        """,
        AbortedOf(slices), ["@topic", "@partition", "@last", "@producer", "@first", "@stable"],
        (aborted, values) =>
        {
            values[0] = aborted.Partition.Topic.Value;
            values[1] = aborted.Partition.Partition;
            values[2] = aborted.Row.Transaction.LastOffset;
            values[3] = aborted.Row.Transaction.ProducerId;
            values[4] = aborted.Row.Transaction.FirstOffset;
            values[5] = aborted.Row.StableOffset;
        });

    // The inner query finds the first row after which no transaction can begin in the range. Without it, a read would scan all later rows.
    public static List<AbortedTransaction> ListAborted(SqlSession session, TopicPartition partition, long fromOffset, long toOffset) => session.Query(
        $"""
        SELECT producer_id, first_offset, last_offset FROM aborted_transactions
         WHERE {OnePartition} AND last_offset >= @from AND first_offset < @to AND last_offset < coalesce(
               (SELECT last_offset FROM aborted_transactions WHERE {OnePartition} AND last_offset >= @to AND stable_offset >= @to
                 ORDER BY last_offset LIMIT 1), 9223372036854775807)
         ORDER BY first_offset
        """,
        static row => new AbortedTransaction(row.Long(0), row.Long(1), row.Long(2)),
        ("@topic", partition.Topic.Value), ("@partition", partition.Partition), ("@from", fromOffset), ("@to", toOffset));

    /// <summary>Removes aborted transactions that end below their partition's log start.</summary>
    public static void Prune(SqlSession session, int limit) => session.ExecuteMany(
        $"DELETE FROM aborted_transactions WHERE {OnePartition} AND last_offset = @last",
        session.Query(
            """
            SELECT a.topic_id, a.partition, a.last_offset FROM partition_leases l CROSS JOIN aborted_transactions a
             WHERE l.aborted_end_offset > 0 AND a.topic_id = l.topic_id AND a.partition = l.partition AND a.last_offset < l.log_start_offset
             LIMIT @limit
            """,
            static row => (row.Guid(0), row.Int(1), row.Long(2)), ("@limit", limit)),
        ["@topic", "@partition", "@last"], static (row, values) => (values[0], values[1], values[2]) = row);
}
