using System.Net;
using System.Net.Sockets;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Kafka.Connections;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Threads;

namespace StreamHouse.Tests.Systems;

public sealed class NativeSocketsTests() : ClientSocketsContract(Platform.Native);

public sealed class PortableSocketsTests() : ClientSocketsContract(Platform.Portable);

/// <summary>What a Kafka connection expects of every system's sockets.</summary>
public abstract class ClientSocketsContract(Platform platform)
{
    [Fact]
    public Task Only_the_native_platform_serves_on_an_event_loop() => ServeAsync((_, _) =>
    {
        EventLoop.IsCurrent.ShouldBe(platform == Platform.Native && OperatingSystem.IsLinux());
        return Task.CompletedTask;
    });

    [Fact]
    public Task Bytes_arrive_in_order_until_the_client_stops_sending() => ServeAsync(async (client, server) =>
    {
        Task<byte[]> received = ReceiveAllAsync(server);
        await client.SendAsync(new byte[] { 1, 2, 3, 4, 5 }, Ct);
        client.Shutdown(SocketShutdown.Send);

        (await received).ShouldBe([1, 2, 3, 4, 5]);
    });

    [Theory]
    [InlineData(1, 10)]
    [InlineData(1, 6_000_000)]
    [InlineData(3000, 7)]
    [InlineData(40, 150_001)]
    public Task A_response_of_any_shape_arrives_whole_before_the_end(int pieces, int pieceBytes) => ServeAsync(async (client, server) =>
    {
        byte[] expected = new byte[pieces * pieceBytes];
        new Random(pieces).NextBytes(expected);
        long progress = 0;
        ReplyBuffer reply = Reply(expected.Chunk(pieceBytes), bytes => progress += bytes);
        Task<byte[]> received = ReadAllAsync(client);

        // A connection always receives before it sends.
        client.Shutdown(SocketShutdown.Send);
        await ReceiveAllAsync(server);
        await server.SendAsync(reply);
        await server.FinishAsync();

        (await received).AsSpan().SequenceEqual(expected).ShouldBeTrue();
        (expected.Length <= 64 * 1024 || progress == expected.Length).ShouldBeTrue($"{progress} bytes were reported");
    });

    [Fact]
    public Task Stopping_ends_a_pending_receive_and_lets_responses_go_out() => ServeAsync(async (client, server) =>
    {
        Task<byte[]> received = ReceiveAllAsync(server);

        server.StopReceiving();

        (await received).ShouldBeEmpty();
        await server.SendAsync(Reply([[9]]));
        await server.FinishAsync();
        (await ReadAllAsync(client)).ShouldBe([9]);
    });

    [Fact]
    public Task Bytes_that_arrive_after_the_end_are_received_and_reset_nothing() => ServeAsync(async (client, server) =>
    {
        Task<byte[]> received = ReceiveAllAsync(server);
        server.StopReceiving();
        await received;
        await server.FinishAsync();
        (await ReadAllAsync(client)).ShouldBeEmpty();

        for (int sends = 0; sends < 3; sends++)
        {
            await client.SendAsync(new byte[1], Ct);
            (await server.ReceiveLateAsync(new byte[8])).ShouldBe(1);
        }
        client.Shutdown(SocketShutdown.Send);

        (await server.ReceiveLateAsync(new byte[8])).ShouldBe(0);
    });

    [Fact]
    public Task Closing_fails_a_pending_receive_and_a_pending_send() => ServeAsync(async (_, server) =>
    {
        Task receiving = ReceiveAllAsync(server);
        Task sending = server.SendAsync(Reply(Enumerable.Repeat(new byte[1 << 20], 100))).AsTask();

        server.Dispose();
        server.StopReceiving();

        await ShouldBreakAsync(receiving);
        await ShouldBreakAsync(sending);
    });

    [Fact]
    public Task A_reset_by_the_client_fails_the_receive() => ServeAsync(async (client, server) =>
    {
        Task receiving = ReceiveAllAsync(server);

        client.Close(timeout: 0);

        await ShouldBreakAsync(receiving);
    });

    [Fact]
    public async Task Stopping_ends_a_pending_read_of_the_stream_for_TLS()
    {
        using var sockets = ClientSockets.ForThisSystem(platform);
        using Socket client = new(SocketType.Stream, ProtocolType.Tcp);
        await using ClientStream stream = sockets.OpenStream(await ConnectAsync(client));
        Task<int> reading = stream.ReadAsync(new byte[1], CancellationToken.None).AsTask();

        stream.StopReceiving();

        (await reading.WaitAsync(Eventually.Limit, Ct)).ShouldBe(0);
        await CurrentWork.MayBeLongAsync();
    }

    private static async Task ShouldBreakAsync(Task transfer) =>
        (await Record.ExceptionAsync(() => transfer) is SocketException or IOException or ObjectDisposedException).ShouldBeTrue();

    private static ReplyBuffer Reply(IEnumerable<byte[]> pieces, Action<long>? onProgress = null)
    {
        ReplyBuffer reply = new(onProgress ?? (static _ => { }));
        foreach (byte[] piece in pieces)
        {
            reply.Splice(piece);
        }
        reply.Seal();
        return reply;
    }

    // Receives as a connection does: it waits without a buffer first.
    private static async Task<byte[]> ReceiveAllAsync(Transport server)
    {
        List<byte> all = [];
        byte[] buffer = new byte[2];
        int received;
        do
        {
            await server.ReceiveAsync(Memory<byte>.Empty, isRest: false);
            received = await server.ReceiveAsync(buffer, isRest: true);
            all.AddRange(buffer.AsSpan(0, received));
        }
        while (received > 0);
        return [.. all];
    }

    private static async Task<byte[]> ReadAllAsync(Socket client)
    {
        await using NetworkStream stream = new(client);
        using MemoryStream all = new();
        await stream.CopyToAsync(all, Ct);
        return all.ToArray();
    }

    private static async Task<Socket> ConnectAsync(Socket client)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        await client.ConnectAsync(listener.LocalEndpoint, Ct);
        return await listener.AcceptSocketAsync(Ct);
    }

    private async Task ServeAsync(Func<Socket, Transport, Task> test)
    {
        using var sockets = ClientSockets.ForThisSystem(platform);
        using Socket client = new(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await sockets.ServeAsync(await ConnectAsync(client), server => test(client, server)).WaitAsync(Eventually.Limit, Ct);
        }
        finally
        {
            await CurrentWork.MayBeLongAsync();
        }
    }
}
