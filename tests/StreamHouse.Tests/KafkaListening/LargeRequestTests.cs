using Microsoft.Extensions.Logging;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>A small server takes the requests of Kafka's usual size, but never has more than its share of one in memory.</summary>
public sealed class LargeRequestTests
{
    private const int WholeBytes = 1 << 20;
    private const string Limit = "Kafka:WholeRequestBytesMax";

    private static readonly KafkaOptions Small = new() { WholeRequestBytesMax = WholeBytes, RequestsBytesMax = WholeBytes };

    [Theory]
    [InlineData(3)]
    [InlineData(9)]
    [InlineData(13)]
    public async Task A_producer_that_repeats_the_refused_batches_stores_each_once(short version)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(Small);
        TopicDescription[] topics = [await rig.CreateTopicAsync("a", 5), await rig.CreateTopicAsync("b", 5)];
        byte[] batch = EngineRig.Batch([new string('v', 200_000)]);
        List<(TopicDescription Topic, int Index)> left = [.. topics.SelectMany(topic => Enumerable.Range(0, 5).Select(index => (topic, index)))];

        foreach (int refused in (int[])[6, 2, 0])
        {
            RawClient client = await rig.ConnectAsync();
            ProduceResponse response = await client.CallAsync<ProduceRequest, ProduceResponse>(ProduceOf(left, batch, version), version);
            ProduceResponse.Partition[] answers = [.. response.Responses.SelectMany(topic => topic.PartitionResponses)];
            left = [.. left.Where((_, i) => answers[i].ErrorCode != KafkaErrorCode.None)];

            answers.Count(answer => answer.ErrorCode == KafkaErrorCode.NotEnoughReplicas).ShouldBe(refused);
            await (refused > 0 ? client.ShouldBeClosedAsync() : Task.CompletedTask);
        }

        topics.SelectMany(topic => rig.Engine.Broker.Partitions.Describe(topic.Id)).ShouldAllBe(partition => partition.HighWatermark == 1);
        await Eventually.TrueAsync(() => rig.Listener.Services.Memory.Used == 0);
    }

    [Fact]
    public async Task A_batch_that_never_fits_is_refused_for_good()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(Small);
        await rig.CreateTopicAsync();

        ProduceResponse.Partition answer = await (await rig.ConnectAsync()).ProduceAsync("t", new byte[2 * WholeBytes]);

        answer.ErrorCode.ShouldBe(KafkaErrorCode.MessageTooLarge);
        answer.ErrorMessage.ShouldNotBeNull().ShouldContain(Limit);
    }

    [Theory]
    [InlineData(100, WholeBytes / 200)]
    [InlineData(WholeBytes / 100, 0)]
    public async Task Another_request_with_too_many_bytes_or_names_ends_its_connection(int names, int chars)
    {
        LogLines log = new();
        await using ListenerRig rig = await ListenerRig.StartAsync(log, Small);
        RawClient client = await rig.ConnectAsync();
        byte[] request = RawClient.Frame(new DescribeGroupsRequest { Groups = [.. Enumerable.Repeat(new string('g', chars), names)] }, 5, 1);

        await client.SendAsync(request.AsMemory(0, Math.Min(request.Length, 20_000)));

        await client.ShouldBeClosedAsync();
        log.Lines.Where(line => line.Level == LogLevel.Warning).ShouldHaveSingleItem().Text.ShouldContain(Limit);
    }

    [Theory]
    [InlineData(7)]
    [InlineData(4099)]
    [InlineData(int.MaxValue)]
    public void A_request_takes_no_more_memory_than_its_share_however_it_arrives(int pieceBytes)
    {
        TopicDescription topic = new(default, "t", 200, Durability.Local, TopicConfig.Default, default);
        byte[] request = RawClient.Frame(ProduceOf([.. Enumerable.Range(0, 200).Select(index => (topic, index))], new byte[20_000], 9), 9, 1);
        BufferPool pool = new(long.MaxValue);
        FrameAssembler frames = new(pool, Small.RequestBytesMax, WholeBytes);

        BufferSlice frame;
        for (int sent = 0; !frames.TryTake(out frame);)
        {
            Memory<byte> space = frames.Space();
            int count = Math.Min(Math.Min(pieceBytes, space.Length), request.Length - sent);
            count.ShouldBeGreaterThan(0);
            request.AsMemory(sent, count).CopyTo(space);
            frames.Received(count);
            sent += count;
        }

        pool.Bytes.ShouldBeLessThan(WholeBytes * 5 / 4);
        KafkaReader reader = new(frame.Span);
        RequestHeader.Read(ref reader);
        ProduceRequest.Read(ref reader, 9).TopicData[0].PartitionData.Select(p => p.Records is null).ShouldBe(Enumerable.Range(0, 200).Select(i => i >= 45));
    }

    private static ProduceRequest ProduceOf(List<(TopicDescription Topic, int Index)> partitions, byte[] batch, short version) => new()
    {
        Acks = -1,
        TimeoutMs = 30_000,
        TopicData =
        [
            .. partitions.GroupBy(partition => partition.Topic).Select(same => new ProduceRequest.Topic
            {
                Name = version < 13 ? same.Key.Name : "",
                TopicId = version < 13 ? default : same.Key.Id.Value,
                PartitionData = [.. same.Select(partition => new ProduceRequest.Partition { Index = partition.Index, Records = batch })],
            }),
        ],
    };
}
