using System.Text.RegularExpressions;
using Microsoft.Playwright;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser;

/// <summary>What all pages share: the login, the navigation and the themes.</summary>
public sealed class ShellTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Person_logs_in_by_keyboard_arrives_at_the_requested_page_and_logs_out_of_all_tabs()
    {
        IBrowserContext profile = await Fixture.NewProfileAsync(Fixture.Server.Http);
        ConsoleTab tab = await OpenAsync(profile, "/audit/nothing?a=1");
        await Expect(tab.Heading).ToHaveTextAsync("Log in");
        await tab.Field("User").FillAsync("admin");
        await tab.Field("Password").FillAsync("not the password");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("The user name or the password is wrong.");
        await tab.InspectAsync("login");

        await tab.Field("Password").FillAsync("admin-secret");
        await tab.Page.Keyboard.PressAsync("Enter");
        await Expect(tab.Heading).ToHaveTextAsync("No such page");
        tab.Page.Url.ShouldEndWith("/audit/nothing?a=1");
        await Expect(tab.Page).ToHaveTitleAsync("No such page · StreamHouse");
        await tab.InspectAsync("not-found");

        // A planted fault shows that the inspection sees the page.
        await tab.Page.EvaluateAsync("() => document.querySelector('h1').after(document.createElement('img'))");
        (await Assert.ThrowsAsync<ShouldAssertException>(() => tab.InspectAsync("planted"))).Message.ShouldContain("image-alt");

        ConsoleTab other = await OpenAsync(profile, "/audit/nothing");
        await tab.Button("Log out admin").PressAsync("Enter");
        await Expect(tab.Heading).ToHaveTextAsync("Log in");
        await Expect(other.Heading).ToHaveTextAsync("Log in");
    }

    [Fact]
    public async Task Dialog_on_a_slow_link_leaves_the_focus_in_the_field_where_a_person_types()
    {
        // The server moves the focus when it hears that the dialog is shown. So the test holds back all messages from then on.
        const string HoldMessages = """
            () => {
                const { send } = WebSocket.prototype, { focusFirst } = mudElementRef, held = [];
                WebSocket.prototype.send = function (data) {
                    if (document.querySelector('.mud-dialog')) held.push(() => send.call(this, data));
                    else send.call(this, data);
                };
                window.releaseAndAwaitFocus = () => new Promise(done => {
                    mudElementRef.focusFirst = (...values) => done(focusFirst(...values));
                    WebSocket.prototype.send = send;
                    held.forEach(message => message());
                });
            }
            """;
        ConsoleTab tab = await OpenAsync("/topics");
        await tab.Page.EvaluateAsync(HoldMessages);
        await tab.Button("Create topic").ClickAsync();
        await tab.Field("Partitions").ClickAsync();
        await tab.Page.Keyboard.TypeAsync("1");

        await tab.Page.EvaluateAsync("releaseAndAwaitFocus()").WaitAsync(Eventually.Limit);
        await tab.Page.Keyboard.TypeAsync("2");

        (await tab.Field("Name").InputValueAsync()).ShouldBeEmpty();
        await Expect(tab.Field("Partitions")).ToHaveValueAsync("12");
    }

    [Fact]
    public async Task Chart_shows_the_values_under_the_pointer()
    {
        ConsoleTab tab = await OpenAsync("/");
        ILocator chart = tab.Page.Locator(".chart > svg[data-from]", new() { Has = tab.Page.Locator("g[data-values*='B/s']") }).First;
        float width = (await chart.BoundingBoxAsync())!.Width;

        // The line may not reach the right edge yet, and a scroll hides the values.
        await Eventually.TrueAsync(
            async () =>
            {
                await chart.HoverAsync(new() { Position = new() { X = width - 2, Y = 50 } });
                return (await tab.Page.Locator(".chart-readout").AllTextContentsAsync()).Any(text => Regex.IsMatch(text, @"Produced[\d.]+ k?B/s"));
            },
            "The values are shown");
        await tab.Heading.HoverAsync();
        await Expect(tab.Page.Locator(".chart-readout")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Navigation_offers_only_what_the_user_may_see_and_the_chosen_theme_stays()
    {
        await Fixture.AddUserAsync("visitor", (AccessOperation.Describe, AccessResource.Topic, "shop.*"));
        ConsoleTab tab = await OpenAsync("/topics/a/b/c", "visitor");
        await Expect(tab.Page.Locator(".side nav a")).ToHaveTextAsync(["Overview", "Topics", "Groups", "Users"]);

        await tab.Button("Light or dark").PressAsync("Enter");
        await tab.Page.ReloadAsync();
        await Expect(tab.Page.Locator("html")).ToHaveAttributeAsync("data-theme", "dark");

        await tab.Button("Skip to the content").PressAsync("Enter");
        await Expect(tab.Main).ToBeFocusedAsync();
        await tab.Link("Groups").PressAsync("Enter");
        await Expect(tab.Page).ToHaveURLAsync(new Regex("/groups$"));
        await Expect(tab.Link("Groups")).ToHaveAttributeAsync("aria-current", "page");
    }
}
