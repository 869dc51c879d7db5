using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text.RegularExpressions;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>Sends the requests of other sites and of attackers to the console.</summary>
public sealed class ConsoleGateTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    private string Origin => Fixture.Server.Http.GetLeftPart(UriPartial.Authority);

    [Fact]
    public async Task Cookie_opens_the_console_and_the_guides_but_not_the_api()
    {
        using HttpClient http = Connect(Fixture.Server.Http);
        (await http.GetAsync("/topics?a=b")).Headers.Location!.ToString().ShouldBe("/login?next=%2Ftopics%3Fa%3Db");
        (await http.GetAsync("/guides/use/console")).StatusCode.ShouldBe(HttpStatusCode.Unauthorized);

        HttpResponseMessage login = await LogInAsync(http, "admin", "admin-secret", "?next=//evil.example");
        login.Headers.Location!.ToString().ShouldBe("/");
        string cookie = login.Headers.GetValues("Set-Cookie").Single();
        cookie.ShouldContain("samesite=lax; httponly");
        http.DefaultRequestHeaders.Add("Cookie", cookie.Split(';')[0]);

        (await http.GetAsync("/")).Headers.GetValues("Content-Security-Policy").Single().ShouldStartWith("default-src 'none'; script-src 'self';");
        (await http.GetAsync("/guides/use/console")).StatusCode.ShouldBe(HttpStatusCode.OK);
        foreach (string path in (string[])["/v1/topics", "/metrics", "/openapi/v1.json", "/_console/..%2Fv1/topics", "/guides/../v1/audit"])
        {
            (await http.GetAsync(path)).StatusCode.ShouldBeOneOf([HttpStatusCode.Unauthorized, HttpStatusCode.NotFound], path);
        }

        (await OpenSocketAsync(Origin, cookie)).ShouldBe(HttpStatusCode.SwitchingProtocols);
        (await OpenSocketAsync("http://evil.example", cookie)).ShouldBe(HttpStatusCode.Forbidden);
        (await OpenSocketAsync("http://127.0.0.1:1", cookie)).ShouldBe(HttpStatusCode.Forbidden);
        (await OpenSocketAsync(Origin, cookie.Replace("=C", "=D", StringComparison.Ordinal))).ShouldBe(HttpStatusCode.Forbidden);
        (await http.PostAsync("/_blazor/negotiate", null)).StatusCode.ShouldBe(HttpStatusCode.MethodNotAllowed);
    }

    [Fact]
    public async Task Another_site_cannot_log_the_browser_in_or_out()
    {
        using HttpClient http = Connect(Fixture.Server.Http);
        http.DefaultRequestHeaders.Remove("Origin");
        http.DefaultRequestHeaders.Add("Origin", "http://evil.example");

        (await LogInAsync(http, "admin", "admin-secret")).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
        (await http.PostAsync("/logout", null)).StatusCode.ShouldBe(HttpStatusCode.Forbidden);
    }

    [Fact]
    public async Task Wrong_password_is_recorded_with_the_address_of_the_connection()
    {
        using HttpClient http = Connect(Fixture.Server.Http, from: "127.0.0.9");
        http.DefaultRequestHeaders.Add("X-Forwarded-For", "10.0.0.1");

        string page = await (await LogInAsync(http, "\"><b>mallory", "a guess")).Content.ReadAsStringAsync();

        page.ShouldContain("The user name or the password is wrong.");
        page.ShouldNotContain("<b>mallory");
        await Eventually.TrueAsync(
            async () => (await Client.Security.ListAuditEventsAsync(new() { User = "\"><b>mallory" })).Events
                is [{ Address: "127.0.0.9", Outcome: "failed", ClientId: "console" }],
            "The login is recorded");
    }

    [Fact]
    public async Task First_page_needs_less_than_a_megabyte_and_browsers_keep_its_files()
    {
        using HttpClient http = Connect(Fixture.Server.Http);
        HttpResponseMessage login = await LogInAsync(http, "admin", "admin-secret");
        http.DefaultRequestHeaders.Add("Cookie", login.Headers.GetValues("Set-Cookie").Single().Split(';')[0]);
        string page = await http.GetStringAsync("/");
        http.DefaultRequestHeaders.Add("Accept-Encoding", "gzip");
        long bytes = page.Length;

        MatchCollection files = Regex.Matches(page, "<(?:script src|link [^>]*href)=\"([^\"]+)\"");
        foreach (string path in files.Select(file => file.Groups[1].Value))
        {
            path.ShouldStartWith("/_console/");
            HttpResponseMessage response = await http.GetAsync(path);
            response.Content.Headers.ContentEncoding.ShouldBe(["gzip"]);
            response.Headers.CacheControl!.MaxAge.ShouldBe(TimeSpan.FromDays(365));
            bytes += response.Content.Headers.ContentLength!.Value;
        }

        files.Count.ShouldBe(4);
        bytes.ShouldBeLessThan(500_000);
        (await http.GetAsync("/_console/other-version/console.js")).Headers.CacheControl!.NoStore.ShouldBeTrue();
    }

    [Fact]
    public async Task Browsers_get_the_plain_page_when_the_console_is_off()
    {
        await using ServerProcess server = await TestSite.Busy.With("Console:Enabled=false").StartProcessAsync();
        using HttpClient http = Connect(server.Http);

        (await http.GetStringAsync("/")).ShouldContain("This server is ready.");
        (await http.GetAsync("/topics")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
    }

    /// <summary>Creates a client that sends a browser's headers, but follows no redirect and keeps no cookie.</summary>
    internal static HttpClient Connect(Uri server, string from = "127.0.0.1")
    {
        SocketsHttpHandler handler = new() { UseProxy = false, UseCookies = false, AllowAutoRedirect = false, ConnectCallback = ConnectAsync };
        return new HttpClient(handler)
        {
            BaseAddress = server,
            DefaultRequestHeaders = { { "Accept", "text/html" }, { "Origin", server.GetLeftPart(UriPartial.Authority) } },
        };

        async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
        {
            Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(IPAddress.Loopback, server.Port, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
    }

    private static Task<HttpResponseMessage> LogInAsync(HttpClient http, string user, string password, string query = "") =>
        http.PostAsync($"/login{query}", new FormUrlEncodedContent([new("user", user), new("password", password)]));

    private async Task<HttpStatusCode> OpenSocketAsync(string origin, string cookie)
    {
        using ClientWebSocket socket = new() { Options = { CollectHttpResponseDetails = true, Proxy = null } };
        socket.Options.SetRequestHeader("Origin", origin);
        socket.Options.SetRequestHeader("Cookie", cookie.Split(';')[0]);
        await socket.ConnectAsync(new Uri($"ws://{Fixture.Server.Http.Authority}/_blazor"), CancellationToken.None)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return socket.HttpStatusCode;
    }
}
