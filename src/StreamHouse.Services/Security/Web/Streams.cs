using Microsoft.AspNetCore.Http.Features;
using StreamHouse.Contracts;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Services.Security.Web;

/// <summary>Rights and quotas of gRPC and HTTP requests that last long. The <see cref="WebGate"/> only sees their beginning.</summary>
internal static class Streams
{
    // A waiting stream notices a changed quota after this time.
    private static readonly TimeSpan Slice = TimeSpan.FromSeconds(1);

    /// <summary>Returns the brake of a request's connection.</summary>
    public static FailureBrake Brake(this HttpContext context) => context.Features.GetRequiredFeature<WebConnection>().Brake;

    /// <summary>Checks that the login is still valid.</summary>
    /// <exception cref="BrokerException">A retriable error, because a client with a new token can continue.</exception>
    public static void ThrowIfEnded(this Caller caller)
    {
        if (caller.HasEnded)
        {
            throw new BrokerException(BrokerErrorCode.Overloaded, "The login has expired, or its user was removed. Log in again.");
        }
    }

    /// <summary>Checks again what a request needed at its beginning. Call it before sending what was read after a wait.</summary>
    public static void DemandStill(this Caller caller, Right right, string name = Acl.ClusterName)
    {
        caller.ThrowIfEnded();
        caller.Demand(right, name);
    }

    /// <summary>Waits until the caller is within a quota again.</summary>
    /// <returns>False if that takes longer than <paramref name="waitMax"/>.</returns>
    public static async ValueTask<bool> WaitForQuotaAsync(this Caller caller, QuotaKind kind, TimeSpan waitMax, CancellationToken ct)
    {
        // Others may share the quota. The stream does not wait for debt that they add meanwhile, or it might never get its turn.
        TimeSpan left = caller.DebtOf(kind);
        while (left > TimeSpan.Zero && waitMax > TimeSpan.Zero)
        {
            TimeSpan wait = Min(Min(left, waitMax), Slice);
            await Task.Delay(wait, caller.Access.Clock, ct);
            (left, waitMax) = (Min(left - wait, caller.DebtOf(kind)), waitMax - wait);
        }
        return left <= TimeSpan.Zero;
    }

    private static TimeSpan Min(TimeSpan one, TimeSpan other) => one < other ? one : other;
}
