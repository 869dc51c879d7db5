using System.Text.Json.Nodes;
using StreamHouse.Cli.Completion;
using StreamHouse.Cli.Shell;
using StreamHouse.Tests.Cli.Schemas;

namespace StreamHouse.Tests.Cli;

public sealed class QueueCommandTests : SchemaCommandRig
{
    [Fact]
    public async Task Records_are_received_rejected_and_redriven()
    {
        await RunAsync("produce orders", "a\nb\nc\nd\n");
        (await RunAsync("queue create orders q -c streamhouse.retry.backoff.ms=1h")).Output.ShouldMatch(@"backoff.ms +1 ?h");

        (await RunAsync("queue receive orders q")).Output.ShouldMatch(@"^0@0\t.*\ta\n$");
        (await RunAsync("queue receive orders q --then reject -o raw")).Output.ShouldBe("b\n");
        await RunAsync("queue receive orders q --then release");
        JsonNode held = (await RunAsync("queue receive orders q --then hold --lock 1h -o json")).Json;
        $"{held["offset"]} {held["value"]} {held["deliveries"]}".ShouldBe("3 d 1");
        (await RunAsync("queue receive orders q")).Error.ShouldContain("No record is ready");

        (await RunAsync("queue redrive orders q --first-offset 2")).Output.ShouldContain("0 dead records");
        await Eventually.TrueAsync(async () => (int)(await RunAsync("queue describe orders q -o json")).Json["rejected"]! == 0);
        (await RunAsync("queue list")).Lines[1].ShouldMatch("^orders +q +0 +1 +1 +0 +1 +0 +2$");
        ((int)(await RunAsync("queue redrive orders q -o json")).Json["redriven"]!).ShouldBe(1);
        await RunAsync("queue receive orders q --then reject");
        await Eventually.TrueAsync(async () => (int)(await RunAsync("queue describe orders q -o json")).Json["dead"]! == 1);
        (await RunAsync("queue discard orders q --yes")).Output.ShouldContain("Discarded 1 record");
        ((int)(await RunAsync("queue redrive orders q -o json")).Json["redriven"]!).ShouldBe(0);
        (await RunAsync($"{CompletionCommand.Request} -- queue describe orders ")).Lines.Single().Trim().ShouldBe("q");
    }

    [Fact]
    public async Task Losses_name_the_queues_and_a_redrive_names_what_it_cannot_reach()
    {
        await RunAsync("produce orders", "a\nb\n");
        await RunAsync("queue create orders q");
        await RunAsync("queue receive orders q --then reject");
        await Eventually.TrueAsync(async () => (int)(await RunAsync("queue describe orders q -o json")).Json["dead"]! == 1);

        (await RefuseAsync("topic alter orders -c retention.ms=7")).ShouldMatch("q keeps .* for 30 d longer.* copies in q.dead-letters");
        (await RefuseAsync("topic delete orders")).ShouldContain("q of orders goes too, with 1 unfinished and 1 dead");
        (await RefuseAsync("topic delete q.dead-letters")).ShouldContain("only copies");

        await RunAsync("topic trim orders --before-offset 1");
        await RunAsync("topic delete q.dead-letters");
        (await RunAsync("queue redrive orders q --last-offset 0")).Error.ShouldContain("Still dead: 1 record");
        (await RunAsync("queue redrive orders q", exits: ExitCode.Failure)).Error.ShouldMatch("Could not reach 1 dead record.* no letter");

        async Task<string> RefuseAsync(string line) => (await RunAsync(line, "n\n", ExitCode.Failure, isInteractive: true)).Error;
    }

    [Fact]
    public async Task Reset_and_deletion_ask_first()
    {
        await RunAsync("produce orders", "a\nb\n");
        (await RunAsync("queue create orders q -c errors.deadletterqueue.topic.name=gone")).Error.ShouldContain("'gone' does not exist");

        (await RunAsync("queue reset orders q --to-latest", "n\n", ExitCode.Failure, isInteractive: true)).Error.ShouldContain("2 unfinished");
        await RunAsync("queue delete orders q", "n\n", ExitCode.Failure, isInteractive: true);
        await RunAsync("queue reset orders q", exits: ExitCode.Usage);
        ((int)(await RunAsync("queue describe orders q -o json")).Json["ready"]!).ShouldBe(2);

        ((int)(await RunAsync("queue reset orders q --to-latest -o json")).Json["ready"]!).ShouldBe(0);
        await RunAsync("queue delete orders q", "y\n", isInteractive: true);
        await RunAsync("queue receive orders q", exits: ExitCode.NotFound);
    }
}
