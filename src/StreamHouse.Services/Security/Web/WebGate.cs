using StreamHouse.Contracts;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security.Limits;

namespace StreamHouse.Services.Security.Web;

/// <summary>Marks an endpoint that needs no login. Probes of load balancers cannot log in, and other servers prove themselves otherwise.</summary>
internal sealed record WithoutLogin;

/// <summary>Marks an endpoint whose requests wait while their caller is beyond a quota.</summary>
internal sealed record Metered(QuotaKind Kind);

/// <summary>
/// Stands before all endpoints of gRPC and HTTP. It logs the client in and keeps it within its limits, before anything reads the request's body.
/// </summary>
/// <param name="access">The server's access control.</param>
/// <param name="frontEnd">The protocol.</param>
/// <param name="hasFailed">Tells whether a response is an error.</param>
internal sealed class WebGate(AccessControl access, FrontEnd frontEnd, Func<HttpResponse, bool> hasFailed)
{
    // A longer wait is refused, because the client might time out without learning why.
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(5);

    // ASP.NET Core does much of a request's work on other threads, where it cannot be measured.
    private static readonly TimeSpan RequestTimeMin = TimeSpan.FromMicroseconds(100);

    /// <summary>Serves a request. A refusal is a <see cref="BrokerException"/>, which the front end turns into its response.</summary>
    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        EndpointMetadataCollection? marks = context.GetEndpoint()?.Metadata;
        if (marks?.GetMetadata<WithoutLogin>() is not null)
        {
            await next(context);
            return;
        }
        bool isFailure = true;
        try
        {
            Caller caller = await WebLogins.IdentifyAsync(context, access, frontEnd);
            context.Features.Set(caller);
            await WaitAsync(caller, QuotaKind.RequestTime, context.RequestAborted);
            if (marks?.GetMetadata<Metered>() is { } metered)
            {
                await WaitAsync(caller, metered.Kind, context.RequestAborted);
            }
            caller.ChargeTime(RequestTimeMin);
            long began = access.Clock.GetTimestamp();
            Task served = next(context);
            caller.ChargeTime(access.Clock.GetElapsedTime(began));
            await served;
            isFailure = hasFailed(context.Response);
        }
        finally
        {
            if (isFailure)
            {
                await Task.Delay(context.Brake().NoteFailure(), access.Clock);
            }
        }
    }

    private async ValueTask WaitAsync(Caller caller, QuotaKind kind, CancellationToken ct)
    {
        TimeSpan debt = caller.DebtOf(kind);
        if (debt > WaitMax)
        {
            throw new BrokerException(
                BrokerErrorCode.QuotaExceeded, $"The quota {kind.Name} is used up. Try again in {Math.Ceiling(debt.TotalSeconds)} s.");
        }
        if (debt > TimeSpan.Zero)
        {
            await Task.Delay(debt, access.Clock, ct);
        }
    }
}
