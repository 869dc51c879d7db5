using System.Diagnostics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Hosting.Engines;
using StreamHouse.Records;
using StreamHouse.Services.Tracing;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Telemetry;

public sealed class EngineTracerTests : IDisposable
{
    private readonly ActivitySource _source = new(Guid.NewGuid().ToString());
    private readonly ManualTimeProvider _clock = new();
    private readonly RecordedSpans _spans;
    private readonly EngineTracer _tracer;

    public EngineTracerTests()
    {
        _spans = new RecordedSpans(_source.Name, samplesNewTraces: false);
        _tracer = new EngineTracer(_source, new TelemetryOptions { TracesPerSecondMax = 3 }, _clock);
    }

    public void Dispose()
    {
        _spans.Dispose();
        _source.Dispose();
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task Batch_continues_its_first_sampled_trace_and_links_the_others(CompressionCodec codec)
    {
        await using EngineRig rig = await StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();

        await rig.Append(topic, Batch(codec, "nonsense", new string('1', 55), Context(1, "00"), Context(2), Context(3), Context(3)));
        await rig.TierAsync(topic);
        await Eventually.TrueAsync(() => _spans.Named("produce t").Length > 0);

        Activity produce = _spans.Named("produce t").ShouldHaveSingleItem();
        (produce.ParentId, produce.TraceStateString).ShouldBe((Context(2), "a=b"));
        produce.Links.ShouldHaveSingleItem().Context.TraceId.ToString().ShouldBe($"{3:x32}");
        produce.GetTagItem("messaging.batch.message_count").ShouldBe(6);
        foreach (string step in (string[])["log sync", "upload", "commit"])
        {
            _spans.Named(step).ShouldHaveSingleItem().ParentId.ShouldBe(produce.Id);
        }
    }

    [Fact]
    public async Task Refused_batch_has_the_error_in_its_span()
    {
        await using EngineRig rig = await StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync(config: ("message.timestamp.before.max.ms", "1000"));

        AppendResult result = await rig.Append(topic, Batch(CompressionCodec.None, Context(1)));

        Activity produce = _spans.Named("produce t").ShouldHaveSingleItem();
        (produce.Status, produce.StatusDescription).ShouldBe((ActivityStatusCode.Error, result.Message));
        produce.GetTagItem("error.type").ShouldBe(nameof(BrokerErrorCode.InvalidTimestamp));
    }

    [Fact]
    public void Client_that_samples_everything_gets_only_the_budget()
    {
        byte[] batch = Batch(CompressionCodec.Zstd, Context(1));

        Enumerable.Range(0, 50).Count(_ => Forward(batch) is not null).ShouldBe(3);
        _clock.Advance(TimeSpan.FromSeconds(1));
        Forward(batch).ShouldNotBeNull();
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Lz4)]
    public void Damaged_batches_do_not_harm_an_API_server(CompressionCodec codec)
    {
        byte[] batch = Batch(codec, Context(1, "00"));
        for (int i = 1; i < batch.Length; i++)
        {
            _clock.Advance(TimeSpan.FromSeconds(1));
            Forward(batch[..i]).ShouldBeNull();
            Forward([.. batch[..i], 0xff, .. batch[(i + 1)..]]).ShouldBeNull();
        }
    }

    private static string Context(int trace, string flags = "01") => $"00-{trace:x32}-{7:x16}-{flags}";

    private static byte[] Batch(CompressionCodec codec, params string[] contexts) => TestBatch.Of(
        contexts.Select(context => new TestRecord("value"u8.ToArray(), Headers: [.. TraceHeaders.Create(context, "a=b")])),
        new() { Codec = codec, CompressAlways = true });

    private IAppendTrace? Forward(byte[] batch)
    {
        SharedBuffer buffer = new BufferPool(1 << 20).Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        IAppendTrace? trace = _tracer.StartForward(new AppendRequest(default, new BufferSlice(buffer, 0, batch.Length), Acks.All));
        buffer.Release();
        return trace;
    }

    private async Task<EngineRig> StartAsync()
    {
        EngineRig rig = await EngineRig.StartAsync();
        rig.NextTracer = _tracer;
        await rig.RestartAsync();
        _tracer.Topics = rig.Broker.Topics;
        return rig;
    }
}
