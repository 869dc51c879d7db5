using StreamHouse.FrontEnds.Http.Answers;

namespace StreamHouse.FrontEnds.Http.Status;

/// <summary>Response of a successful health check.</summary>
/// <param name="Status"><c>live</c>, <c>ready</c>, or <c>degraded</c> if the object store fails but some topics still accept records.</param>
/// <param name="Checks">The health of each store. Missing for liveness.</param>
internal sealed record Health(string Status, IReadOnlyList<StoreStatus>? Checks = null);
