using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Tests.Cli.Schemas;

namespace StreamHouse.Tests.Cli;

/// <summary>A person agrees to the loss that streamctl has shown, and to no larger one.</summary>
public sealed class GrownLossTests : SchemaCommandRig
{
    [Fact]
    public async Task Delete_is_refused()
    {
        await RunAsync("produce orders", "a\n");

        await ShouldRefuseAsync("topic delete orders", () => RunAsync("produce orders", "b\nc\n"), "grown from 1 to 3");

        (await StoredAsync()).Count.ShouldBe(3);
    }

    [Theory]
    [InlineData("topic delete orders")]
    [InlineData("topic trim orders --before-offset 2")]
    public async Task Later_topic_of_the_same_name_is_spared(string line)
    {
        await RunAsync("produce orders", "a\nb\nc\n");

        await ShouldRefuseAsync(line, ReplaceAsync, "is another topic by now");

        (await StoredAsync()).Count.ShouldBe(2);

        async Task ReplaceAsync()
        {
            await RunAsync("topic delete orders");
            await RunAsync("topic create orders --partitions 1");
            await RunAsync("produce orders", "d\ne\n");
        }
    }

    [Fact]
    public async Task Discard_is_refused()
    {
        await RunAsync("produce orders", "a\nb\n");
        await Client.Queues.CreateAsync("orders", "workers", ct: Ct);
        await KillAsync(dead: 1);

        await ShouldRefuseAsync("queue discard orders workers", () => KillAsync(dead: 2), "grown from 1 to 2");

        (await Client.Queues.RedriveAsync("orders", "workers", ct: Ct)).ShouldBe(2);

        async Task KillAsync(int dead)
        {
            IReadOnlyList<ReceivedRecord> held = await Eventually.ValueAsync(
                () => Client.Queues.ReceiveAsync("orders", "workers", 1, ct: Ct), received => received.Count > 0);
            await Client.Queues.RejectAsync("orders", "workers", [held[0].Receipt], ct: Ct);
            await Eventually.TrueAsync(async () => (await Client.Queues.DescribeAsync("orders", "workers", Ct)).Counts.Dead == dead);
        }
    }

    private async Task ShouldRefuseAsync(string line, Func<Task> meanwhile, string cause)
    {
        using SlowAnswer answer = new(meanwhile);
        using StringWriter error = new();
        Terminal terminal = new()
        {
            Input = answer, Output = Stream.Null, Error = error, CallTimeout = Eventually.Limit, IsInputInteractive = true, IsErrorInteractive = true,
            Environment = _ => null,
        };

        (await Streamctl.RunAsync([.. line.Split(' '), "--addr", Server.GrpcAddress], terminal, Ct)).ShouldBe(ExitCode.Failure, $"{error}");

        $"{error}".ShouldContain(cause);
    }

    private sealed class SlowAnswer(Func<Task> meanwhile) : MemoryStream("y\n"u8.ToArray())
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await (Position == 0 ? meanwhile() : Task.CompletedTask);
            return Read(buffer.Span);
        }
    }
}
