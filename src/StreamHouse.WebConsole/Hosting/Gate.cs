using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using StreamHouse.WebConsole.Sessions;
using StreamHouse.WebConsole.Shell;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>Guards all routes of the console. It keeps other sites out, asks for a login, and limits the open tabs.</summary>
internal sealed class Gate(IConsoleHost host, ConsoleOptions options, LoginCookie cookie)
{
    /// <summary>The path of the WebSockets.</summary>
    public const string Circuits = "/_blazor";

    // MudBlazor uses style attributes, and its snackbars have style elements. Those cannot load or run anything under this policy.
    private const string SecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; "
        + "img-src 'self' data:; connect-src 'self'; form-action 'self'; base-uri 'self'; frame-ancestors 'none'";

    // A tab that has lost its connection asks here whether it can come back.
    private const string Probe = Assets.Root + "/probe";

    // Blazor asks here for further scripts. There are none.
    private const string Initializers = Circuits + "/initializers";

    private const int BodyBytesMax = 32 * 1024;

    private readonly HashSet<string> _hosts = new(
        options.Hosts.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries), StringComparer.OrdinalIgnoreCase);

    private int _tabs;

    public async Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        HttpRequest request = context.Request;
        Protect(context);
        bool isCircuit = request.Path.StartsWithSegments(Circuits, out PathString rest);
        bool isPublic = request.Path == Initializers || (request.Path.StartsWithSegments(Assets.Root) && request.Path != Probe);
        bool isRead = (isPublic || !isCircuit) && (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method));
        if (!isRead && !IsFromOwnPage(request))
        {
            await RefuseAsync(
                context, StatusCodes.Status403Forbidden, "This request comes from another site",
                "If a proxy changes the header Host, add the console's public name to the setting Console:Hosts.");
        }
        else if (request.Path == LoginEndpoints.LoginPath || request.Path == LoginEndpoints.LogoutPath || (isRead && isPublic))
        {
            await next(context);
        }
        else if (!isRead && !(isCircuit && rest.Value is null or "" or "/disconnect" or "/disconnect/"))
        {
            // That includes SignalR's negotiation, which would keep state for a later request.
            context.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        }
        else if (await AdmitAsync(context, isPage: isRead && request.Path != Probe))
        {
            await (!isCircuit ? ServePageAsync(context, next) : rest.HasValue ? next(context) : ServeTabAsync(context, next));
        }
    }

    private static void Protect(HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentSecurityPolicy = SecurityPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-cache, no-store";
        headers["Referrer-Policy"] = "same-origin";
        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body && !HttpMethods.IsConnect(context.Request.Method)
            && context.Request.Path != Circuits)
        {
            body.MaxRequestBodySize = BodyBytesMax;
        }
    }

    private static Task RefuseAsync(HttpContext context, int status, string title, string text) =>
        new RazorComponentResult<RefusalPage>(new { Title = title, Text = text }) { StatusCode = status }.ExecuteAsync(context);

    // Browsers let any site open a WebSocket or post a form, with the person's cookies. They name that site in the header Origin.
    private bool IsFromOwnPage(HttpRequest request) => Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out Uri? origin)
        && (string.Equals(origin.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase) || _hosts.Contains(origin.Authority));

    // Another site can point its own name at this server (DNS rebinding). It gets no cookie and no valid certificate that way.
    private bool IsOwnName(HttpRequest request) => request.IsHttps || IPAddress.TryParse(request.Host.Host, out _)
        || request.Host.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
        || _hosts.Contains(request.Host.Host) || _hosts.Contains(request.Host.Value ?? "");

    private async Task<bool> AdmitAsync(HttpContext context, bool isPage)
    {
        IConsoleUser? user = await host.AdmitAsync(context, cookie.Read(context));
        if (user is not null && (user.Name is not null || IsOwnName(context.Request)))
        {
            context.User = new ClaimsPrincipal(new ConsoleIdentity(user));
            return true;
        }
        if (!host.HasLogins)
        {
            await RefuseAsync(
                context, StatusCodes.Status403Forbidden, "The console does not know this name",
                $"Open it by localhost or by an IP address, or add {context.Request.Host} to the setting Console:Hosts.");
        }
        else if (isPage)
        {
            context.Response.Redirect(LoginEndpoints.LoginPath + QueryString.Create("next", context.Request.GetEncodedPathAndQuery()));
        }
        else
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
        }
        return false;
    }

    private Task ServePageAsync(HttpContext context, RequestDelegate next)
    {
        if (Volatile.Read(ref _tabs) >= options.TabsMax)
        {
            return RefuseTabAsync(context);
        }
        if (context.Request.Path != Probe)
        {
            return next(context);
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
        return Task.CompletedTask;
    }

    // The request lasts as long as its WebSocket, and a WebSocket carries one circuit.
    private async Task ServeTabAsync(HttpContext context, RequestDelegate next)
    {
        try
        {
            await (Interlocked.Increment(ref _tabs) <= options.TabsMax ? next(context) : RefuseTabAsync(context));
        }
        finally
        {
            Interlocked.Decrement(ref _tabs);
        }
    }

    private Task RefuseTabAsync(HttpContext context) => RefuseAsync(
        context, StatusCodes.Status503ServiceUnavailable, "Too many tabs are open",
        $"This server serves {options.TabsMax} tabs at once. Close one and load this page again, or raise the setting Console:TabsMax.");
}
