using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamHouse.WebConsole.Sessions;
using StreamHouse.WebConsole.Shell;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>Logs people in and out. These are plain forms, because only an HTTP response can set a cookie.</summary>
internal static class LoginEndpoints
{
    public const string LoginPath = "/login";
    public const string LogoutPath = "/logout";

    public static void MapLogin(this IEndpointRouteBuilder endpoints)
    {
        IConsoleHost host = endpoints.ServiceProvider.GetRequiredService<IConsoleHost>();
        LoginCookie cookie = endpoints.ServiceProvider.GetRequiredService<LoginCookie>();
        endpoints.MapGet(LoginPath, context => host.HasLogins ? ShowAsync(context, "", problem: null) : ContinueAsync(context, "/"));
        endpoints.MapPost(LoginPath, context => host.HasLogins ? LogInAsync(context, host, cookie) : ContinueAsync(context, "/"));
        endpoints.MapPost(LogoutPath, context => LogOutAsync(context, host, cookie));
    }

    private static async Task LogOutAsync(HttpContext context, IConsoleHost host, LoginCookie cookie)
    {
        cookie.Remove(context);
        await (cookie.Read(context) is not { } proof || await host.TryLogOutAsync(proof)
            ? ContinueAsync(context, LoginPath)
            : new RazorComponentResult<RefusalPage>(new
            {
                Title = "Only this browser is logged out",
                Text = "The server could not store the logout. Close your other tabs. A copy of the login works until it expires or the password changes.",
            })
            { StatusCode = StatusCodes.Status503ServiceUnavailable }.ExecuteAsync(context));
    }

    private static async Task LogInAsync(HttpContext context, IConsoleHost host, LoginCookie cookie)
    {
        IFormCollection form = await ReadFormAsync(context.Request);
        (string user, string token) = (form["user"].ToString(), form["token"].ToString().Trim());
        try
        {
            (string? name, string secret) = token.Length > 0 ? (null, token) : (user, form["password"].ToString());
            cookie.Write(context, await host.LogInAsync(context, name, secret));
        }
        catch (UnauthorizedAccessException e)
        {
            await ShowAsync(context, user, e.Message);
            return;
        }

        // Only a path of this site: a link must not lead from the login to another one.
        string next = context.Request.Query["next"].ToString();
        await ContinueAsync(context, next is ['/', not ('/' or '\\'), ..] && !next.AsSpan().ContainsAnyExceptInRange('!', '~') ? next : "/");
    }

    // Only the simple encoding is read, because a multipart form could store files.
    private static async Task<IFormCollection> ReadFormAsync(HttpRequest request)
    {
        try
        {
            return request.ContentType?.StartsWith("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase) == true
                ? await request.ReadFormAsync(request.HttpContext.RequestAborted) : FormCollection.Empty;
        }
        catch (InvalidDataException)
        {
            return FormCollection.Empty;
        }
    }

    private static Task ShowAsync(HttpContext context, string user, string? problem) =>
        new RazorComponentResult<LoginPage>(new { User = user, Problem = problem }).ExecuteAsync(context);

    private static Task ContinueAsync(HttpContext context, string path)
    {
        context.Response.StatusCode = StatusCodes.Status303SeeOther;
        context.Response.Headers.Location = path;
        return Task.CompletedTask;
    }
}
