using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class AdminPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task User_is_added_gets_rights_and_is_removed()
    {
        ConsoleTab tab = await OpenAsync("/users?search=dora");
        await tab.Button("Add user").ClickAsync();
        await tab.TypeAsync("Name", "dora\tdora-secret\tdora-secre\n");
        await Expect(tab.Dialog).ToContainTextAsync("The passwords differ");
        await tab.Page.Keyboard.TypeAsync("t\n");
        await tab.InspectWithPhoneAsync("users", tab.Button("Remove dora"));

        await tab.Link("ACLs of dora").ClickAsync();
        await tab.Button("Add ACL").ClickAsync();
        await tab.TypeAsync("User", "dora\t\tshop.*");
        await tab.Field("Read").CheckAsync();
        await tab.InspectWithPhoneAsync("acl-dialog", tab.DialogButton("Add"));
        await tab.DialogButton("Add").ClickAsync();
        ILocator remove = tab.Button("Remove: dora, allow Read on topics that begin with shop.");
        await tab.InspectWithPhoneAsync("acls", remove);
        await using StreamHouseClient dora = Fixture.ClientOf("dora");
        await dora.Admin.GetTopicAsync(ConsoleFixture.BusyTopic);

        ConsoleTab own = await OpenAsync("/users", "dora");
        await Expect(own.Main.Locator("tbody tr")).ToHaveCountAsync(1);
        await Expect(own.Button("Add user").Or(own.Link("ACLs")).Or(own.Link("Config"))).ToHaveCountAsync(0);
        await own.Button("Password of dora").ClickAsync();
        await own.TypeAsync("Present password", "dora-secret\tanother-secret\tanother-secret\n");
        await Expect(own.Button("Log in")).ToBeVisibleAsync();

        await remove.ClickAsync();
        await tab.ConfirmAsync("Remove");
        await Expect(remove).ToHaveCountAsync(0);
        await tab.GoToAsync("/users?search=dora");
        await tab.Button("Remove dora").ClickAsync();
        await tab.ConfirmAsync("Remove", typed: "dora");
        await Expect(tab.Main).ToContainTextAsync("Nothing matches");
    }

    [Fact]
    public async Task Acl_for_subjects_is_added_and_removed()
    {
        ConsoleTab tab = await OpenAsync("/acls?search=selma");
        await tab.Button("Add ACL").ClickAsync();
        await tab.TypeAsync("User", "selma\t\ta/<b>ü*ß *");
        await tab.Field("Resource").SelectOptionAsync("Subject");
        await Expect(tab.Field("Read")).ToHaveCountAsync(0);
        await tab.Field("Write").CheckAsync();
        await tab.DialogButton("Add").ClickAsync();

        ILocator remove = tab.Button("Remove: selma, allow Write on subjects that begin with a/<b>ü*ß");
        await Expect(remove).ToBeVisibleAsync();
        (await Client.Security.ListAclsAsync())
            .ShouldContain(new AccessRule("User:selma", AccessOperation.Write, AccessResource.Subject, "a/<b>ü*ß ") { IsPrefix = true });
        await remove.ClickAsync();
        await tab.ConfirmAsync("Remove");
        await Expect(remove).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Quota_is_set_with_a_unit_changed_and_removed()
    {
        ConsoleTab tab = await OpenAsync("/quotas");
        await tab.Button("Set quota").ClickAsync();
        await tab.TypeAsync("User", "<b>erik\t\t\t10\n");
        await Expect(tab.Dialog).ToContainTextAsync("ambiguous without a unit");
        await tab.Page.Keyboard.TypeAsync(" MB/s\n");
        await tab.InspectWithPhoneAsync("quotas", tab.Button("Remove Produced bytes of user <b>erik"));

        await tab.Button("Change Produced bytes of user <b>erik").ClickAsync();
        await tab.TypeAsync("Limit", "2MiB\n");
        await Expect(tab.Row("erik")).ToContainTextAsync("2 MiB/s");
        (await Client.Security.ListQuotasAsync()).Single(quota => quota.Subject.User == "<b>erik").Values["producer_byte_rate"].ShouldBe(2 << 20);
        await tab.Button("Remove Produced bytes of user <b>erik").ClickAsync();
        await tab.ConfirmAsync("Remove");
        await Expect(tab.Row("erik")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Open_transaction_is_aborted()
    {
        await Client.Admin.CreateTopicAsync(new NewTopic("hanging") { Partitions = 1 });
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = "billing-7", TransactionTimeout = TimeSpan.FromMinutes(10) });
        await using ProducerTransaction open = await producer.BeginTransactionAsync();
        await producer.SendAsync("hanging", "a");
        ConsoleTab tab = await OpenAsync("/transactions");
        await tab.InspectWithPhoneAsync("transactions", tab.Button("Abort billing-7"));

        await tab.Button("Abort billing-7").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("1 partition: hanging/0");
        await tab.ConfirmAsync("Abort", typed: "billing-7");

        await Expect(tab.Row("billing-7")).ToContainTextAsync("Aborted");
        await Should.ThrowAsync<StreamHouseException>(open.CommitAsync());
    }

    [Fact]
    public async Task Empty_server_shows_its_addresses_and_its_settings()
    {
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        ConsoleTab tab = await OpenAsync("/", user: null, server.Http);
        await Expect(tab.Main).ToContainTextAsync($"STREAMHOUSE_ADDR=http://{server.Grpc.Authority}");
        await tab.InspectWithPhoneAsync("first-steps", tab.Main.GetByText(server.Kafka));

        await tab.Link("Config").ClickAsync();
        await Expect(tab.Row("DataDir")).ToContainTextAsync(server.DataFolder);
        await tab.InspectWithPhoneAsync("configuration", tab.Button("Change num.partitions"));
        await tab.Button("Change num.partitions").ClickAsync();
        await tab.TypeAsync("Value", "5\n");
        await tab.Link("Topics").ClickAsync();
        await tab.Button("Create topic").ClickAsync();
        await tab.TypeAsync("Name", "first\n");

        await Expect(tab.Main).ToContainTextAsync("The topic holds 0 records");
        await tab.Link("Partitions").ClickAsync();
        await Expect(tab.Main.Locator("tbody tr")).ToHaveCountAsync(5);
        await tab.GoToAsync("/");
        await Expect(tab.Main).Not.ToContainTextAsync("Write a first record");
        await tab.Page.CloseAsync();
    }

    [Fact]
    public async Task Copy_of_a_cookie_is_worthless_after_the_logout()
    {
        await Fixture.AddUserAsync("fred");
        ConsoleTab tab = await OpenAsync("/topics", "fred");
        using HttpClient copy = new(new HttpClientHandler { AllowAutoRedirect = false, UseCookies = false }) { BaseAddress = Fixture.Server.Http };
        copy.DefaultRequestHeaders.Add("Cookie", (await tab.Page.Context.CookiesAsync()).Select(cookie => $"{cookie.Name}={cookie.Value}"));
        ((int)(await copy.GetAsync("/topics")).StatusCode).ShouldBe(200);

        await tab.Button("Log out fred").ClickAsync();
        await Expect(tab.Button("Log in")).ToBeVisibleAsync();

        ((int)(await copy.GetAsync("/topics")).StatusCode).ShouldBe(302);
    }
}
