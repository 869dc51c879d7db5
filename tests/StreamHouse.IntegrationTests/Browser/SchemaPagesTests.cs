using System.Text;
using Microsoft.Playwright;
using StreamHouse.Client;
using StreamHouse.FrontEnds.Grpc;
using StreamHouse.FrontEnds.Http;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Hosting.Peers;
using StreamHouse.Hosting.Settings;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Server.ConsoleHosting;
using StreamHouse.Services.Features;
using StreamHouse.Services.Settings;
using StreamHouse.Tests.Nodes;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class SchemaPagesTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    private const string Id = """{"name":"id","type":"long"}""", City = """{"name":"city","type":"string"}""";
    private const string Script = "<img src=x onerror=alert(1)>";

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Subject_with_an_odd_name_is_registered_checked_compared_configured_and_deleted()
    {
        const string Subject = $"../größe %2F+#?&{Script}";
        await Client.Schemas.RegisterAsync("pages/money", new(SchemaType.Avro, """{"type":"fixed","name":"Money","size":8}"""));
        ConsoleTab tab = await OpenAsync("/registry");
        await tab.Link("Register schema").ClickAsync();
        await tab.Field("Subject").FillAsync(Subject);
        await tab.Field("Schema").FillAsync(Order(Id, $$"""{"name":"price","type":"Money","doc":"{{Script}}"}""").Text);
        await tab.Button("Check").ClickAsync();
        await Expect(Alert(tab)).ToContainTextAsync("Money");
        await tab.Button("Add reference").ClickAsync();
        await tab.Field("Type, import or $ref").FillAsync("Money");
        await tab.Field("Its subject").FillAsync("pages/money");
        await CheckAndRegisterAsync(tab, "The schema is valid.");
        await Expect(tab.Heading).ToHaveTextAsync(Subject);
        (await tab.Field("Schema text").TextContentAsync())!.ShouldContain("\n  \"name\": \"Order\",\n");

        // The form starts from the latest version, with its reference.
        await tab.Link("New version").ClickAsync();
        await Expect(tab.Field("Its subject")).ToHaveValueAsync("pages/money");
        string first = await tab.Field("Schema").InputValueAsync();
        await tab.Field("Schema").FillAsync(first.Replace("\"fields\": [", $"\"fields\": [{City},"));
        await tab.Button("Check").ClickAsync();
        await Expect(tab.Row("READER_FIELD_MISSING_DEFAULT_VALUE")).ToContainTextAsync("city");
        await Expect(tab.Button("Register")).ToBeDisabledAsync();
        await tab.InspectAsync("schema-check");
        await tab.Field("Schema").FillAsync(first.Replace("\"long\"", "\"double\""));
        await CheckAndRegisterAsync(tab, "The schema is compatible.");
        await Expect(tab.Link("Version 2")).ToHaveAttributeAsync("aria-current", "true");
        await tab.InspectAsync("subject");
        await Expect(tab.Main.Locator("img")).ToHaveCountAsync(0);

        await tab.Link("Changes in version 2").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("Version 2 can read the records of version 1. Version 1 cannot read the records of version 2.");
        await Expect(tab.Main.Locator("del")).ToHaveTextAsync(["- \"type\": \"long\""]);
        await Expect(tab.Row("TYPE_MISMATCH")).ToContainTextAsync("Version 1 cannot read the records of version 2.");
        await tab.InspectAsync("schema-changes");
        await tab.Field("From").SelectOptionAsync("2");
        await Expect(tab.Main).ToContainTextAsync("0 lines added, 0 lines removed");

        await tab.Link($"‹ {Subject}").ClickAsync();
        await tab.Link("pages/money, version 1").ClickAsync();
        await tab.Page.GetByText("\"fixed\"").WaitForAsync();
        await tab.Button("Delete subject").ClickAsync();
        await tab.ConfirmAsync("Delete");
        await Expect(Alert(tab)).ToContainTextAsync("refer");
        await tab.DialogButton("Cancel").ClickAsync();
        await tab.Page.GoBackAsync();
        await Expect(tab.Link("Version 2")).ToBeVisibleAsync();

        await tab.Button("Level and mode").ClickAsync();
        await tab.Field("Compatibility level").SelectOptionAsync("FULL");
        await tab.DialogButton("Save").ClickAsync();
        await Expect(tab.Dialog).ToHaveCountAsync(0);
        (await Client.Schemas.GetSettingsAsync(Subject)).ShouldBe(new SchemaSettingsInfo("FULL", true, "READWRITE", false));

        await tab.Link("Version 1").ClickAsync();
        await Expect(tab.Link("Version 1")).ToHaveAttributeAsync("aria-current", "true");
        await tab.Button("Delete version").ClickAsync();
        await tab.ConfirmAsync("Delete");
        await tab.Button("Delete version permanently").ClickAsync();
        await tab.ConfirmAsync("Delete permanently", Subject);
        await Expect(tab.Main.Locator("tbody tr td:first-child")).ToHaveTextAsync(["Version 2"]);
        await tab.Button("Delete subject").ClickAsync();
        await tab.ConfirmAsync("Delete");
        await tab.Button("Delete subject permanently").ClickAsync();
        await tab.ConfirmAsync("Delete permanently", Subject);
        await Expect(tab.Heading).ToHaveTextAsync("Schemas");
        (await Client.Schemas.GetSubjectsAsync(new() { Contains = "größe", IncludeDeleted = true })).Subjects.ShouldBeEmpty();
    }

    [Fact]
    public async Task List_is_paged_and_searched_and_a_reader_gets_no_action()
    {
        await Task.WhenAll(Enumerable.Range(10, 53).Select(n => Client.Schemas.RegisterAsync($"list.{n}", Order(Id))));
        await Client.Schemas.RegisterAsync("hidden.list", Order(Id));
        await Client.Schemas.DeleteSubjectAsync("list.62");
        await Fixture.AddUserAsync("lena", (AccessOperation.Describe, AccessResource.Subject, "list.*"));
        ConsoleTab tab = await OpenAsync("/", "lena");
        ILocator names = tab.Main.Locator("td.name");

        await tab.Link("Schemas").ClickAsync();
        await Expect(names).ToHaveCountAsync(50);
        await Expect(tab.Link("Register schema").Or(tab.Button("Level and mode"))).ToHaveCountAsync(0);
        await tab.Button("Next").ClickAsync();
        await Expect(names).ToHaveTextAsync(["list.60", "list.61"]);
        await tab.Field("Search subjects").FillAsync("ST.6");
        await Expect(tab.Button("First")).ToHaveCountAsync(0);
        await tab.Field("Show deleted").CheckAsync();
        await Expect(names).ToHaveTextAsync(["list.60", "list.61", "list.62 Deleted"]);
        await tab.InspectAsync("subjects");

        await tab.Link("list.60").ClickAsync();
        await Expect(tab.Field("Schema text")).ToBeVisibleAsync();
        await Expect(tab.Main.GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        await tab.Link("Check a schema").ClickAsync();
        await tab.Button("Check").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("The schema is compatible.");
        await Expect(tab.Button("Register")).ToHaveCountAsync(0);
        await tab.GoToAsync("/registry/subject?name=hidden.list");
        await Expect(Alert(tab)).ToContainTextAsync("lacks the right");
        await tab.GoToAsync("/registry/subject?name=list.60&version=x");
        await Expect(Alert(tab)).ToContainTextAsync("'x' is not a version");
    }

    [Fact]
    public async Task Json_is_produced_by_the_topics_subjects_shown_decoded_and_tried_with_a_new_schema()
    {
        const string Topic = "schemas.orders";
        const string Keys = "syntax = \"proto3\"; message Other { bool flag = 1; } message Customer { string name = 1; }";
        await Client.Admin.CreateTopicAsync(new NewTopic(Topic) { Partitions = 1 });
        await Client.Schemas.RegisterAsync($"{Topic}-key", new(SchemaType.Protobuf, Keys));
        await Client.Schemas.RegisterAsync("schemas.notes", new(SchemaType.Json, """{"type":"object","required":["note"]}"""));
        int id = (await Client.Schemas.RegisterAsync($"{Topic}-value", Order(Id, City))).Schema.Id;
        await Client.Schemas.RegisterAsync($"{Topic}-value", Order(Id));
        ConsoleTab tab = await OpenAsync($"/topics/{Topic}/records");

        await tab.Button("Produce").ClickAsync();
        await tab.Field("Key message").FillAsync("Customer");
        await tab.Field("Value version").FillAsync("1");
        await tab.DialogButton("Example key").ClickAsync();
        await Expect(tab.Field("Key")).ToHaveValueAsync("""{"name": "name"}""");
        await tab.DialogButton("Example value").ClickAsync();
        await Expect(tab.Field("Value")).ToHaveValueAsync("{\n  \"id\": 1,\n  \"city\": \"city\"\n}");
        await tab.Field("Key").FillAsync("""{"name":"anna"}""");
        await tab.Field("Value").FillAsync("""{"id":7,"city":5}""");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Dialog).ToContainTextAsync("$.city");
        await tab.InspectAsync("produce-by-schema");
        await tab.Field("Value").FillAsync("""{"id":7,"city":"Quito"}""");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Row("""{"id":7,"city":"Quito"}""")).ToContainTextAsync("""{"name":"anna"}""");
        BrowsedRecord stored = await Client.Records.LookupAsync(Topic, [new(0, 0)], ValueDecoding.None).SingleAsync();
        stored.Value!.Value.ToArray().ShouldBe([0, 0, 0, (byte)(id >> 8), (byte)id, 14, 10, .. "Quito"u8]);

        await tab.Button("Produce").ClickAsync();
        await tab.Field("Value schema").SelectOptionAsync(new SelectOptionValue { Label = "schemas.notes" });
        await tab.Field("Value").FillAsync("""{"note":"by JSON Schema"}""");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Row("by JSON Schema").Locator(".record-value")).ToHaveTextAsync("""{"note":"by JSON Schema"}""");
        await tab.Button("Open offset 0 of partition 0").ClickAsync();
        await Expect(tab.Field("Record").GetByRole(AriaRole.Link)).ToHaveCountAsync(2);
        await tab.InspectAsync("records-by-schema");
        await tab.Link($"Schema {id}").ClickAsync();
        await Expect(tab.Field("Schema text")).ToContainTextAsync("\"city\"");

        await tab.Page.GoBackAsync();
        await tab.Link("Value schema ›").ClickAsync();
        await tab.Link("New version").ClickAsync();
        await tab.Field("Schema").FillAsync("{\n  \"fields\": [");
        await tab.Field("Schema").PressSequentiallyAsync("\n\"<b>\",\n]}");
        await Expect(tab.Field("Schema")).ToHaveValueAsync("{\n  \"fields\": [\n    \"<b>\",\n    ]}");
        await Expect(tab.Main.Locator(".editor-status")).ToHaveTextAsync("Line 3: Remove the comma before ].");
        await tab.Page.Keyboard.PressAsync("Tab");
        await Expect(tab.Button("Add reference")).ToBeFocusedAsync();
        (await tab.Main.Locator(".editor").EvaluateAsync<bool>("""
            editor => {
                editor.querySelector('textarea').value = '\n'.repeat(2000);
                streamhouse.drawEditor(editor);
                return editor.hasAttribute('data-plain');
            }
            """)).ShouldBeTrue();
        await tab.ChooseFileAsync("Schema file", new() { Name = "a.avsc", MimeType = "text/plain", Buffer = Encoding.UTF8.GetBytes(Order().Text) });
        await Expect(tab.Field("Schema")).ToHaveValueAsync(Order().Text);
        await tab.Field("Try against topic").FillAsync(Topic);
        await tab.Button("Check").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync($"The schema cannot read 1 of 2 records of {Topic}.");
        await Expect(tab.Link($"{Topic}-value, version 1")).ToBeVisibleAsync();
        await Expect(tab.Link("Partition 0, offset 1")).ToBeVisibleAsync();
        await tab.InspectAsync("schema-trial");

        // The right on the topic is enough for the records, but not for their schemas.
        await Fixture.AddUserAsync("tom", (AccessOperation.Read, AccessResource.Topic, Topic));
        ConsoleTab reader = await OpenAsync($"/topics/{Topic}/records?record=0-0", "tom");
        await Expect(reader.Field("Record")).ToContainTextAsync("Quito");
        await Expect(reader.Field("Record")).ToContainTextAsync($"Schema {id}");
        await Expect(reader.Page.Locator("a[href^='/registry']")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Mode_of_the_registry_is_forced_and_returns_to_its_default()
    {
        await Client.Schemas.RegisterAsync("modes", Order(Id));
        ConsoleTab tab = await OpenAsync("/registry?search=modes");
        try
        {
            await tab.Button("Level and mode").ClickAsync();
            await tab.Field("Mode").SelectOptionAsync("IMPORT");
            await tab.DialogButton("Save").ClickAsync();
            await Expect(Alert(tab)).ToContainTextAsync("has versions");
            await tab.Field("Even if there are versions").CheckAsync();
            await tab.DialogButton("Save").ClickAsync();
            await Expect(tab.Row("modes")).ToContainTextAsync("IMPORT");

            await tab.Button("Level and mode").ClickAsync();
            await tab.Field("Mode").SelectOptionAsync(new SelectOptionValue { Label = "Default" });
            await tab.DialogButton("Save").ClickAsync();
            await Expect(tab.Main).ToContainTextAsync("The registry has the level BACKWARD and the mode READWRITE.");
        }
        finally
        {
            await Client.Schemas.ConfigureAsync(null, new() { Mode = "" });
        }
    }

    [Fact]
    public async Task Console_that_may_change_nothing_only_checks()
    {
        await using NodeServer server = await NodeServer.StartAsync(null, "Console:ReadOnly=true");
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Grpc] });
        await client.Schemas.RegisterAsync("orders", Order(Id));
        ConsoleTab tab = await OpenAsync("/registry", user: null, server.Http);

        await Expect(tab.Link("orders")).ToBeVisibleAsync();
        await Expect(tab.Link("Register schema").Or(tab.Button("Level and mode"))).ToHaveCountAsync(0);
        await tab.Link("orders").ClickAsync();
        await Expect(tab.Field("Schema text")).ToBeVisibleAsync();
        await Expect(tab.Main.GetByRole(AriaRole.Button)).ToHaveCountAsync(0);
        await tab.Link("Check a schema").ClickAsync();
        await tab.Button("Check").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync("The schema is compatible.");
        await Expect(tab.Button("Register")).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    [Fact]
    [Long("CI opens this page in another test.")]
    public async Task Server_without_a_registry_says_so_and_still_takes_records()
    {
        ServerBuilder features = new ServerBuilder().AddCore().AddKafka().AddGrpc().AddHttp().AddPeers(ClusterSettings.PeerPortOf).AddConsole()
            .AddSettings(OptionSection.Of<RegistryOptions>("Registry"));
        await using NodeServer server = await NodeServer.StartWithAsync(new SettingCatalog(features), nodes: null);
        await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = [server.Grpc] });
        await client.Admin.CreateTopicAsync(new NewTopic("plain") { Partitions = 1 });
        ConsoleTab tab = await OpenAsync("/registry", user: null, server.Http);

        await Expect(Alert(tab)).ToContainTextAsync("The server has no schema registry.");
        await tab.GoToAsync("/topics/plain/records");
        await tab.Button("Produce").ClickAsync();
        await tab.Field("Value").FillAsync("as it is");
        await tab.DialogButton("Produce").ClickAsync();
        await Expect(tab.Row("as it is")).ToBeVisibleAsync();
        await Expect(Alert(tab)).ToHaveCountAsync(0);
        await tab.Page.CloseAsync();
    }

    private static SchemaDefinition Order(params string[] fields) =>
        new(SchemaType.Avro, $$"""{"type":"record","name":"Order","fields":[{{string.Join(',', fields)}}]}""");

    private static ILocator Alert(ConsoleTab tab) => tab.Page.Locator(".notice[role=alert]");

    private static async Task CheckAndRegisterAsync(ConsoleTab tab, string verdict)
    {
        await Expect(tab.Button("Register")).ToBeDisabledAsync();
        await tab.Button("Check").ClickAsync();
        await Expect(tab.Main).ToContainTextAsync(verdict);
        await tab.Button("Register").ClickAsync();
    }
}
