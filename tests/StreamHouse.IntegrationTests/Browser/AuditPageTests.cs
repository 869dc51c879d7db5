using Microsoft.Playwright;
using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class AuditPageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Page_shows_who_changed_what_and_keeps_its_filters_in_the_address()
    {
        await Fixture.AddUserAsync("maria", (AccessOperation.All, AccessResource.Topic, "billing.*"));
        await using StreamHouseClient maria = Fixture.ClientOf("maria");
        await maria.Admin.CreateTopicAsync(new NewTopic("billing.drafts") { Partitions = 2 });
        await maria.Admin.AlterTopicAsync("billing.drafts", new TopicChanges { Partitions = 6 });
        await Should.ThrowAsync<StreamHouseException>(() => maria.Admin.CreateTopicAsync(new NewTopic("billing.drafts")));
        await Should.ThrowAsync<StreamHouseException>(() => maria.Admin.DeleteTopicAsync("<img src=x onerror=alert(1)>"));
        await maria.Admin.DeleteTopicAsync("billing.drafts");

        ConsoleTab tab = await OpenAsync("/audit");
        await Expect(tab.Row("billing.drafts").First).ToContainTextAsync("Delete topic");
        await Expect(tab.Row("billing.drafts").First).ToContainTextAsync("127.0.0.1");
        await tab.InspectAsync("audit");

        await tab.Field("User").FillAsync("maria");
        await tab.Field("User").PressAsync("Enter");
        await Expect(tab.Row("")).ToHaveCountAsync(4);
        await tab.Field("Outcome").SelectOptionAsync("Failed");
        await Expect(tab.Row("")).ToContainTextAsync(["Create topic"]);
        await Expect(tab.Row("")).ToHaveCountAsync(1);

        await tab.GoToAsync("/audit?user=maria&action=access&hours=1&text=IMG");
        await Expect(tab.Row("Denied")).ToContainTextAsync("<img src=x onerror=alert(1)>");
        await Expect(tab.Field("Show")).ToHaveValueAsync("access");
        await tab.Field("Show").SelectOptionAsync("Logins");
        await Expect(tab.Main).ToContainTextAsync("No events match");
    }

    [Fact]
    public async Task Older_events_are_on_further_pages()
    {
        await Client.Security.AddAclsAsync(
            Enumerable.Range(0, 52).Select(i => new AccessRule("User:paged", AccessOperation.Read, AccessResource.Group, $"paged-{i}")));
        ConsoleTab tab = await OpenAsync("/audit?text=paged-");
        await Expect(tab.Row("paged-")).ToHaveCountAsync(50);

        // The topic may have only the first events yet.
        await Eventually.TrueAsync(
            async () => (await Client.Security.ListAuditEventsAsync(new() { Text = "paged-" })).Events.Count == 52, "All events are stored");
        await tab.Page.ReloadAsync();
        await tab.Button("Older events").ClickAsync();
        await Expect(tab.Row("paged-")).ToHaveCountAsync(2);
        await tab.Button("Newest events").ClickAsync();
        await Expect(tab.Row("paged-")).ToHaveCountAsync(50);
    }

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Open_page_follows_the_rights_and_the_password_of_its_user()
    {
        await Fixture.AddUserAsync("auditor", (AccessOperation.Read, AccessResource.Topic, "__audit"));
        ConsoleTab tab = await OpenAsync("/audit?text=auditor", "auditor");
        await Expect(tab.Row("Add user")).ToBeVisibleAsync();

        await Client.Security.RemoveAclsAsync([new AccessRule("User:auditor", AccessOperation.Read, AccessResource.Topic, "__audit")]);
        await tab.Field("Time").SelectOptionAsync("Last day");
        await Expect(tab.Main.GetByRole(AriaRole.Alert)).ToContainTextAsync("lacks the right Read on the topic '__audit'");
        await Expect(tab.Row("")).ToHaveCountAsync(0);

        await Client.Security.ChangePasswordAsync("auditor", "another-secret");
        await Expect(tab.Heading).ToHaveTextAsync("Log in");
    }
}
