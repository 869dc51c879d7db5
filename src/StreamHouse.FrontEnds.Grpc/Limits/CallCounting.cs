using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace StreamHouse.FrontEnds.Grpc.Limits;

/// <summary>Counts each open call in the memory of its connection, and keeps the call open until a large response is sent.</summary>
internal sealed class CallCounting : IStartupFilter
{
    /// <summary>An estimate of the objects of a call, without its messages.</summary>
    private const int CallBytes = 8 * 1024;

    private const int UnsentBytesMax = 64 * 1024;

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(ServeAsync));

    private static async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        ConnectionPool pool = context.Features.GetRequiredFeature<ConnectionPool>();
        pool.Add(CallBytes);
        try
        {
            await next(context);

            // The gRPC library ends a unary call before its response is sent. Wait here, so that the response stays in the budget.
            PipeWriter response = context.Response.BodyWriter;
            if (response.CanGetUnflushedBytes && response.UnflushedBytes > UnsentBytesMax)
            {
                await response.FlushAsync(CancellationToken.None);
            }
        }
        finally
        {
            pool.Add(-CallBytes);
        }
    }
}
