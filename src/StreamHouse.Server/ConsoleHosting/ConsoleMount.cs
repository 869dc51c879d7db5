using System.Net.Mime;
using Microsoft.Net.Http.Headers;
using StreamHouse.FrontEnds.Http.Home;
using StreamHouse.Server.Guides;
using StreamHouse.WebConsole.Hosting;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.Server.ConsoleHosting;

/// <summary>
/// Routes the requests of browsers to the web console. They skip the API's login, because the console has its own. The first request builds the
/// console, so an unused console costs nothing.
/// </summary>
internal sealed class ConsoleMount(IConsoleHost host, ConsoleOptions options, IServiceProvider listener) : IAsyncDisposable
{
    private readonly Lazy<ConsoleSite> _site = new(() => new ConsoleSite(host, options, listener));

    public Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        if (context.GetEndpoint() is { } route && route.Metadata.GetMetadata<GuideRoute>() is not null && context.Request.Headers.Cookie.Count > 0)
        {
            return ServeGuideAsync(context, route.RequestDelegate!, next);
        }
        if (context.Request.Path != "/")
        {
            // A request that has matched a route of the API never reaches the console.
            return context.GetEndpoint() is null && ConsoleSite.Owns(context.Request.Path) ? _site.Value.ServeAsync(context) : next(context);
        }
        context.Response.Headers.Vary = HeaderNames.Accept;
        return HttpMethods.IsGet(context.Request.Method) && HomeEndpoints.PreferredType(context.Request.GetTypedHeaders()) == MediaTypeNames.Text.Html
            ? _site.Value.ServeAsync(context) : next(context);
    }

    public ValueTask DisposeAsync() => _site.IsValueCreated ? _site.Value.DisposeAsync() : ValueTask.CompletedTask;

    // The console links to the guides. Without this, the browser would ask for the password again, and keep it after a logout.
    private async Task ServeGuideAsync(HttpContext context, RequestDelegate guide, RequestDelegate next) =>
        await (await _site.Value.IsLoggedInAsync(context) ? guide(context) : next(context));
}
