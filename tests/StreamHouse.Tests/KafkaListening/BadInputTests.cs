using System.Buffers.Binary;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.KafkaListening;

/// <summary>Invalid requests close at most the client's own connection.</summary>
public sealed class BadInputTests
{
    private static Dictionary<string, byte[]> Garbage => new()
    {
        { "negative length", [0xff, 0xff, 0xff, 0xff] },
        { "no room for a header", [0, 0, 0, 7, 0, 18, 0, 0, 0, 0, 0] },
        { "larger than the limit", [0x7f, 0xff, 0xff, 0xff, 0, 18, 0, 0, 0, 0, 0, 1] },
        { "HTTP", "GET / HTTP/1.1\r\nHost: x\r\n\r\n"u8.ToArray() },
        { "TLS", [0x16, 3, 1, 2, 0, 1, 0, 1, 0xfc, 3, 3, 1, 2, 3, 4, 5] },
        { "unknown API", [0, 0, 0, 10, 0x12, 0x34, 0, 0, 0, 0, 0, 1, 0xff, 0xff] },
        { "negative API", [0, 0, 0, 10, 0xff, 0xff, 0, 0, 0, 0, 0, 1, 0xff, 0xff] },
        { "unknown version", [0, 0, 0, 10, 0, 3, 0, 99, 0, 0, 0, 1, 0xff, 0xff] },
        { "negative version", [0, 0, 0, 10, 0, 3, 0xff, 0xff, 0, 0, 0, 1, 0xff, 0xff] },
        { "client id longer than the frame", [0, 0, 0, 10, 0, 3, 0, 0, 0, 0, 0, 1, 0x7f, 0xff] },
        { "array longer than the frame", [0, 0, 0, 14, 0, 3, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff] },
        { "negative array", [0, 0, 0, 14, 0, 3, 0, 1, 0, 0, 0, 1, 0xff, 0xff, 0x80, 0, 0, 0] },
        { "produce with more topics than bytes", Request(0, 9, [0, 0xff, 0xff, 0, 0, 0x75, 0x30, 0xff, 0xff, 0xff, 0xff, 7]) },
        { "produce with more partitions than bytes", Request(0, 9, [0, 0xff, 0xff, 0, 0, 0x75, 0x30, 2, 2, (byte)'t', 0xff, 0xff, 0xff, 0xff, 7]) },
        { "records longer than the frame", Request(0, 9, [0, 0xff, 0xff, 0, 0, 0x75, 0x30, 2, 2, (byte)'t', 2, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 7]) },
        { "records of a negative length", Request(0, 3, [0xff, 0xff, 0xff, 0xff, 0, 0, 0x75, 0x30, 0, 0, 0, 1, 0, 1, (byte)'t', 0, 0, 0, 1, 0, 0, 0, 0, 0x80, 0, 0, 0]) },
        { "fetch with more topics than bytes", Request(1, 4, [0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 1, 0, 0x7f, 0xff, 0xff, 0xff]) },
        { "join with more protocols than bytes", Request(11, 0, [0, 1, (byte)'g', 0, 0, 0x75, 0x30, 0, 0, 0, 1, (byte)'c', 0x7f, 0xff, 0xff, 0xff]) },
        { "length as a varint without an end", Request(3, 9, [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff]) },
        { "tagged fields longer than the frame", Request(18, 3, [0xff, 0xff, 0xff, 0xff, 7]) },
        { "body that ends early", [0, 0, 0, 12, 0, 0, 0, 3, 0, 0, 0, 1, 0xff, 0xff, 0xff, 0xff] },
    };

    [Fact]
    public async Task As_many_of_the_smallest_elements_as_a_request_may_hold_are_answered_in_bounded_memory()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { RequestBytesMax = 1 << 20 });
        RawClient client = await rig.ConnectAsync();
        RawClient other = await rig.ConnectAsync();
        // Empty topics nested as deep as the protocol allows.
        OffsetFetchRequest.Group[] groups = [.. Enumerable.Range(0, 50).Select(g => new OffsetFetchRequest.Group
        {
            GroupId = $"g{g}",
            Topics = [.. Enumerable.Range(0, 100).Select(_ => new OffsetFetchRequest.GroupTopic { Name = "t", PartitionIndexes = new int[40] })],
        })];
        byte[] request = RawClient.Frame(new OffsetFetchRequest { Groups = groups }, 8, 1);
        request.Length.ShouldBeInRange(500_000, 1 << 20);

        await client.SendAsync(request);

        (await client.ReceiveAsync<OffsetFetchResponse>(8)).Response.Groups.Length.ShouldBe(50);
        rig.Engine.Broker.Buffers.Bytes.ShouldBeLessThan(16 << 20, "what the request was read into is given back");
        (await other.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Error_message_that_quotes_a_long_name_is_cut_to_fit_old_versions()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();
        string name = new('n', 32_700);

        CreateTopicsResponse topics = await client.CallAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new() { Topics = [new() { Name = name, NumPartitions = 1, ReplicationFactor = 1 }] }, 2);
        AlterConfigsResponse configs = await client.CallAsync<AlterConfigsRequest, AlterConfigsResponse>(
            new() { Resources = [new() { ResourceType = 2, ResourceName = name, Configs = [] }] }, 0);

        topics.Topics.Single().ErrorCode.ShouldBe(KafkaErrorCode.InvalidTopicException);
        topics.Topics.Single().ErrorMessage!.Length.ShouldBeInRange(10, KafkaWriter.ErrorMessageCharsMax + 1);
        configs.Responses.Single().ErrorMessage!.Length.ShouldBeInRange(10, KafkaWriter.ErrorMessageCharsMax + 1);
    }

    [Fact]
    public async Task Client_that_goes_on_dribbling_is_closed_when_its_request_has_had_its_time()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { TransferTimeout = TimeSpan.FromMilliseconds(500) });
        RawClient slow = await rig.ConnectAsync();
        RawClient other = await rig.ConnectAsync();
        byte[] request = RawClient.Frame(new MetadataRequest { Topics = [.. Enumerable.Range(0, 200).Select(i => new MetadataRequest.Topic { Name = $"t{i}" })] }, 9, 1);

        // Each byte arrives in time, but the whole request would take a minute.
        int sent = 0;
        await Should.ThrowAsync<IOException>(() => Eventually.TrueAsync(async () =>
        {
            await slow.SendAsync(request.AsMemory(sent++, 1));
            rig.Clock.Advance(TimeSpan.FromMilliseconds(50));
            return sent == request.Length;
        }));

        rig.Rejected.ShouldBe(1);
        (await other.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Half_closed_client_is_answered_without_waiting_for_data_and_closed()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        await rig.CreateTopicAsync();
        RawClient client = await rig.ConnectAsync();

        await client.SendAsync(RawClient.FetchOf("t", 0, waitMs: RawClient.EndlessMs), 12, 4);
        client.FinishSending();

        (await client.ReceiveAsync<FetchResponse>(12)).CorrelationId.ShouldBe(4);
        await client.ShouldBeClosedAsync();
        await rig.WaitForConnectionsAsync(0);
    }

    [Fact]
    public async Task Bytes_that_are_no_request_close_that_connection_and_nothing_else()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient other = await rig.ConnectAsync();

        await Assert.AllAsync(Garbage, async garbage =>
        {
            RawClient client = await rig.ConnectAsync();
            await client.SendAsync(garbage.Value);

            await client.ShouldBeClosedAsync();
            (await other.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None);
        });
    }

    [Fact]
    public async Task What_came_before_the_garbage_is_answered()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();

        byte[] bytes = [.. RawClient.Frame(new ApiVersionsRequest(), 0, 5), 0xff, 0xff, 0xff, 0xff];
        await client.SendAsync(bytes);

        (await client.ReceiveAsync<ApiVersionsResponse>(0)).CorrelationId.ShouldBe(5);
        await client.ShouldBeClosedAsync();
    }

    [Fact]
    public async Task Random_bytes_never_take_the_server_down()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        Random random = new(4711);
        for (int i = 0; i < 100; i++)
        {
            byte[] frame = new byte[random.Next(12, 300)];
            random.NextBytes(frame);
            BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - 4);
            BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(4), (short)random.Next(0, 4));
            BinaryPrimitives.WriteInt16BigEndian(frame.AsSpan(6), (short)random.Next(0, 14));
            using RawClient client = await RawClient.ConnectAsync(rig.Endpoint);
            await client.SendAsync(frame);
        }

        await rig.WaitForConnectionsAsync(0);
        await rig.ShouldStillServeAsync();
    }

    [Fact]
    public async Task Unknown_version_of_ApiVersions_is_answered_in_version_0_with_what_is_known()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();

        await client.SendAsync(new byte[] { 0, 0, 0, 10, 0, 18, 0, 99, 0, 0, 0, 9, 0xff, 0xff });

        (int correlationId, ApiVersionsResponse response) = await client.ReceiveAsync<ApiVersionsResponse>(0);
        correlationId.ShouldBe(9);
        response.ErrorCode.ShouldBe(KafkaErrorCode.UnsupportedVersion);
        response.ApiKeys.Single().ApiKey.ShouldBe((short)18);
        // The connection stays open, and the client continues with a supported version.
        (await client.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(
            new() { ClientSoftwareName = "raw", ClientSoftwareVersion = "1.0" }, 4)).ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Frame_of_an_allowed_size_that_ends_early_is_forgotten()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync();
        RawClient client = await rig.ConnectAsync();

        await client.SendAsync(new byte[] { 0, 0, 1, 0, 0, 18 });
        client.FinishSending();

        await client.ShouldBeClosedAsync();
        await rig.WaitForConnectionsAsync(0);
    }

    [Fact]
    public async Task Slow_requests_are_given_up_and_do_not_hold_memory_that_others_need()
    {
        KafkaOptions options = new() { RequestsBytesMax = 1 << 20 };
        await using ListenerRig rig = await ListenerRig.StartAsync(options);
        await rig.CreateTopicAsync();
        byte[] large = RawClient.Produce("t", EngineRig.Batch([new string('x', 900_000)]), 1);
        RawClient slow = await rig.ConnectAsync();
        await slow.SendAsync(large.AsMemory(0, 70_000));
        RawClient[] announcing = [await rig.ConnectAsync(), await rig.ConnectAsync(), await rig.ConnectAsync()];
        foreach (RawClient client in announcing)
        {
            await client.SendAsync(large.AsMemory(0, 5));
        }
        await Eventually.TrueAsync(() => rig.Listener.Services.Memory.Used > 900_000);

        RawClient honest = await rig.ConnectAsync();
        Task sending = honest.SendAsync(large);
        await Eventually.TrueAsync(() => rig.Listener.Services.Memory.IsContested);
        rig.Clock.Advance(options.TransferTimeout / 10);
        await rig.AdvanceDuringAsync(slow.ShouldBeClosedAsync());
        await sending;

        (await honest.ReceiveAsync<ProduceResponse>(9)).Response.Responses[0].PartitionResponses[0].ErrorCode.ShouldBe(KafkaErrorCode.None);
    }

    [Fact]
    public async Task Request_that_does_not_end_in_time_closes_its_connection()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { TransferTimeout = TimeSpan.FromMilliseconds(300) });
        RawClient slow = await rig.ConnectAsync();
        RawClient idle = await rig.ConnectAsync();

        await slow.SendAsync(new byte[] { 0, 0 });

        await rig.AdvanceDuringAsync(slow.ShouldBeClosedAsync());
        (await idle.CallAsync<ApiVersionsRequest, ApiVersionsResponse>(new(), 0)).ErrorCode.ShouldBe(KafkaErrorCode.None, "an idle connection is not slow");
        rig.Rejected.ShouldBe(1);
    }

    [Fact]
    public async Task Client_that_takes_no_answers_is_closed()
    {
        await using ListenerRig rig = await ListenerRig.StartAsync(new KafkaOptions { TransferTimeout = TimeSpan.FromMilliseconds(500) });
        var topic = await rig.CreateTopicAsync();
        for (int i = 0; i < 16; i++)
        {
            await rig.Engine.AppendAsync(topic, new string('x', 900_000));
        }
        RawClient client = await rig.ConnectAsync();
        await rig.WaitForConnectionsAsync(1);

        for (int i = 0; i < 20; i++)
        {
            await client.SendAsync(RawClient.FetchOf("t", 0, maxBytes: 50 << 20, partitionMaxBytes: 50 << 20), 12, i);
        }

        await rig.AdvanceDuringAsync(rig.WaitForConnectionsAsync(0));
        rig.Rejected.ShouldBe(1);
        await rig.ShouldStillServeAsync();
    }

    /// <summary>
    /// Creates a frame with a valid header and the given body. For flexible versions the body begins with the header's tagged fields.
    /// </summary>
    private static byte[] Request(short api, short version, byte[] body)
    {
        byte[] frame = [0, 0, 0, 0, (byte)(api >> 8), (byte)api, (byte)(version >> 8), (byte)version, 0, 0, 0, 1, 0xff, 0xff, .. IsFlexible(api, version) ? [0] : Array.Empty<byte>(), .. body];
        BinaryPrimitives.WriteInt32BigEndian(frame, frame.Length - 4);
        return frame;
    }

    private static bool IsFlexible(short api, short version) => SupportedApis.Get((ApiKey)api).IsFlexible(version);
}
