using System.Diagnostics;
using System.Diagnostics.Metrics;
using StreamHouse.Client;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Records;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Telemetry;

/// <summary>These tests run alone, because a listener adds headers to the records of all producers in the process.</summary>
[CollectionDefinition(nameof(ClientListeners), DisableParallelization = true)]
public sealed class ClientListeners;

[Collection(nameof(ClientListeners))]
public sealed class ClientTelemetryTests : ClientRig
{
    [Fact]
    public void Trace_leads_from_the_caller_through_the_record_to_its_processing() => Run(() =>
    {
        using RecordedSpans spans = new(StreamHouseTelemetry.Name, samplesNewTraces: true);
        using (Activity caller = StartCaller(ActivityTraceFlags.Recorded))
        {
            _ = Producer.SendAsync(Topic, default, "a"u8).AsTask();
            Activity.Current.ShouldBe(caller);
            Time.Await(Producer.FlushAsync());
            spans.Named("send orders").ShouldHaveSingleItem().ParentId.ShouldBe(caller.Id);
        }
        Activity send = spans.Named("send orders")[0];
        send.Kind.ShouldBe(ActivityKind.Producer);
        send.GetTagItem("messaging.streamhouse.offset").ShouldBe(0L);

        using Activity process = Time.Await(ReadFirstAsync()).StartProcessing()!;

        (process.DisplayName, process.Kind, process.ParentId).ShouldBe(("process orders", ActivityKind.Consumer, send.Id));
        spans.Named("receive orders").ShouldHaveSingleItem();
        using Activity batch = new ConsumedBatch(Topic, 0, Sent[0].Bytes).StartProcessing()!;
        batch.Links.ShouldHaveSingleItem().Context.SpanId.ShouldBe(send.SpanId);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Context_that_is_not_sampled_travels_only_if_something_listens(bool listens) => Run(() =>
    {
        using RecordedSpans? spans = listens ? new(StreamHouseTelemetry.Name, samplesNewTraces: true) : null;
        using Activity caller = StartCaller(ActivityTraceFlags.None);

        Time.Await(Send("a"));

        (TraceHeaders.Read([.. Time.Await(ReadFirstAsync()).Headers])?.SpanId).ShouldBe(listens ? caller.SpanId : null);
    });

    [Fact]
    public void Span_of_a_handler_has_the_well_formed_baggage_and_the_message_of_its_failure()
    {
        using RecordedSpans spans = new(StreamHouseTelemetry.Name, samplesNewTraces: true);
        ConsumedRecord record = new(Topic, 0, 0, null, null, headers: [RecordHeader.FromText("baggage", "=x,junk, tenant = a%20b;ttl=1,%=%")]);

        using Activity span = ClientSpans.StartHandling(record)!;
        ClientSpans.Fail(span, new IOException("away"));

        span.Baggage.Select(item => $"{item.Key}={item.Value}").ShouldBe(["tenant=a b", "%=%"], ignoreOrder: true);
        (span.StatusDescription, span.Events.Single().Name).ShouldBe(("away", "exception"));
    }

    [Fact]
    public void Record_keeps_the_context_that_it_has() => Run(() =>
    {
        using RecordedSpans spans = new(StreamHouseTelemetry.Name, samplesNewTraces: true);

        _ = Producer.SendAsync(Topic, default, "a"u8, TraceHeaders.Create($"00-{1:x32}-{2:x16}-01", null)).AsTask();

        RecordHeader header = Time.Await(ReadFirstAsync()).Headers.ShouldHaveSingleItem();
        TraceHeaders.Read([header]).ShouldBe(spans.Named("send orders").Single().Links.Single().Context);
    });

    [Fact]
    public void Metrics_and_spans_tell_sent_failed_and_consumed_records() => Run(() =>
    {
        using RecordedSpans spans = new(StreamHouseTelemetry.Name, samplesNewTraces: true);
        List<string> measured = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == StreamHouseTelemetry.Name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => measured.Add($"{instrument.Name} {value} {tags[^1]}"));
        listener.SetMeasurementEventCallback<double>((instrument, _, tags, _) => measured.Add($"{instrument.Name} {tags[1].Value}"));
        listener.Start();

        Time.Await(Send("a"));
        Should.Throw<StreamHouseException>(() => Time.Await(Send("b", partition: 9)));
        Time.Await(ReadFirstAsync());

        spans.Named("send orders").Select(s => s.Status).ShouldBe([ActivityStatusCode.Unset, ActivityStatusCode.Error]);
        measured.ShouldBe(
        [
            "messaging.client.sent.messages 1 [messaging.destination.partition.id, 0]",
            "messaging.client.operation.duration send",
            "messaging.client.sent.messages 1 [error.type, UnknownPartition]",
            "messaging.client.operation.duration receive",
            "messaging.client.consumed.messages 1 [messaging.destination.partition.id, 0]",
        ]);
    });

    private static Activity StartCaller(ActivityTraceFlags flags) => new Activity("caller") { ActivityTraceFlags = flags }.Start();

    private async Task<ConsumedRecord> ReadFirstAsync()
    {
        await using StreamHouseClient client = Network.CreateClient(new(), Time);
        await using Consumer consumer = client.CreateConsumer();
        consumer.Assign(Topic, ConsumerStart.Earliest);
        return (await ReadAsync(consumer, 1))[0];
    }
}
