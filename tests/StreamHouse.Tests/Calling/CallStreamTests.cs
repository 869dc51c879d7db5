using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Calling;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Tests.Calling;

/// <summary>Call streams to a real peer port on loopback. Its engine returns each request, unless a test says otherwise.</summary>
public sealed class CallStreamTests : IAsyncLifetime
{
    private static readonly ClusterSecret Secret = ClusterSecret.OfFleet("secret");

    // A busy machine must not end a stream.
    private static readonly CallTimes Patient = new() { Silence = Eventually.Limit, RetryDelay = TimeSpan.FromMilliseconds(10) };

    private readonly NodePort _port = new(new("peer", "", new(IPAddress.Loopback, 0), 16), Secret, NullLoggerFactory.Instance);
    private readonly CallStreams _streams = new(Secret.Value, Patient);
    private readonly ConcurrentQueue<TaskCompletionSource<PooledBytes>> _held = [];
    private string _address = "";

    public async ValueTask InitializeAsync()
    {
        _address = (await _port.StartAsync(Ct)).ToString();
        _port.Engine = static (_, request, _) => Task.FromResult(PooledBytes.Join([request]));
        await OpenAsync(_streams);
    }

    public async ValueTask DisposeAsync()
    {
        _streams.Dispose();
        await _port.DisposeAsync();
    }

    [Fact]
    public async Task Calls_of_many_threads_get_their_own_replies_in_any_order()
    {
        _port.Engine = static async (_, request, _) =>
        {
            if (request.Length % 2 == 0)
            {
                await Task.Yield();
            }
            return PooledBytes.Join([request]);
        };

        await Task.WhenAll(Enumerable.Range(0, 16).Select(seed => Task.Run(async () =>
        {
            Random random = new(seed);
            for (int call = 0; call < 100; call++)
            {
                byte[] request = new byte[random.Next(4) == 0 ? random.Next(CallLimits.RequestBytesMax + 1) : random.Next(20)];
                random.NextBytes(request);
                using PooledBytes reply = await Call(request).ShouldNotBeNull();
                reply.Memory.Span.SequenceEqual(request).ShouldBeTrue();
            }
        })));
    }

    [Fact]
    public async Task Replies_that_fill_the_socket_arrive_whole()
    {
        byte[] large = new byte[12 << 20];
        new Random(1).NextBytes(large);
        _port.Engine = (_, request, _) => Task.FromResult(PooledBytes.Join([request, large]));

        Task<PooledBytes>[] calls = [.. Enumerable.Range(0, 3).Select(i => Call([(byte)i])!)];

        for (int i = 0; i < calls.Length; i++)
        {
            using PooledBytes reply = await calls[i];
            (reply.Memory.Span[0], reply.Memory.Span[1..].SequenceEqual(large)).ShouldBe(((byte)i, true));
        }
    }

    [Fact]
    public void Large_request_is_left_to_http() => (Call(new byte[CallLimits.RequestBytesMax + 1]) is null).ShouldBeTrue();

    [Fact]
    public async Task Abandoned_calls_count_until_their_replies_arrive()
    {
        _port.Engine = Hold;
        using CancellationTokenSource giveUp = new();
        Task<PooledBytes>[] calls = [.. Enumerable.Range(0, OutgoingCalls.OpenMax).Select(_ => _streams.TryCall(_address, CallKind.Claim, [], giveUp.Token)!)];

        await giveUp.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(Task.WhenAll(calls));
        (Call([]) is null).ShouldBeTrue();
        await Eventually.TrueAsync(() => _held.Count == calls.Length);
        _held.First().SetResult(new(1));
        await Eventually.TrueAsync(() => Call([]) is not null);
    }

    [Fact]
    public async Task Call_whose_connection_ends_has_an_unknown_outcome()
    {
        _port.Engine = Hold;
        Task<PooledBytes> call = Call([1])!;
        await Eventually.TrueAsync(() => !_held.IsEmpty);

        await _port.DisposeAsync();

        (await Should.ThrowAsync<NodeUnavailableException>(call)).HadNoEffect.ShouldBeFalse();
        (Call([2]) is null).ShouldBeTrue();
    }

    [Theory]
    [InlineData((byte)CallKind.Write)]
    [InlineData((byte)CallKind.Marker)]
    public async Task Call_that_nobody_serves_has_had_no_effect(byte kind)
    {
        _port.Engine = null;

        Task<PooledBytes> call = _streams.TryCall(_address, (CallKind)kind, [new byte[40]], Ct)!;

        (await Should.ThrowAsync<NodeUnavailableException>(call)).HadNoEffect.ShouldBeTrue();
    }

    [Fact]
    public async Task Failure_of_a_call_keeps_its_code_and_the_stream()
    {
        _port.Engine = static (_, _, _) => throw new BrokerException(BrokerErrorCode.ProducerFenced, "Fenced.");

        PooledBytes reply = await Call([1])!;

        Should.Throw<BrokerException>(() => Replies.Open(reply)).Code.ShouldBe(BrokerErrorCode.ProducerFenced);
        _streams.IsOpen(_address).ShouldBeTrue();
    }

    [Fact]
    public async Task Stream_needs_the_secret()
    {
        TaskCompletionSource<bool> accepted = new();
        using OutgoingCalls stranger = new(_address, "a guess", Patient);

        stranger.Start(accepted.SetResult);

        (await accepted.Task.WaitAsync(Eventually.Limit, Ct)).ShouldBeFalse();
    }

    [Fact]
    public async Task Unused_stream_ends_and_the_next_call_opens_another()
    {
        using CallStreams brief = new(Secret.Value, Patient with { Silence = TimeSpan.FromMilliseconds(300), IdleMax = TimeSpan.Zero });
        await OpenAsync(brief);

        await Eventually.TrueAsync(() => !brief.IsOpen(_address));

        await OpenAsync(brief);
    }

    [Fact]
    public async Task Server_that_never_responds_fails_the_open_calls()
    {
        using TcpListener frozen = new(IPAddress.Loopback, 0);
        frozen.Start();
        _address = frozen.LocalEndpoint.ToString()!;
        using CallStreams streams = new(Secret.Value, Patient with { Silence = TimeSpan.FromMilliseconds(300) });
        Task<PooledBytes>? call = null;
        List<Socket> accepted = [];

        await Eventually.TrueAsync(() =>
        {
            while (frozen.Pending())
            {
                accepted.Add(frozen.AcceptSocket());
                accepted[^1].Send([1]);
            }
            return (call = streams.TryCall(_address, CallKind.Claim, [], Ct)) is not null;
        });

        (await Should.ThrowAsync<NodeUnavailableException>(call!.WaitAsync(Eventually.Limit, Ct))).HadNoEffect.ShouldBeFalse();
        accepted.ForEach(socket => socket.Dispose());
    }

    [Theory]
    [InlineData("")]
    [InlineData("\u0002")]
    [InlineData("HTTP/1.1 400 Bad Request\r\n\r\n")]
    public async Task Older_server_does_not_accept_the_stream(string answer)
    {
        using TcpListener older = new(IPAddress.Loopback, 0);
        older.Start();
        TaskCompletionSource<bool> accepted = new();
        using OutgoingCalls stream = new(older.LocalEndpoint.ToString()!, Secret.Value, Patient);
        stream.Start(accepted.SetResult);

        using Socket socket = await older.AcceptSocketAsync(Ct);
        socket.Send(System.Text.Encoding.ASCII.GetBytes(answer));
        socket.Shutdown(SocketShutdown.Send);

        (await accepted.Task.WaitAsync(Eventually.Limit, Ct)).ShouldBeFalse();
    }

    [Theory]
    [InlineData(-1, 1)]
    [InlineData(CallLimits.RequestBytesMax + 1, 1)]
    [InlineData(0, 8 * OutgoingCalls.OpenMax)]
    public async Task Impossible_length_or_too_many_open_calls_end_the_stream(int length, int count)
    {
        using IncomingCalls server = new(Hold, new() { AbandonedAfter = 2 * Eventually.Limit });
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        using TcpClient caller = new();
        await caller.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Ct);
        byte[] frames = new byte[count * CallFrame.Bytes];
        for (int i = 0; i < count; i++)
        {
            new CallFrame(CallKind.Claim, i, length).WriteTo(frames.AsSpan(i * CallFrame.Bytes));
        }
        await caller.GetStream().WriteAsync(frames, Ct);

        server.TryTake(listener.AcceptSocket()).ShouldBeTrue();

        Exception? end = await Record.ExceptionAsync(() => caller.GetStream().CopyToAsync(Stream.Null, Ct).WaitAsync(Eventually.Limit, Ct));
        (end is null or IOException).ShouldBeTrue($"{end}");
        _held.Count.ShouldBe(length == 0 ? 4 * OutgoingCalls.OpenMax : 0);
    }

    [Fact]
    public void Header_has_the_documented_bytes()
    {
        byte[] header = new byte[CallFrame.Bytes];

        new CallFrame(CallKind.Marker, 7, 300).WriteTo(header);

        Convert.ToHexString(header).ShouldBe("2C010000" + "07000000" + "05");
    }

    private Task<PooledBytes>? Call(byte[] request) => _streams.TryCall(_address, CallKind.Claim, [request], Ct);

    private Task OpenAsync(CallStreams streams) => Eventually.TrueAsync(async () =>
    {
        Task<PooledBytes>? call = streams.TryCall(_address, CallKind.Claim, [], Ct);
        return call is not null && await Record.ExceptionAsync(() => call) is null;
    });

    private Task<PooledBytes> Hold(CallKind kind, ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        TaskCompletionSource<PooledBytes> reply = new();
        _held.Enqueue(reply);
        return reply.Task;
    }
}
