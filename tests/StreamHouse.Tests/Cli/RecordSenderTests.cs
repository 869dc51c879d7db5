using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Cli.Producing;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Cli;

public sealed class RecordSenderTests : IAsyncDisposable
{
    private readonly VirtualTime _time = new();
    private readonly FakeCluster _cluster = new();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public void Record_read_before_a_signal_is_delivered_after_an_outage() => _time.Run(() =>
    {
        _cluster.Topics["orders"] = 1;
        _cluster.IsDown = true;
        StreamHouseClient client = new(new StreamHouseClientOptions(), _cluster, _time, new Random(1), NullLoggerFactory.Instance);
        RecordImport import = new(client, "orders", TopicLimits.Unknown, new ProducerOptions());
        InputLines lines = new(null, new RecordSplitter(null, null, null), [], partition: null, TextWriter.Null);
        using CancellationTokenSource signal = new();

        Task sent = import.RunAsync(new LineReader(new MemoryStream("a\n"u8.ToArray())), lines.ParseLine, signal.Token);
        _time.Advance(TimeSpan.FromSeconds(1));
        signal.Cancel();
        _time.Advance(TimeSpan.FromSeconds(1));
        sent.IsCompleted.ShouldBeFalse("the server is away");
        _cluster.IsDown = false;
        Should.Throw<OperationCanceledException>(() => _time.Await(sent));

        _cluster.Partition("orders", 0).Values.ShouldBe(["a"]);
    });
}
