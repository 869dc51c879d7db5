using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.KafkaListening;

public sealed class PipelineTests
{
    private const short Produce = 9;
    private const short Fetch = 12;

    [Fact]
    public async Task Request_above_the_memory_limit_does_not_wait_for_requests_that_wait_themselves()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { RequestsBytesMax = 1 << 20 });
        await rig.CreateTopicAsync();
        RawClient consumer = await rig.ConnectAsync();
        await consumer.SendAsync(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), Fetch, 1);
        await Eventually.TrueAsync(() => rig.WaitingFetches == 1);
        RawClient producer = await rig.ConnectAsync();

        await producer.SendAsync(RawClient.Produce("t", new byte[2 << 20], 2)).WaitAsync(Eventually.Limit);

        (await producer.ReceiveAsync<ProduceResponse>(Produce)).CorrelationId.ShouldBe(2);
    }

    [Fact]
    public async Task Client_that_announces_a_large_request_and_stops_does_not_hold_up_small_ones()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(
            new KafkaOptions { RequestsBytesMax = 1 << 20, TransferTimeout = TimeSpan.FromMinutes(10) });
        RawClient hostile = await rig.ConnectAsync();
        await hostile.SendAsync(RawClient.Produce("t", new byte[2 << 20], 1).AsMemory(0, 8192));
        await Eventually.TrueAsync(() => rig.Listener.Services.Memory.Used > 1 << 20);

        await rig.ShouldStillServeAsync();
    }

    [Fact]
    public async Task Answers_come_in_the_order_of_the_requests_although_later_ones_are_ready_first()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();
        rig.Engine.Log.Close();

        await client.BeginAsync([.. RawClient.Produce("t", EngineRig.Batch(["a"]), 1), .. RawClient.Frame(new ApiVersionsRequest(), 0, 2)]);
        client.Socket.Available.ShouldBe(0, "the second answer must wait for the first");
        rig.Engine.Log.Open();

        (await client.ReceiveAsync<ProduceResponse>(Produce)).CorrelationId.ShouldBe(1);
        (await client.ReceiveAsync<ApiVersionsResponse>(0)).CorrelationId.ShouldBe(2);
    }

    [Fact]
    public async Task Requests_of_a_connection_are_in_progress_together_and_keep_their_order_in_the_log()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        var topic = await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();
        rig.Engine.Log.Close();
        const int Count = 100;

        byte[] burst = [.. Enumerable.Range(0, Count).SelectMany(i => RawClient.Produce("t", EngineRig.Batch([$"v{i}"]), i))];
        await client.SendAsync(burst);
        await Eventually.TrueAsync(() => rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset >= Count);
        rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset.ShouldBe(Count, "all of them are sequenced before the first is acknowledged");
        rig.Engine.Log.Open();

        for (int i = 0; i < Count; i++)
        {
            (int correlationId, ProduceResponse response) = await client.ReceiveAsync<ProduceResponse>(Produce);
            correlationId.ShouldBe(i);
            response.Responses[0].PartitionResponses[0].BaseOffset.ShouldBe(i);
        }
        (await rig.Engine.ReadAllAsync(topic)).ShouldBe([.. Enumerable.Range(0, Count).Select(i => $"{i}:v{i}")]);
    }

    [Fact]
    public async Task More_requests_than_may_be_in_progress_wait_unread_and_none_is_lost()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { ConnectionRequestsMax = 4 });
        var topic = await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();
        rig.Engine.Log.Close();

        await client.BeginAsync(Enumerable.Range(0, 20).SelectMany(i => RawClient.Produce("t", EngineRig.Batch([$"v{i}"]), i)).ToArray());
        await Eventually.TrueAsync(() => rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset >= 4);
        await rig.ShouldStillServeAsync();
        rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset.ShouldBe(4);
        rig.Engine.Log.Open();

        for (int i = 0; i < 20; i++)
        {
            (await client.ReceiveAsync<ProduceResponse>(Produce)).CorrelationId.ShouldBe(i);
        }
    }

    [Fact]
    public async Task Requests_above_the_memory_of_all_connections_wait_and_none_is_lost()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { RequestsBytesMax = 1 << 20 });
        var topic = await rig.CreateTopicAsync();
        rig.Engine.Log.Close();
        string value = new('x', 300_000);
        RawClient[] clients = [await rig.ConnectAsync(), await rig.ConnectAsync(), await rig.ConnectAsync()];

        Task[] sending = [.. clients.Select(c => c.SendAsync(Enumerable.Range(0, 3).SelectMany(i => RawClient.Produce("t", EngineRig.Batch([value]), i)).ToArray()))];
        await Eventually.TrueAsync(() => rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset >= 3);
        await Eventually.TrueAsync(() => rig.Listener.Services.Memory.IsContested);
        rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset.ShouldBe(3, "three requests of 300 KB fit into 1 MiB");
        rig.Listener.Services.Memory.Used.ShouldBeLessThanOrEqualTo(1 << 20, "a fourth request is not on its way to the log");
        rig.Engine.Log.Open();

        await Task.WhenAll(sending);
        foreach (RawClient client in clients)
        {
            for (int i = 0; i < 3; i++)
            {
                (int correlationId, ProduceResponse response) = await client.ReceiveAsync<ProduceResponse>(Produce);
                correlationId.ShouldBe(i);
                response.Responses[0].PartitionResponses[0].ErrorCode.ShouldBe(KafkaErrorCode.None);
            }
        }
        rig.Engine.Broker.Partitions.Describe(topic.Id)[0].LogEndOffset.ShouldBe(9);
    }

    [Theory]
    [InlineData(70, 3_900)]
    [InlineData(40, 30_000)]
    public async Task Requests_that_wait_do_not_use_up_the_memory_of_others(int count, int nameLength)
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { RequestsBytesMax = 1 << 20 });
        await rig.CreateTopicAsync();
        RawClient waiting = await rig.ConnectAsync();
        RawClient producer = await rig.ConnectAsync();
        using KafkaBuffer fetch = new();
        KafkaFrame.WriteRequest(fetch, Fetch, 1, new string('x', nameLength), RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs));

        _ = waiting.SendAsync(Enumerable.Repeat(fetch.WrittenSpan.ToArray(), count).SelectMany(f => f).ToArray());
        await Eventually.TrueAsync(() => rig.Listener.Services.MemoryOf(ApiKey.Fetch).IsContested);

        await rig.ShouldStillServeAsync();
        byte[] large = EngineRig.Batch([new string('x', 5_000)]);
        (await producer.ProduceAsync("t", large)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Client_that_sends_without_end_does_not_keep_others_from_being_served()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient greedy = await rig.ConnectAsync();
        // The server must assemble whole requests, however the bytes are split.
        byte[] request = [.. Enumerable.Range(0, 4000).Select(v => RawClient.Produce("t", EngineRig.Batch([new string('x', v)]), 1, acks: 0)).First(r => r.Length == 4096)];
        byte[] burst = [.. Enumerable.Repeat(request, 64).SelectMany(r => r)];
        using CancellationTokenSource enough = new();
        Task sending = Task.Run(async () =>
        {
            while (!enough.IsCancellationRequested)
            {
                await greedy.SendAsync(burst);
            }
        });

        for (int i = 0; i < 20; i++)
        {
            await rig.ShouldStillServeAsync();
        }

        await enough.CancelAsync();
        await sending.WaitAsync(Eventually.Limit);
    }

    [Fact]
    public async Task Request_that_arrives_byte_by_byte_is_served()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();

        foreach (byte b in RawClient.Produce("t", EngineRig.Batch(["slow"]), 7))
        {
            await client.SendAsync(new[] { b });
        }

        (int correlationId, ProduceResponse response) = await client.ReceiveAsync<ProduceResponse>(Produce);
        correlationId.ShouldBe(7);
        response.Responses[0].PartitionResponses[0].ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Client_that_has_sent_its_last_request_still_gets_every_answer()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();
        rig.Engine.Log.Close();

        await client.SendAsync(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), Fetch, 0);
        await client.SendAsync(RawClient.Produce("t", EngineRig.Batch(["a"]), 1));
        await client.SendAsync(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), Fetch, 2);
        client.FinishSending();
        (await client.ReceiveAsync<FetchResponse>(Fetch)).CorrelationId.ShouldBe(0, "the server has seen the end");
        rig.Engine.Log.Open();

        (await client.ReceiveAsync<ProduceResponse>(Produce)).CorrelationId.ShouldBe(1);
        (await client.ReceiveAsync<FetchResponse>(Fetch)).CorrelationId.ShouldBe(2);
        await client.ShouldBeClosedAsync();
        await rig.WaitForConnectionsAsync(0);
    }

    [Fact]
    public async Task Stopping_answers_what_is_in_progress_and_accepts_nothing_new()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient idle = await rig.ConnectAsync();
        RawClient waiting = await rig.ConnectAsync();
        RawClient producing = await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(3);
        rig.Engine.Log.Close();
        await producing.BeginAsync(RawClient.Produce("t", EngineRig.Batch(["a"]), 1));
        await waiting.BeginAsync(RawClient.Frame(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), Fetch, 2));

        Task stopping = rig.Listener.StopAsync(CancellationToken.None);
        await idle.ShouldBeClosedAsync();
        (await waiting.ReceiveAsync<FetchResponse>(Fetch)).CorrelationId.ShouldBe(2);
        stopping.IsCompleted.ShouldBeFalse("a produce is not answered yet");
        rig.Engine.Log.Open();
        (await producing.ReceiveAsync<ProduceResponse>(Produce)).Response.Responses[0].PartitionResponses[0].ErrorCode.ShouldBe(KafkaErrorCode.None);

        await stopping.WaitAsync(Eventually.Limit);
        await Should.ThrowAsync<System.Net.Sockets.SocketException>(() => RawClient.ConnectAsync(rig.Endpoint));
    }

    [Fact]
    public async Task Stopping_cuts_off_what_does_not_end_in_time()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        TopicDescription topic = await rig.CreateTopicAsync();
        RawClient producing = await rig.ConnectAsync();
        rig.Engine.Log.Close();
        await producing.SendAsync(RawClient.Produce("t", EngineRig.Batch(["a"]), 1));
        await Eventually.TrueAsync(() => rig.Engine.Status(topic).LogEndOffset == 1);

        using CancellationTokenSource limit = new(100);
        await rig.Listener.StopAsync(limit.Token).WaitAsync(Eventually.Limit);

        await producing.ShouldBeClosedAsync();
        rig.Engine.Log.Open();
    }
}
