using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;
using StreamHouse.IntegrationTests.Guides;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>A browser tab with the console. It finds elements as a person does, by their role and name.</summary>
public sealed class ConsoleTab
{
    public const int Width = 1280;
    public const int Height = 800;
    public const int LowHeight = 570;
    public const float PatienceMs = 60_000;

    private static readonly string Pictures = Path.Combine(GuidePages.Root, "artifacts", "screenshots");

    private static readonly bool KeepsPictures = Tier.IsLong || Environment.GetEnvironmentVariable("STREAMHOUSE_TEST_PICTURES") == "1";

    private readonly ConcurrentQueue<string> _errors = [];

    public ConsoleTab(IPage page)
    {
        Page = page;
        page.PageError += (_, error) => _errors.Enqueue(error);
        page.Console += (_, message) =>
        {
            if (message.Type == "error")
            {
                _errors.Enqueue($"{message.Text} ({message.Location})");
            }
        };

        // The console never calls alert(). A script from a record or a name would.
        page.Dialog += (_, dialog) =>
        {
            _errors.Enqueue($"A script has opened a dialog: {dialog.Message}");
            _ = dialog.DismissAsync();
        };
    }

    public IPage Page { get; }

    /// <summary>Parts of the errors that the test causes on purpose.</summary>
    public List<string> ExpectedErrors { get; } = [];

    /// <summary>What the browser has logged, without the expected errors.</summary>
    public IEnumerable<string> Errors => _errors.Where(error => !ExpectedErrors.Exists(part => error.Contains(part, StringComparison.Ordinal)));

    public ILocator Heading => Page.Locator("h1");

    public ILocator Main => Page.Locator("main");

    public ILocator Dialog => Page.GetByRole(AriaRole.Dialog);

    public ILocator Button(string name) => Page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator DialogButton(string name) => Dialog.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    public ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    public ILocator Field(string label) => Page.GetByLabel(label, new() { Exact = true });

    /// <summary>The table rows that contain a text.</summary>
    public ILocator Row(string text) => Page.Locator("tbody tr", new() { HasText = text });

    /// <summary>The outcome of an action.</summary>
    public ILocator Snackbar(string text) => Page.Locator(".mud-snackbar", new() { HasText = text });

    /// <summary>Opens a page and waits for its data.</summary>
    public async Task GoToAsync(string path)
    {
        await Page.GotoAsync(path);
        await Heading.WaitForAsync();
        await Assertions.Expect(Page.Locator(".loading")).ToHaveCountAsync(0);
    }

    /// <summary>Chooses an entry in the menu of a topic.</summary>
    public async Task ChooseAsync(string entry)
    {
        await Button("More").ClickAsync();
        await Button(entry).ClickAsync();
    }

    /// <summary>Gives a file to a field. Blazor listens to such a field only a round trip after it has shown it.</summary>
    public async Task ChooseFileAsync(string label, FilePayload file)
    {
        await Assertions.Expect(Field(label)).ToHaveJSPropertyAsync("_blazorInputFileNextFileId", 0);
        await Field(label).SetInputFilesAsync(file);
    }

    /// <summary>Types what a confirmation dialog demands, and presses its button.</summary>
    public async Task ConfirmAsync(string verb, string? typed = null)
    {
        if (typed is not null)
        {
            await Assertions.Expect(DialogButton(verb)).ToBeDisabledAsync();
            await Field("Confirmation").FillAsync(typed);
        }
        await DialogButton(verb).ClickAsync();
    }

    /// <summary>
    /// Checks the page as it is now: with axe in light and dark, and that it fits into 360 pixels. Saves NAME-light.png, NAME-dark.png,
    /// NAME-low.png and NAME-narrow.png in artifacts/screenshots.
    /// </summary>
    public async Task InspectAsync(string name)
    {
        await Assertions.Expect(Page.Locator(".loading")).ToHaveCountAsync(0);
        await Page.Mouse.MoveAsync(0, 0);

        // Only the colours differ in the dark.
        await UseThemeAsync(ColorScheme.Dark);
        await SaveAsync($"{name}-dark");
        List<string> problems = [.. await RunAxeAsync("dark", onlyRule: "color-contrast")];
        await UseThemeAsync(ColorScheme.Light);
        await SaveAsync($"{name}-light");
        problems.AddRange(await RunAxeAsync("light"));

        await Page.SetViewportSizeAsync(Width, LowHeight);
        await SaveAsync($"{name}-low");
        await Page.SetViewportSizeAsync(360, Height);
        await SaveAsync($"{name}-narrow");
        int width = await Page.EvaluateAsync<int>("document.documentElement.scrollWidth");
        await Page.SetViewportSizeAsync(Width, Height);
        problems.ShouldBeEmpty();
        width.ShouldBeLessThanOrEqualTo(360, $"The page '{name}' scrolls sideways on a narrow screen.");
    }

    /// <summary>
    /// Like <see cref="InspectAsync"/>. At 390 pixels, axe must pass too, and an element must be whole on the screen. Saves NAME-phone.png.
    /// </summary>
    public async Task InspectWithPhoneAsync(string name, ILocator needed)
    {
        await needed.WaitForAsync();
        await InspectAsync(name);
        await Page.SetViewportSizeAsync(390, Height);
        await SaveAsync($"{name}-phone");
        (await RunAxeAsync("phone")).ShouldBeEmpty();
        (await needed.EvaluateAsync<double>("element => element.getBoundingClientRect().right")).ShouldBeInRange(1, 390 - 12);
        await Page.SetViewportSizeAsync(Width, Height);
    }

    /// <summary>
    /// Types into the first field of a dialog without a click. A tab character moves to the next field, and a line end presses Enter.
    /// </summary>
    public async Task TypeAsync(string firstField, string keys)
    {
        await Assertions.Expect(Field(firstField)).ToBeFocusedAsync();
        foreach ((int index, string text) in keys.Split('\t').Index())
        {
            await (index > 0 ? Page.Keyboard.PressAsync("Tab") : Task.CompletedTask);
            await Page.Keyboard.TypeAsync(text);
        }
    }

    internal async Task CloseAsync(bool hasFailed)
    {
        if (hasFailed && !Page.IsClosed)
        {
            await ShootAsync($"failed-{TestContext.Current.TestMethod?.MethodName}");
        }
        await Page.CloseAsync();
    }

    private async Task UseThemeAsync(ColorScheme scheme)
    {
        await Page.EmulateMediaAsync(new() { ColorScheme = scheme });
        await Assertions.Expect(Page.Locator("html")).ToHaveAttributeAsync("data-theme", scheme == ColorScheme.Dark ? "dark" : "light");
    }

    // Pictures take much processor time, and no verdict rests on them. Without one, the page still gets the frames to settle.
    private Task SaveAsync(string name) => KeepsPictures
        ? ShootAsync(name)
        : Page.EvaluateAsync("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))");

    private Task<byte[]> ShootAsync(string name) => Page.ScreenshotAsync(new() { Path = Path.Combine(Pictures, $"{name}.png"), FullPage = true });

    // Deque's RunAxe opens another browser profile for each scan, and loads axe into both pages. That costs more than the scan.
    private async Task<IEnumerable<string>> RunAxeAsync(string theme, string onlyRule = "")
    {
        const string Scan = """
            async only => {
                const options = { resultTypes: ['violations'], iframes: false, ...(only ? { runOnly: { type: 'rule', values: [only] } } : {}) };
                return (await axe.run(document, options)).violations.flatMap(
                    rule => rule.nodes.slice(0, 3).map(node => `${rule.id}: ${rule.help}. ${node.any[0]?.message ?? ''} ${node.html}`));
            }
            """;
        if (await Page.EvaluateAsync<bool>("window.axe === undefined"))
        {
            await Page.EvaluateAsync(new BundledAxeScriptProvider().GetScript());
        }
        return (await Page.EvaluateAsync<string[]>(Scan, onlyRule)).Select(problem => $"{theme}, {problem}");
    }
}
