using StreamHouse.Client;

namespace StreamHouse.IntegrationTests.Browser;

public sealed class QueuesPageTests(ConsoleFixture fixture) : BrowserTest(fixture)
{
    [Fact]
    public async Task Queue_shows_its_counts_and_warnings_and_is_redriven_or_discarded()
    {
        const string Group = "<b>mailer</b>";
        await Client.Admin.CreateTopicAsync(new NewTopic("mails") { Partitions = 1 });
        await using Producer producer = Client.CreateProducer();
        await Task.WhenAll(Enumerable.Range(0, 7).Select(i => producer.SendAsync("mails", $"{i}").AsTask()));
        await Client.Queues.CreateAsync("mails", Group);
        await Client.Queues.CreateAsync("mails", "archiver", new Dictionary<string, string> { ["errors.deadletterqueue.topic.name"] = "gone" });
        IReadOnlyList<ReceivedRecord> held = await Client.Queues.ReceiveAsync("mails", Group, 3, lockDuration: TimeSpan.FromHours(1));
        await Client.Queues.RejectAsync("mails", Group, [held[0].Receipt]);
        ConsoleTab tab = await OpenAsync("/queues");

        await Expect(tab.Row(Group).Locator("td.num")).ToHaveTextAsync(["4", "2", "0", "0", "1", "0", "Redrive"]);
        await Expect(tab.Main).ToContainTextAsync("Topic 'gone' does not exist");
        await tab.InspectWithPhoneAsync("queues", tab.Button($"Redrive {Group} of mails"));
        await tab.Link(Group).ClickAsync();
        await Expect(tab.Heading).ToHaveTextAsync(Group);
        await tab.Button($"Redrive {Group} of mails").ClickAsync();
        await tab.ConfirmAsync("Redrive");

        await Expect(tab.Row(Group).Locator("td.num")).ToHaveTextAsync(["5", "2", "0", "0", "0", "0", ""]);
        await Client.Queues.RejectAsync("mails", Group, [held[1].Receipt]);
        await tab.Button($"Discard {Group} of mails").ClickAsync();
        await tab.ConfirmAsync("Discard", typed: Group);

        await Expect(tab.Row(Group).Locator("td.num")).ToHaveTextAsync(["5", "1", "0", "0", "0", "0", ""]);
        await Client.Queues.DeleteAsync("mails", Group);
        await Client.Queues.DeleteAsync("mails", "archiver");
    }
}
