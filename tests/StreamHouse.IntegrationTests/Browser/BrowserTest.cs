using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>The base of browser tests. A test fails if one of its tabs has logged an error.</summary>
[Collection(typeof(BrowserTests))]
public abstract class BrowserTest : IAsyncLifetime
{
    private readonly List<ConsoleTab> _tabs = [];

    protected BrowserTest(ConsoleFixture fixture) => Fixture = fixture;

    protected ConsoleFixture Fixture { get; }

    /// <summary>The super user's client of the shared server.</summary>
    protected StreamHouseClient Client => Fixture.Admin;

    public ValueTask InitializeAsync()
    {
        RequiredTools.Require(ConsoleFixture.Chromium);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        string[] errors = [.. _tabs.SelectMany(tab => tab.Errors)];
        foreach (ConsoleTab tab in _tabs)
        {
            await tab.CloseAsync(hasFailed: TestContext.Current.TestState?.Result == TestResult.Failed);
        }
        if (errors.Length > 0 || TestContext.Current.TestState?.Result == TestResult.Failed)
        {
            TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Fixture.Server.Log.Split('\n').TakeLast(40)));
        }
        errors.ShouldBeEmpty();
    }

    /// <summary>Waits for a condition on elements, for a minute at most.</summary>
    protected static ILocatorAssertions Expect(ILocator locator) => Assertions.Expect(locator);

    protected static IPageAssertions Expect(IPage page) => Assertions.Expect(page);

    /// <summary>Opens a page in a new tab, and waits for its data.</summary>
    /// <param name="path">Such as <c>/topics?search=a</c>.</param>
    /// <param name="user">Who is logged in. Null for nobody.</param>
    /// <param name="server">The HTTP port of another server than the shared one.</param>
    protected async Task<ConsoleTab> OpenAsync(string path, string? user = "admin", Uri? server = null) =>
        await OpenAsync(await Fixture.ProfileAsync(server ?? Fixture.Server.Http, user), path);

    protected async Task<ConsoleTab> OpenAsync(IBrowserContext profile, string path)
    {
        ConsoleTab tab = new(await profile.NewPageAsync());
        _tabs.Add(tab);
        await tab.GoToAsync(path);
        return tab;
    }
}
