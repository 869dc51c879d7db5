using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using StreamHouse.WebConsole.Sessions;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>Keeps the proof of a login in the browser, encrypted.</summary>
internal sealed class LoginCookie(IDataProtectionProvider protection, IConsoleHost host)
{
    private readonly IDataProtector _protector = protection.CreateProtector("login");

    // Browsers send a cookie to all ports of a host. The name keeps the logins of two clusters apart.
    private readonly string _name = $"streamhouse-{Convert.ToHexStringLower(SHA256.HashData(host.SharedKey.Span), 0, 4)}";

    public string? Read(HttpContext context)
    {
        try
        {
            return context.Request.Cookies[_name] is { } value ? _protector.Unprotect(value) : null;
        }
        catch (Exception e) when (e is CryptographicException or FormatException)
        {
            return null;
        }
    }

    public void Write(HttpContext context, string proof) => context.Response.Cookies.Append(_name, _protector.Protect(proof), OptionsFor(context));

    public void Remove(HttpContext context) => context.Response.Cookies.Delete(_name, OptionsFor(context));

    // Behind a proxy that ends TLS, only the origin tells that the browser uses it.
    private static CookieOptions OptionsFor(HttpContext context) => new()
    {
        HttpOnly = true,
        SameSite = SameSiteMode.Lax,
        Secure = context.Request.IsHttps || context.Request.Headers.Origin.ToString().StartsWith("https:", StringComparison.Ordinal),
    };
}
