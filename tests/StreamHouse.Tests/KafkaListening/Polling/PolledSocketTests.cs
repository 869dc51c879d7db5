using System.Net;
using System.Net.Sockets;
using StreamHouse.FrontEnds.Kafka.Polling;
using StreamHouse.Threads;

namespace StreamHouse.Tests.KafkaListening.Polling;

/// <summary>Tests real connections on an edge-triggered event loop. No event may be missed or reach another connection.</summary>
public sealed class PolledSocketTests : IAsyncDisposable
{
    private readonly EventLoop _loop = new();
    private readonly Socket _listening = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    public PolledSocketTests()
    {
        _listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listening.Listen();
    }

    public async ValueTask DisposeAsync()
    {
        await CurrentWork.MayBeLongAsync();
        _listening.Dispose();
        _loop.Dispose();
    }

    [Fact]
    public async Task What_arrives_is_received_on_the_loop()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        Task<(string, bool)> received = ReceiveOnceAsync(server);

        client.Send("hello"u8);

        (await Soon(received)).ShouldBe(("hello", true));
    }

    [Fact]
    public async Task What_had_arrived_before_the_first_wait_is_received_on_the_loop_too()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        client.Send("early"u8);
        await PassEarlierEventsAsync();

        await _loop.EnterAsync();
        Task<(string, bool)> received = ReceiveOnceAsync(server);
        await CurrentWork.MayBeLongAsync();

        (await Soon(received)).ShouldBe(("early", true));
    }

    [Fact]
    public async Task Bytes_and_the_end_that_come_at_once_are_both_seen()
    {
        for (int i = 0; i < 100; i++)
        {
            (Socket client, PolledSocket server) = await ConnectAsync();
            using Socket _ = client;
            using PolledSocket __ = server;
            client.Send("last"u8);
            client.Shutdown(SocketShutdown.Send);

            (await Soon(ReceiveAllAsync(server))).ShouldBe("last"u8.ToArray());
        }
    }

    [Fact]
    public async Task Long_transfers_in_both_directions_at_once_arrive_whole()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        byte[] there = new byte[20_000_000];
        byte[] back = new byte[20_000_000];
        new Random(1).NextBytes(there);
        new Random(2).NextBytes(back);

        Task<byte[]> receiving = ReceiveAllAsync(server);
        Task sending = SendAllAsync(server, back);
        Task sent = Task.Run(async () =>
        {
            for (int at = 0; at < there.Length;)
            {
                at += await client.SendAsync(there.AsMemory(at, Math.Min(777_777, there.Length - at)), Ct);
            }
            client.Shutdown(SocketShutdown.Send);
        }, Ct);
        byte[] got = new byte[back.Length];
        for (int at = 0; at < got.Length;)
        {
            int bytes = await client.ReceiveAsync(got.AsMemory(at, Math.Min(100_000, got.Length - at)), Ct);
            bytes.ShouldBeGreaterThan(0);
            at += bytes;
        }

        await Soon(sending);
        await Soon(sent);
        got.AsSpan().SequenceEqual(back).ShouldBeTrue();
        (await Soon(receiving)).AsSpan().SequenceEqual(there).ShouldBeTrue();
    }

    [Fact]
    public async Task Sender_waits_for_a_client_that_has_ended_its_side_and_reads_later()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        await Soon(ReceiveAllAsync(server, ends: () => client.Shutdown(SocketShutdown.Send)));
        await PassEarlierEventsAsync();
        int filled = Fill(server);

        ValueTask<int> room = server.WaitWritableOnPoolAsync();
        await PassEarlierEventsAsync();
        room.IsCompleted.ShouldBeFalse();

        byte[] buffer = new byte[1 << 20];
        for (int read = 0; read < filled;)
        {
            read += await client.ReceiveAsync(buffer, Ct);
        }
        await Soon(room.AsTask());
    }

    [Fact]
    public async Task Reset_by_the_client_ends_a_wait_and_fails_what_comes_after()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using PolledSocket _ = server;
        Task<(string, bool)> received = ReceiveOnceAsync(server);

        client.LingerState = new LingerOption(true, 0);
        client.Dispose();

        await Should.ThrowAsync<IOException>(() => Soon(received));
        Should.Throw<IOException>(() => Send(server, "x"u8.ToArray()));
    }

    [Fact]
    public async Task Closing_ends_waits_in_both_directions()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        Task<(string, bool)> received = ReceiveOnceAsync(server);
        Fill(server);
        Task<int> room = server.WaitWritableOnPoolAsync().AsTask();

        server.Dispose();
        server.Dispose();

        await Soon(room);
        await Should.ThrowAsync<ObjectDisposedException>(() => Soon(received));
        Should.Throw<ObjectDisposedException>(() => Send(server, "x"u8.ToArray()));
    }

    [Fact]
    public async Task Request_that_comes_during_the_preparation_is_received_after_it_by_the_bulk_thread()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        Task<(string, bool)> received = ReceiveOnceAsync(server);
        await PassEarlierEventsAsync();
        bool wasEarly = true;

        server.TryExpectRequest(() =>
        {
            client.Send("next"u8);
            PassEarlierEventsAsync().Wait(Ct);
            wasEarly = received.IsCompleted;
        }).ShouldBeTrue();

        ((await Soon(received)), wasEarly).ShouldBe((("next", false), false));
    }

    [Fact]
    public async Task Bulk_thread_gives_a_silent_client_back_to_the_loop()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        Task<(string, bool)> received = ReceiveOnceAsync(server);

        server.TryExpectRequest(() => { }).ShouldBeTrue();
        await Eventually.TrueAsync(() => _loop.Bulk.TryRun(() => client.Send("late"u8)));

        (await Soon(received)).ShouldBe(("late", true));
    }

    [Fact]
    public async Task Closing_during_the_preparation_ends_the_wait()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        Task<(string, bool)> received = ReceiveOnceAsync(server);

        server.TryExpectRequest(server.Dispose).ShouldBeTrue();

        await Should.ThrowAsync<ObjectDisposedException>(() => Soon(received));
    }

    [Fact]
    public async Task Close_during_a_wait_of_the_bulk_thread_loses_no_sent_bytes()
    {
        for (int round = 0; round < 20; round++)
        {
            (Socket client, PolledSocket server) = await ConnectAsync();
            using Socket _ = client;
            Task<(string, bool)> received = ReceiveOnceAsync(server);
            int sent = Fill(server);
            using ManualResetEventSlim prepared = new();
            await Eventually.TrueAsync(() => server.TryExpectRequest(prepared.Set));
            prepared.Wait(Ct);
            await PassEarlierEventsAsync();

            server.Dispose();

            await Should.ThrowAsync<ObjectDisposedException>(() => Soon(received));
            using MemoryStream all = new();
            using NetworkStream stream = new(client);
            await stream.CopyToAsync(all, Ct);
            all.Length.ShouldBe(sent);
        }
    }

    [Fact]
    public async Task Sockets_that_take_the_numbers_of_closed_ones_get_their_own_bytes()
    {
        for (int round = 0; round < 50; round++)
        {
            List<(Socket Client, PolledSocket Server)> pairs = [];
            for (int i = 0; i < 20; i++)
            {
                pairs.Add(await ConnectAsync());
            }
            Task<(string Text, bool)>[] received = [.. pairs.Select(p => ReceiveOnceAsync(p.Server))];
            for (int i = 0; i < pairs.Count; i++)
            {
                pairs[i].Client.Send(System.Text.Encoding.UTF8.GetBytes($"{round}:{i}"));
            }
            for (int i = 0; i < pairs.Count; i++)
            {
                (await Soon(received[i])).Text.ShouldBe($"{round}:{i}");
            }
            foreach ((Socket client, PolledSocket server) in pairs)
            {
                // Close either side, so that events of closed sockets are still pending.
                if (round % 2 == 0)
                {
                    client.Dispose();
                }
                server.Dispose();
                client.Dispose();
            }
        }
    }

    private static async Task<(string Text, bool OnLoop)> ReceiveOnceAsync(PolledSocket socket)
    {
        byte[] buffer = new byte[100];
        while (true)
        {
            await socket.WaitReadableAsync();
            bool onLoop = EventLoop.IsCurrent;
            int received = socket.TryReceive(buffer);
            if (received >= 0)
            {
                return (System.Text.Encoding.UTF8.GetString(buffer, 0, received), onLoop);
            }
        }
    }

    private static async Task<byte[]> ReceiveAllAsync(PolledSocket socket, Action? ends = null)
    {
        using MemoryStream all = new();
        byte[] buffer = new byte[65_536];
        while (true)
        {
            ValueTask<int> wait = socket.WaitReadableAsync();
            ends?.Invoke();
            ends = null;
            await wait;
            int received;
            while ((received = socket.TryReceive(buffer)) > 0)
            {
                all.Write(buffer, 0, received);
            }
            if (received == 0)
            {
                return all.ToArray();
            }
        }
    }

    private static async Task SendAllAsync(PolledSocket socket, byte[] bytes)
    {
        for (int at = 0; at < bytes.Length;)
        {
            int sent = Send(socket, bytes, at);
            if (sent < 0)
            {
                await socket.WaitWritableOnPoolAsync();
                continue;
            }
            at += sent;
        }
    }

    private static int Fill(PolledSocket socket)
    {
        byte[] bytes = new byte[1 << 16];
        int filled = 0;
        while (Send(socket, bytes) is >= 0 and int sent)
        {
            filled += sent;
        }
        return filled;
    }

    private static unsafe int Send(PolledSocket socket, byte[] bytes, int at = 0)
    {
        fixed (byte* start = bytes)
        {
            return socket.TrySend([new() { Start = start + at, Bytes = (nuint)(bytes.Length - at) }]);
        }
    }

    private static async Task Soon(Task task)
    {
        await task.WaitAsync(Eventually.Limit, Ct);
        // The rest of the test must not block the loop.
        await CurrentWork.MayBeLongAsync();
    }

    private static async Task<T> Soon<T>(Task<T> task)
    {
        T result = await task.WaitAsync(Eventually.Limit, Ct);
        await CurrentWork.MayBeLongAsync();
        return result;
    }

    // The loop handles events in their order.
    private async Task PassEarlierEventsAsync()
    {
        (Socket client, PolledSocket server) = await ConnectAsync();
        using Socket _ = client;
        using PolledSocket __ = server;
        await Soon(ReceiveAllAsync(server, ends: () => client.Shutdown(SocketShutdown.Send)));
    }

    // The client's buffer is much smaller than the server's. So data that the kernel still moves cannot make a full socket writable.
    private async Task<(Socket Client, PolledSocket Server)> ConnectAsync()
    {
        Socket client = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16 << 10 };
        await client.ConnectAsync(_listening.LocalEndPoint!, Ct);
        Socket accepted = await _listening.AcceptAsync(Ct);
        accepted.SendBufferSize = 200 << 10;
        await _loop.EnterAsync();
        PolledSocket server = new(accepted, _loop);
        await CurrentWork.MayBeLongAsync();
        return (client, server);
    }
}
