using System.Text.RegularExpressions;
using StreamHouse.Contracts;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Routing;

namespace StreamHouse.FrontEnds.Http.Problems;

/// <summary>Turns exceptions and the error statuses of routing into problem documents.</summary>
internal sealed partial class ProblemMiddleware(RequestDelegate next, ILoggerFactory logs)
{
    // Operators filter the log by this category.
    private readonly ILogger _log = logs.CreateLogger("StreamHouse.Server.Http.Problems.ProblemMiddleware");

    /// <summary>Detail of a response with status 415, from routing or from an endpoint.</summary>
    public const string UnsupportedType =
        "Set the header Content-Type: application/json. Records can also be application/x-ndjson or application/octet-stream.";

    private const int ClientClosedRequest = 499;
    private const string Unbound = "'${value}' is not a valid value for '${name}'. See /openapi/v1.json.";
    private const string Missing = "The parameter '${name}' is missing.";

    public async Task InvokeAsync(HttpContext context)
    {
        Problem? problem;
        try
        {
            await next(context);
            problem = OfStatus(context);
        }
        catch (Exception e) when (context.RequestAborted.IsCancellationRequested
            && e is OperationCanceledException or BrokerException { Code: BrokerErrorCode.ShuttingDown })
        {
            context.Response.StatusCode = ClientClosedRequest; // the client is gone; the status is for access logs
            return;
        }
        catch (Exception e) when (!context.Response.HasStarted)
        {
            problem = OfException(context, e);
        }
        if (problem is not null)
        {
            await problem.WriteAsync(context);
        }
    }

    private Problem OfException(HttpContext context, Exception exception)
    {
        switch (exception)
        {
            case BrokerException broker:
                // Each stop ends all waiting requests, which is no failure.
                if (HttpStatus.Of(broker.Code) >= StatusCodes.Status500InternalServerError && broker.Code != BrokerErrorCode.ShuttingDown)
                {
                    _log.RequestFailed(context.Request.Method, context.Request.Path, broker.Code, exception);
                }
                return Problem.Of(context, broker.Code, broker.Message) with
                {
                    Leader = broker.Partition is { } partition
                        ? context.RequestServices.GetRequiredService<IBroker>().FindLeader(partition, BoundListener.Http) : null,
                };
            case BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge } bad:
                return Problem.Of(
                    context, bad.StatusCode, BrokerErrorCode.InvalidRequest, "The request body is larger than Http:BodyBytesMax allows.");
            case BadHttpRequestException bad:
                string detail = MissingParameter().Replace(UnboundParameter().Replace(bad.Message, Unbound), Missing);
                return Problem.Of(context, bad.StatusCode, BrokerErrorCode.InvalidRequest, detail);
            default:
                _log.RequestFailed(context.Request.Method, context.Request.Path, BrokerErrorCode.Internal, exception);
                return Problem.Of(context, BrokerErrorCode.Internal, "The server failed unexpectedly. See its log for the cause.");
        }
    }

    // The framework's message names a .NET type.
    [GeneratedRegex("""^Failed to bind parameter "\S+ (?<name>\w+)" from "(?<value>.*)"\.$""", RegexOptions.Singleline)]
    private static partial Regex UnboundParameter();

    [GeneratedRegex("""^Required parameter "\S+ (?<name>\w+)" was not provided .*$""")]
    private static partial Regex MissingParameter();

    private static Problem? OfStatus(HttpContext context)
    {
        if (context.Response.HasStarted || context.Response.ContentType is not null)
        {
            return null;
        }
        string path = context.Request.Path;
        return context.Response.StatusCode switch
        {
            StatusCodes.Status404NotFound =>
                Problem.Of(
                    context, 404, BrokerErrorCode.InvalidRequest,
                    $"There is no page {path}. The start page / lists the guides, and /openapi/v1.json all paths of the API."),
            StatusCodes.Status405MethodNotAllowed =>
                Problem.Of(context, 405, BrokerErrorCode.InvalidRequest, $"{path} does not support {context.Request.Method}."),
            StatusCodes.Status415UnsupportedMediaType =>
                Problem.Of(context, 415, BrokerErrorCode.InvalidRequest, UnsupportedType),
            _ => null,
        };
    }
}

/// <summary>Adds the middleware in front of all endpoints.</summary>
internal sealed class ProblemStartupFilter : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app =>
    {
        app.UseMiddleware<ProblemMiddleware>();
        next(app);
    };
}
