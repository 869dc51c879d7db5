using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Grpc.Errors;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Web;

namespace StreamHouse.FrontEnds.Grpc.Security;

/// <summary>
/// Puts the <see cref="WebGate"/> before the gRPC methods, so that a client without a login cannot make the server decode anything.
/// </summary>
internal static class GrpcGate
{
    private const string StatusHeader = "grpc-status";

    public static void UseGrpcGate(this WebApplication app)
    {
        // A call that fails before its first message has its status in the headers.
        WebGate gate = new(
            app.Services.GetRequiredService<AccessControl>(), FrontEnd.Grpc, static response => response.Headers[StatusHeader] is [not "0"]);
        app.Use(async (context, next) =>
        {
            try
            {
                await gate.ServeAsync(context, next);
            }
            catch (BrokerException e)
            {
                ErrorDetail detail = BrokerErrors.Detail(e.Code, e.Message);
                Refuse(context, (StatusCode)detail.GrpcStatus, detail.Message);
                context.Response.Headers[ErrorDetails.TrailerName] = Convert.ToBase64String(detail.ToByteArray());
            }
            catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
            {
                // The client is gone.
            }
        });
    }

    /// <summary>Ends a call that the gRPC library has not seen.</summary>
    public static void Refuse(HttpContext context, StatusCode status, string message)
    {
        context.Response.ContentType = "application/grpc";
        context.Response.Headers[StatusHeader] = ((int)status).ToString(CultureInfo.InvariantCulture);
        context.Response.Headers["grpc-message"] = Uri.EscapeDataString(message);
    }

    /// <summary>Returns who makes a call.</summary>
    public static Caller Caller(this ServerCallContext context) => context.GetHttpContext().Caller();
}
