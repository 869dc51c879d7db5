using System.Text;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Security;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>
/// One Chromium, and one server with logins under a light load, for all browser tests. The server has the users admin, alice and bob. Tests that
/// change something use topics, groups and users of their own.
/// </summary>
public sealed class ConsoleFixture : IAsyncLifetime
{
    /// <summary>Chromium without a browser's own windows, which take more processor time than the pages.</summary>
    public const string Chromium = "/usr/bin/chromium-headless-shell";

    /// <summary>A topic with three partitions, which gets 20 JSON records with keys twice a second.</summary>
    public const string BusyTopic = "shop.orders";

    // The tabs of a profile share one renderer and its bytecode. A page ends before the optimizing compilers pay off.
    private static readonly string[] Flags =
        ["--disable-gpu", "--process-per-site", "--js-flags=--no-maglev --no-turbofan --no-flush-bytecode --min-semi-space-size=32"];

    private readonly Dictionary<string, IBrowserContext> _contexts = [];
    private readonly CancellationTokenSource _stop = new();
    private SecuredServer? _server;
    private IPlaywright? _playwright;
    private IBrowser? _browser;
    private Task _load = Task.CompletedTask;

    /// <summary>A client of the super user.</summary>
    public StreamHouseClient Admin => _server!.Admin;

    internal IRunningServer Server => _server!.Running;

    public async ValueTask InitializeAsync()
    {
        if (!File.Exists(Chromium))
        {
            return;
        }
        await Task.WhenAll(StartBrowserAsync(), StartServerAsync());

        // This tab keeps the renderer of the most used profile alive, with the scripts that it has compiled.
        IBrowserContext profile = await ProfileAsync(Server.Http, "admin");
        await (await profile.NewPageAsync()).GotoAsync("/health/ready");
    }

    /// <summary>Adds a user with the password NAME-secret, and allows it the given operations. A name that ends in * is a prefix.</summary>
    public async Task AddUserAsync(string user, params (AccessOperation Operation, AccessResource Resource, string Name)[] rights)
    {
        await Admin.Security.AddUserAsync(user, SecuredServer.LoginOf(user).Password);
        if (rights.Length > 0)
        {
            await Admin.Security.AddAclsAsync(rights.Select(r => r.Name is [_, .., '*']
                ? new AccessRule($"User:{user}", r.Operation, r.Resource, r.Name[..^1]) { IsPrefix = true }
                : new AccessRule($"User:{user}", r.Operation, r.Resource, r.Name)));
        }
    }

    /// <summary>Creates a client of a user of the shared server.</summary>
    public StreamHouseClient ClientOf(string user) =>
        new(new StreamHouseClientOptions { Addresses = [Server.Grpc.ToString()], Login = SecuredServer.LoginOf(user) });

    /// <summary>Returns the browser profile of a user of a server. Tests share it, so that they find the scripts in its cache.</summary>
    /// <param name="server">The HTTP port.</param>
    /// <param name="user">Null logs nobody in.</param>
    public async Task<IBrowserContext> ProfileAsync(Uri server, string? user)
    {
        if (!_contexts.TryGetValue($"{server} {user}", out IBrowserContext? context))
        {
            context = await NewProfileAsync(server);
            if (user is not null)
            {
                IAPIResponse response = await context.APIRequest.PostAsync("/login", new()
                {
                    Form = context.APIRequest.CreateFormData().Set("user", user).Set("password", SecuredServer.LoginOf(user).Password),
                    Headers = [KeyValuePair.Create("Origin", server.GetLeftPart(UriPartial.Authority))],
                    MaxRedirects = 0,
                    Timeout = ConsoleTab.PatienceMs,
                });
                response.Status.ShouldBe(303, await response.TextAsync());
            }
            _contexts[$"{server} {user}"] = context;
        }
        return context;
    }

    /// <summary>Creates a profile without cookies and with an empty cache. It ends with the browser.</summary>
    public async Task<IBrowserContext> NewProfileAsync(Uri server)
    {
        IBrowserContext context = await _browser!.NewContextAsync(new()
        {
            BaseURL = server.ToString(),
            ViewportSize = new() { Width = ConsoleTab.Width, Height = ConsoleTab.Height },
            ReducedMotion = ReducedMotion.Reduce,
            IgnoreHTTPSErrors = true,
            Permissions = ["clipboard-read", "clipboard-write"],
        });
        context.SetDefaultTimeout(ConsoleTab.PatienceMs);
        return context;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (_browser?.DisposeAsync() ?? ValueTask.CompletedTask);
        _playwright?.Dispose();
        await (_server?.DisposeAsync() ?? ValueTask.CompletedTask);
        _stop.Dispose();
    }

    private async Task StartBrowserAsync()
    {
        Assertions.SetDefaultExpectTimeout(ConsoleTab.PatienceMs);
        _playwright = await Playwright.CreateAsync();
        _browser = await _playwright.Chromium.LaunchAsync(new() { ExecutablePath = Chromium, Args = Flags, Timeout = 180_000 });
    }

    private async Task StartServerAsync()
    {
        _server = await SecuredServer.StartAsync(TestSite.Busy.With("Metrics:LagInterval=2s"), isProcess: true);
        await Admin.Admin.CreateTopicAsync(new NewTopic(BusyTopic) { Partitions = 3 });
        _load = ProduceAsync(_stop.Token);
    }

    private async Task ProduceAsync(CancellationToken ct)
    {
        string[] cities = ["Lisbon", "Osaka", "Nairobi", "Quito", "Tallinn"];
        await using Producer producer = Admin.CreateProducer();
        for (int order = 1; ; await RealTime.PassAsync(500, ct))
        {
            for (int end = order + 20; order < end; order++)
            {
                string value =
                    $$"""{"order":{{order}},"city":"{{cities[order % cities.Length]}}","items":{{1 + (order % 4)}},"cents":{{order * 37 % 9000}}}""";
                await producer.EnqueueAsync(BusyTopic, Encoding.UTF8.GetBytes($"customer-{order % 50}"), Encoding.UTF8.GetBytes(value), ct: ct);
            }
        }
    }
}

/// <summary>Runs the browser tests one after the other.</summary>
[CollectionDefinition]
public sealed class BrowserTests : ICollectionFixture<ConsoleFixture>;
