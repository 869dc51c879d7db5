using StreamHouse.Contracts;
using StreamHouse.Contracts.Groups;

namespace StreamHouse.Services.Routing;

/// <summary>
/// Group calls that end when the server begins to stop. From then on it reads no requests, so the members that a rebalance waits for cannot join.
/// </summary>
internal static class GroupCalls
{
    /// <summary>
    /// See <see cref="IGroupCoordinator.JoinAsync"/>. Returns <see cref="BrokerErrorCode.ShuttingDown"/> when <paramref name="stopping"/> is cancelled.
    /// </summary>
    public static async Task<JoinResult> JoinAsync(this IGroupCoordinator groups, JoinRequest request, CancellationToken stopping, CancellationToken ct)
    {
        try
        {
            return await groups.JoinAsync(request, ct).WaitAsync(stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return new JoinResult
            {
                Error = BrokerErrorCode.ShuttingDown, Message = GroupErrors.MessageOf(BrokerErrorCode.ShuttingDown), MemberId = request.MemberId,
            };
        }
    }

    /// <summary>
    /// See <see cref="IGroupCoordinator.SyncAsync"/>. Returns <see cref="BrokerErrorCode.ShuttingDown"/> when <paramref name="stopping"/> is cancelled.
    /// </summary>
    public static async Task<SyncResult> SyncAsync(this IGroupCoordinator groups, SyncRequest request, CancellationToken stopping, CancellationToken ct)
    {
        try
        {
            return await groups.SyncAsync(request, ct).WaitAsync(stopping);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return new SyncResult { Error = BrokerErrorCode.ShuttingDown, Message = GroupErrors.MessageOf(BrokerErrorCode.ShuttingDown) };
        }
    }
}
