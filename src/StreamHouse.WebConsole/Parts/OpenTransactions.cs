using StreamHouse.Client;

namespace StreamHouse.WebConsole.Parts;

/// <summary>Finds out what open transactions hold back. A list of transactions lacks their partitions.</summary>
internal static class OpenTransactions
{
    private const int DescribedMax = 25;

    /// <summary>Describes those that have been open the longest, the oldest first.</summary>
    public static async Task<List<TransactionInfo>> DescribeOldestAsync(Admin admin, IEnumerable<TransactionInfo> listed, CancellationToken ct)
    {
        IEnumerable<TransactionInfo> oldest = listed.Where(IsOpen).OrderBy(row => row.StartedAt).Take(DescribedMax);
        TransactionInfo?[] described = await Task.WhenAll(oldest.Select(row => admin.DescribeTransactionAsync(row.TransactionalId, ct)));
        return [.. described.OfType<TransactionInfo>().Where(IsOpen)];
    }

    public static bool IsOpen(TransactionInfo row) => row.State == TransactionState.Ongoing;

    public static List<string> TopicsOf(TransactionInfo row) => [.. row.Partitions.Select(p => p.Topic).Distinct().Order(StringComparer.Ordinal)];
}
