using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A port on loopback, with this class as node 1 behind it.</summary>
public sealed class PlainPortTests : ITransportEvents, IAsyncLifetime
{
    private const int FrameBytesMax = 6 << 20;

    private readonly ConcurrentQueue<byte[]> _frames = [];
    private readonly PlainPort _port;
    private int _strangers;

    public PlainPortTests() => _port = new(new(host => host == 1 ? this : null, "secret", FrameBytesMax), _ => _strangers++);

    public async ValueTask InitializeAsync() => await _port.BindAsync(new IPEndPoint(IPAddress.Loopback, 0));

    public ValueTask DisposeAsync() => _port.DisposeAsync();

    [Fact]
    public async Task Frames_of_all_sizes_arrive_whole_however_they_are_cut()
    {
        Random random = new(3);
        byte[][] frames = [.. ((int[])[1, 0, 70, 16_380, 16_381, 5, FrameBytesMax, 9, 300_000, 2]).Select(size => new byte[size])];
        Array.ForEach(frames, random.NextBytes);
        Convert.ToHexString(Hello(), 0, 19).ShouldBe("5348525001" + "01" + "02000000" + "01000000" + "7465737400");
        await using NetworkStream stream = await ConnectAsync(Hello()[..20]);
        await stream.WriteAsync(Hello().AsMemory(20));

        foreach (byte[] frame in frames)
        {
            byte[] bytes = [.. BitConverter.GetBytes(frame.Length), .. frame];
            int cut = random.Next(Math.Min(bytes.Length, 8));
            await stream.WriteAsync(bytes.AsMemory(..cut));
            await stream.WriteAsync(bytes.AsMemory(cut..));
        }

        await Eventually.TrueAsync(() => _frames.Count == frames.Length - 1, "all frames have arrived");
        _frames.Zip(frames.Where(f => f.Length > 0)).Count(pair => !pair.First.SequenceEqual(pair.Second)).ShouldBe(0);
    }

    [Theory]
    [InlineData("a guess", 1, 1)]
    [InlineData("secret", 7, 0)]
    public async Task Hello_with_another_secret_or_for_another_node_gets_no_answer(string secret, int to, int strangers)
    {
        await using NetworkStream stream = await ConnectAsync(Hello(secret, to));

        (await ReadToEndAsync(stream), _strangers).ShouldBe((0, strangers));
    }

    [Theory, Full]
    [InlineData("a guess", 1, 1)]
    [InlineData("secret", 7, 0)]
    public Task Refused_hello_ends_the_stream_before_its_silence_does(string secret, int to, int strangers) =>
        Hello_with_another_secret_or_for_another_node_gets_no_answer(secret, to, strangers).WaitAsync(TimeSpan.FromSeconds(25));

    [Theory, Full]
    [InlineData(-1)]
    [InlineData(FrameBytesMax + 1)]
    public async Task Impossible_length_ends_the_stream(int length)
    {
        await using NetworkStream stream = await ConnectAsync([.. Hello(), .. BitConverter.GetBytes(length)]);

        // After 30 s the port ends any silent stream.
        (await ReadToEndAsync(stream).WaitAsync(TimeSpan.FromSeconds(25))).ShouldBePositive();
        _frames.ShouldBeEmpty();
    }

    [Fact]
    public async Task Other_connections_reach_the_web_server_with_all_their_bytes()
    {
        await using NetworkStream stream = await ConnectAsync("PRI *"u8.ToArray());

        await using ConnectionContext connection = (await _port.AcceptAsync())!;

        (await connection.Transport.Input.ReadAtLeastAsync(5)).Buffer.ToArray().ShouldBe("PRI *"u8.ToArray());
    }

    [Fact]
    public async Task Hello_for_a_host_that_does_not_run_gets_an_answer_that_says_so()
    {
        await using NetworkStream stream = await ConnectAsync(Hello(host: 0));

        (stream.ReadByte(), stream.ReadByte()).ShouldBe((PlainStreams.NoHost, -1));
    }

    [Theory, Full]
    [InlineData("", "PRI ")]
    [InlineData("000008070000000000", "PRI ")] // GOAWAY of HTTP/2
    [InlineData("02", "SHRP")]
    public async Task Link_tries_grpc_after_a_refused_hello_but_not_while_the_host_is_starting(string answer, string next)
    {
        using CancellationTokenSource late = new(Eventually.Limit);
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        await using PeerLink link = new(listener.LocalEndpoint, Lane.Control, new("test", new NodeId(1), new NodeId(2), Guid.Empty), this)
        {
            Access = new("secret", "secret") { PlainHost = 0 },
        };
        link.Start();

        List<string> beginnings = [];
        while (beginnings.Count < 2)
        {
            using Socket socket = await listener.AcceptSocketAsync(late.Token);
            byte[] bytes = new byte[1000];
            if (await socket.ReceiveAsync(bytes, late.Token) > 0)
            {
                beginnings.Add(System.Text.Encoding.ASCII.GetString(bytes, 0, 4));
                await socket.SendAsync(Convert.FromHexString(answer), late.Token);
            }
        }

        beginnings.ShouldBe(["SHRP", next]);
    }

    Task<Refusal?> ITransportEvents.OnGreetingAsync(Greeting greeting) =>
        Task.FromResult(greeting == new Greeting("test", new NodeId(2), new NodeId(1), Guid.AllBitsSet) ? null : new Refusal("This is node 1."));

    bool ITransportEvents.OnFrame(NodeId from, ReadOnlySpan<byte> frame)
    {
        _frames.Enqueue(frame.ToArray());
        return true;
    }

    void ITransportEvents.OnFailed(Exception failure) => _frames.Enqueue([]);

    void ITransportEvents.OnAccepted(NodeId peer) => throw new NotSupportedException();

    void ITransportEvents.OnRefused(NodeId peer, Refusal refusal) => throw new NotSupportedException();

    void ITransportEvents.OnPortClosed(NodeId peer) => throw new NotSupportedException();

    private static byte[] Hello(string secret = "secret", int to = 1, byte host = 1) =>
        PlainStreams.EncodeHello(host, new("test", new NodeId(2), new NodeId(to), Guid.AllBitsSet), Lane.Bulk, secret);

    private static async Task<long> ReadToEndAsync(NetworkStream stream)
    {
        using MemoryStream answers = new();
        await stream.CopyToAsync(answers).WaitAsync(Eventually.Limit);
        return answers.Length;
    }

    private async Task<NetworkStream> ConnectAsync(byte[] first)
    {
        Socket socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(_port.EndPoint);
        await socket.SendAsync(first);
        return new(socket, ownsSocket: true);
    }
}
