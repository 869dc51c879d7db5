using StreamHouse.Client;
using StreamHouse.Tests.Handlers;

namespace StreamHouse.Tests.Queues;

/// <summary>Queues whose records are dead letters.</summary>
public sealed class QueueOfLettersTests : HandlerRig
{
    [Fact]
    public async Task Letters_of_records_with_bad_schedules_are_delivered()
    {
        await Producer.SendAsync("orders", "k"u8.ToArray(), "v"u8.ToArray(), [new(QueueClient.DeliverAtHeader, "soon"u8.ToArray())], ct: Ct);
        await Producer.SendAsync("orders", "k", new Order(1), deliverAt: Server.Clock.GetUtcNow().AddDays(40));
        await Client.Queues.CreateAsync("orders", "mailer", ct: Ct);
        (await ReceiveAsync("orders", "mailer")).ShouldBeEmpty();
        await AwaitDeadAsync("orders", "mailer", 2);

        await Client.Queues.CreateAsync("mailer.dead-letters", "triage", ct: Ct);

        IReadOnlyList<ReceivedRecord> letters = await ReceiveAsync("mailer.dead-letters", "triage");
        letters.Count.ShouldBe(2);
        letters[0].Record.Headers.Single(header => header.Key == "__dlq.errors.deliver-at").ValueText.ShouldBe("soon");
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task Letter_never_returns_to_a_topic_in_which_it_has_died(string copies)
    {
        await SendAsync(1, keys: 1);

        await KillAsync("orders", "a", copies);
        await KillAsync("a.dead-letters", "b", copies);
        await KillAsync("b.dead-letters", "c", copies);
        await KillAsync("c.dead-letters", "a", copies);
        await KillAsync("a.dead-letters", "a", copies);

        foreach (string group in "a b c".Split(' '))
        {
            (await Client.Queues.CreateAsync($"{group}.dead-letters", "counter", ct: Ct)).Counts.Ready.ShouldBe(1, group);
        }
    }

    private async Task KillAsync(string topic, string group, string copies)
    {
        Dictionary<string, string> settings = new() { ["errors.deadletterqueue.copy.record.enable"] = copies };
        (await Client.Queues.CreateAsync(topic, group, settings, Ct)).Warnings.ShouldBeEmpty();
        await Client.Queues.RejectAsync(topic, group, [(await ReceiveAsync(topic, group)).ShouldHaveSingleItem().Receipt], Ct);
        await AwaitDeadAsync(topic, group, 1);
    }

    private Task<IReadOnlyList<ReceivedRecord>> ReceiveAsync(string topic, string group) =>
        Client.Queues.ReceiveAsync(topic, group, max: 10, lockDuration: TimeSpan.FromHours(1), ct: Ct);

    private Task AwaitDeadAsync(string topic, string group, int records) =>
        Eventually.TrueAsync(async () => (await Client.Queues.DescribeAsync(topic, group, Ct)).Counts.Dead == records);
}
