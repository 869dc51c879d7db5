using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.FrontEnds.Http.Answers;

/// <summary>The health of one store.</summary>
/// <param name="Name"><c>metadata</c> or <c>objectStore</c>.</param>
/// <param name="Status"><c>ok</c> or <c>failing</c>.</param>
/// <param name="Detail">The error, if the store fails.</param>
/// <param name="SecondsSinceSuccess">Time since the store last worked, if it fails.</param>
internal sealed record StoreStatus(string Name, string Status, string? Detail, long? SecondsSinceSuccess)
{
    /// <param name="report">The checks.</param>
    /// <param name="withDetails">Whether to quote errors. They may name hosts and buckets.</param>
    public static IReadOnlyList<StoreStatus> Of(HealthReport report, bool withDetails) =>
        [
            .. report.Checks.Select(c => new StoreStatus(
                c.Name, c.Error is null ? "ok" : "failing", withDetails || c.Error is null ? c.Error : "See streamctl status, or the server's log.",
                (long?)c.SinceSuccess?.TotalSeconds)),
        ];
}
