using System.Collections.Concurrent;
using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Peers.Calling;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Replication;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Ports;

namespace StreamHouse.Tests.Calling;

/// <summary>Calls to a real port on loopback. It returns each request, unless a test says otherwise.</summary>
public sealed class CallTests : IDisposable
{
    // A busy machine must not end a link.
    private static readonly LinkTrust Trust = new(LinkTrust.Everybody.Keys) { PingInterval = Eventually.Limit };

    private readonly LinkPort _port = new(Trust);
    private readonly NodeLinks _links = new(Trust) { ConnectTimeout = Eventually.Limit };
    private readonly ConcurrentQueue<(TaskCompletionSource<RentedBytes> Reply, CancellationToken Cancelled)> _held = [];
    private readonly IPEndPoint _address;
    private CallHandler _answer = static (_, request, _) => Task.FromResult(RentedBytes.Join([request]));

    public CallTests()
    {
        _port.Services[LinkService.Calls] = new IncomingCalls((call, request, ct) => _answer(call, request, ct)) { LargeBytesMax = 4 << 20 }.ServeAsync;
        _address = _port.Start(new(IPAddress.Loopback, 0));
    }

    public static TheoryData<string> OneOfEachLane => [CallNames.Write, CallNames.Read, CallNames.StoreCopy];

    public void Dispose()
    {
        _links.Dispose();
        _port.Dispose();
    }

    [Theory]
    [MemberData(nameof(OneOfEachLane))]
    public async Task Calls_of_many_threads_get_their_own_replies_in_any_order(string name)
    {
        _answer = static async (_, request, _) =>
        {
            if (request.Length % 2 == 0)
            {
                await Task.Yield();
            }
            return RentedBytes.Join([request]);
        };

        await Task.WhenAll(Enumerable.Range(0, 16).Select(seed => Task.Run(async () =>
        {
            Random random = new(seed);
            for (int call = 0; call < 40; call++)
            {
                byte[] request = new byte[random.Next(4) == 0 ? random.Next(2 * IncomingCalls.SmallRequestBytes) : random.Next(20)];
                random.NextBytes(request);
                int cut = random.Next(request.Length);
                using RentedBytes reply = await _links.CallAsync($"{_address}", name, [request.AsMemory(..cut), request.AsMemory(cut..)], Ct);
                reply.Memory.Span.SequenceEqual(request).ShouldBeTrue();
            }
        })));
    }

    [Fact]
    public async Task Replies_that_fill_the_socket_arrive_whole()
    {
        byte[] large = new byte[12 << 20];
        new Random(1).NextBytes(large);
        _answer = (_, request, _) => Task.FromResult(RentedBytes.Join([request, large]));

        Task<RentedBytes>[] calls = [.. Enumerable.Range(0, 3).Select(i => CallAsync([(byte)i]))];

        for (int i = 0; i < calls.Length; i++)
        {
            using RentedBytes reply = await calls[i];
            (reply.Memory.Span[0], reply.Memory.Span[1..].SequenceEqual(large)).ShouldBe(((byte)i, true));
        }
    }

    [Fact]
    public async Task Abandoned_calls_are_cancelled_and_count_until_their_replies_arrive()
    {
        _answer = Hold;
        using CancellationTokenSource giveUp = new();
        Task<RentedBytes>[] calls = [.. Enumerable.Range(0, OutgoingCalls.OpenMax).Select(_ => CallAsync([], ct: giveUp.Token))];
        await Eventually.TrueAsync(() => _held.Count == calls.Length);

        Task<RentedBytes> waiting = CallAsync([]);
        await giveUp.CancelAsync();

        await Should.ThrowAsync<OperationCanceledException>(Task.WhenAll(calls));
        await Eventually.TrueAsync(() => _held.Count(call => call.Cancelled.IsCancellationRequested) == calls.Length);
        _held.Count.ShouldBe(calls.Length);
        _held.First().Reply.SetResult(new(1));
        await Eventually.TrueAsync(() => _held.Count == calls.Length + 1);
        _held.Last().Reply.SetResult(new(7));
        (await waiting).Length.ShouldBe(7);
    }

    [Fact]
    public async Task Call_whose_link_ends_has_an_unknown_outcome_and_one_without_a_link_has_had_no_effect()
    {
        _answer = Hold;
        Task<RentedBytes> call = CallAsync([1]);
        await Eventually.TrueAsync(() => !_held.IsEmpty);

        _port.Dispose();

        (await Should.ThrowAsync<NodeUnavailableException>(call)).HadNoEffect.ShouldBeFalse();
        (await Should.ThrowAsync<NodeUnavailableException>(CallAsync([2]))).HadNoEffect.ShouldBeTrue();
        await Eventually.TrueAsync(() => _held.Single().Cancelled.IsCancellationRequested && _links.Count == 0);
    }

    [Fact]
    public async Task Call_that_nobody_serves_has_had_no_effect()
    {
        _answer = static (_, _, _) => null;

        (await Should.ThrowAsync<NodeUnavailableException>(CallAsync(new byte[40]))).HadNoEffect.ShouldBeTrue();
    }

    [Fact]
    public async Task Large_requests_share_their_memory_and_small_ones_need_none_of_it()
    {
        _answer = Hold;
        Task<RentedBytes> alone = CallAsync(new byte[5 << 20], CallNames.StoreCopy);
        await Eventually.TrueAsync(() => _held.Count == 1);

        (await Should.ThrowAsync<NodeUnavailableException>(CallAsync(new byte[100_000], CallNames.StoreCopy))).HadNoEffect.ShouldBeTrue();
        _answer = static (_, request, _) => Task.FromResult(RentedBytes.Join([request]));
        (await CallAsync([1], CallNames.StoreCopy)).Length.ShouldBe(1);
        _held.Single().Reply.SetResult(new(0));
        await alone;
        (await CallAsync(new byte[100_000], CallNames.StoreCopy)).Length.ShouldBe(100_000);
    }

    [Fact]
    public async Task Failure_of_a_call_keeps_its_code()
    {
        _answer = static (_, _, _) => throw new BrokerException(BrokerErrorCode.ProducerFenced, "Fenced.");

        RentedBytes reply = await CallAsync([1]);

        Should.Throw<BrokerException>(() => Replies.Open(reply)).Code.ShouldBe(BrokerErrorCode.ProducerFenced);
    }

    [Fact]
    public async Task Call_needs_the_secret()
    {
        using NodeLinks stranger = new(new(new("a guess"u8.ToArray()))) { ConnectTimeout = Eventually.Limit };

        NodeUnavailableException refusal = await Should.ThrowAsync<NodeUnavailableException>(stranger.CallAsync($"{_address}", CallNames.Hello, [], Ct));

        (refusal.IsSecretWrong, refusal.HadNoEffect).ShouldBe((true, true));
    }

    [Fact]
    public async Task Unused_link_ends_and_the_next_call_opens_another()
    {
        LinkTrust hasty = new(Trust.Keys) { PingInterval = TimeSpan.FromMilliseconds(500) };
        using LinkPort port = new(hasty);
        port.Services[LinkService.Calls] = _port.Services[LinkService.Calls];
        string address = $"{port.Start(new(IPAddress.Loopback, 0))}";
        using NodeLinks brief = new(hasty) { ConnectTimeout = Eventually.Limit, IdleMax = TimeSpan.Zero };
        await brief.CallAsync(address, CallNames.Write, [], Ct);

        await Eventually.TrueAsync(() => brief.Count == 0);

        (await brief.CallAsync(address, CallNames.Write, [new byte[3]], Ct)).Length.ShouldBe(3);
    }

    [Fact]
    public async Task Call_that_is_given_up_halfway_ends_its_link_and_delays_no_other_lane()
    {
        TaskCompletionSource<Link> frozen = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource thawed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        LinkHandler serve = _port.Services[LinkService.Calls];
        _port.Services[LinkService.Calls] = async (link, lane) =>
        {
            await (lane is [(byte)CallLane.Storing] ? link.AnswerAsync(LinkFault.None).AsTask() : serve(link, lane));
            frozen.TrySetResult(link);
            await thawed.Task;
        };
        using CancellationTokenSource giveUp = new();
        Task<RentedBytes> stuck = CallAsync(new byte[48 << 20], CallNames.StoreCopy, giveUp.Token);
        (await (await frozen.Task).ReadLengthAsync(int.MaxValue)).ShouldBeGreaterThan(48 << 20);

        (await CallAsync([1], CallNames.ReadCopy)).Length.ShouldBe(1);
        await giveUp.CancelAsync();

        (await Record.ExceptionAsync(() => stuck.WaitAsync(Eventually.Limit, Ct)) is OperationCanceledException or NodeUnavailableException).ShouldBeTrue();
        await Eventually.TrueAsync(() => _links.Count == 1);
        thawed.SetResult();
    }

    [Theory]
    [InlineData("FFFFFFFF")]
    [InlineData("03000000" + "010203")]
    [InlineData("06000000" + "01000000" + "09" + "00")]
    [InlineData("06000000" + "01000000" + "00" + "05")]
    [InlineData("06000000" + "01000000" + "01" + "00")]
    public async Task Malformed_frame_ends_the_link(string frame)
    {
        _answer = Hold;
        using Link caller = await OpenAsync();

        await caller.SendAsync(Convert.FromHexString(frame), []);

        (await caller.ReadLengthAsync(100).AsTask().WaitAsync(Eventually.Limit, Ct), _held.Count).ShouldBe((0, 0));
    }

    [Fact]
    public async Task Too_many_open_calls_end_the_link()
    {
        _answer = Hold;
        using Link caller = await OpenAsync();

        for (int i = 0; i <= IncomingCalls.RunningMax; i++)
        {
            await new CallFrame(CallKind.Call, i, "claim").SendAsync(caller, []);
        }

        (await caller.ReadLengthAsync(100).AsTask().WaitAsync(Eventually.Limit, Ct), _held.Count).ShouldBe((0, IncomingCalls.RunningMax));
    }

    [Fact]
    public async Task Call_and_reply_have_the_documented_bytes()
    {
        using Link caller = await OpenAsync();

        await caller.SendNoteAsync(Convert.FromHexString("07000000" + "00" + "02" + "6869" + "2A"));

        Convert.ToHexString(await caller.ReadNoteAsync()).ShouldBe("07000000" + "01" + "00" + "2A");
    }

    private Task<RentedBytes> CallAsync(byte[] request, string name = CallNames.Write, CancellationToken? ct = null) =>
        _links.CallAsync($"{_address}", name, [request], ct ?? Ct);

    private async Task<Link> OpenAsync() => (await Trust.OpenAsync(new(_address, LinkService.Calls, [(byte)CallLane.Quick], Eventually.Limit), Ct)).Link!;

    private Task<RentedBytes> Hold(string call, ReadOnlyMemory<byte> request, CancellationToken ct)
    {
        TaskCompletionSource<RentedBytes> reply = new();
        _held.Enqueue((reply, ct));
        return reply.Task;
    }
}
