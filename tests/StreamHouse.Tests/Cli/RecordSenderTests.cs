using StreamHouse.Cli.Producing;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Cli;

public sealed class RecordSenderTests : ClientRig
{
    [Fact]
    public void Record_read_before_a_signal_is_delivered_after_an_outage() => Run(() =>
    {
        Network.IsDown = true;
        StreamHouseClient client = Network.CreateClient(new(), Time);
        RecordImport import = new(client, "orders", TopicLimits.Unknown, new ProducerOptions());
        InputLines lines = new(null, new RecordSplitter(null, null, null), [], partition: null, TextWriter.Null);
        using CancellationTokenSource signal = new();

        Task sent = import.RunAsync(new LineReader(new MemoryStream("a\n"u8.ToArray())), lines.ParseLine, signal.Token);
        Time.Advance(TimeSpan.FromSeconds(1));
        signal.Cancel();
        Time.Advance(TimeSpan.FromSeconds(1));
        sent.IsCompleted.ShouldBeFalse("the server is away");
        Network.IsDown = false;
        Should.Throw<OperationCanceledException>(() => Time.Await(sent));

        Stored().ShouldBe(["a"]);
    });
}
