using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Server.Http.Status;

/// <summary>Response of a successful health check.</summary>
/// <param name="Status"><c>live</c>, <c>ready</c>, or <c>degraded</c> if the object store fails but some topics still accept records.</param>
/// <param name="Checks">The health of each store. Missing for liveness.</param>
internal sealed record Health(string Status, IReadOnlyList<StoreStatus>? Checks = null);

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
