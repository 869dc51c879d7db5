using System.Diagnostics;
using System.Runtime.InteropServices;
using Grpc.Core;
using Grpc.Net.Client;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Rpc.Errors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Server;

/// <summary>How the real process ends: after one signal, after two, or because it cannot write its node log.</summary>
public sealed class ShutdownTests
{
    private const int Terminate = 15;

    [Fact]
    public async Task Produces_in_flight_at_a_stop_are_answered_and_what_was_acknowledged_is_kept()
    {
        using TempFolder folder = new();
        List<string> acknowledged = [];
        List<ErrorCode> refusals = [];
        string topic;
        await using (ServerProcess server = await TestSite.Busy.In(folder.Path).With("ShutdownTimeout=5m").StartProcessAsync())
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            topic = await channel.CreateTopicAsync(partitions: 4);
            Task[] producers = [.. Enumerable.Range(0, 8).Select(i => ProduceUntilRefusedAsync(channel, topic, i, acknowledged, refusals))];
            await Eventually.TrueAsync(() => Count(acknowledged) > 200);

            long began = Stopwatch.GetTimestamp();
            (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);

            Stopwatch.GetElapsedTime(began).ShouldBeLessInLongRun(TimeSpan.FromSeconds(10));
            await Task.WhenAll(producers).WaitAsync(Eventually.Limit, Ct);
        }
        refusals.ShouldAllBe(code => code == ErrorCode.ShuttingDown || code == ErrorCode.None);

        await using EmbeddedServer next = await TestSite.Busy.In(folder.Path).StartEmbeddedAsync();
        using GrpcChannel again = GrpcChannel.ForAddress(next.Grpc);
        HashSet<string> kept = [];
        for (int partition = 0; partition < 4; partition++)
        {
            long offset = 0;
            while (await again.FetchAsync(topic, partition, offset) is { Count: > 0 } records)
            {
                kept.UnionWith(records.Select(r => r.Value));
                offset = records[^1].Offset + 1;
            }
        }
        acknowledged.ShouldAllBe(value => kept.Contains(value));
    }

    [Fact]
    public async Task Stream_of_produces_is_answered_in_order_up_to_the_stop()
    {
        await using ServerProcess server = await TestSite.Busy.StartProcessAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
        string topic = await channel.CreateTopicAsync();
        ulong answered = 0;
        using var stream = new ProducerService.ProducerServiceClient(channel).ProduceStream(cancellationToken: Ct);
        Task writer = Task.Run(async () =>
        {
            try
            {
                for (ulong i = 1; ; i++)
                {
                    await stream.RequestStream.WriteAsync(GrpcCalls.StreamedOf(i, topic, 0, GrpcCalls.BatchOf($"{i}")));
                }
            }
            catch (Exception e) when (e is RpcException or IOException or OperationCanceledException or InvalidOperationException)
            {
                // The shutdown ends the stream.
            }
        });

        RpcException? end = null;
        try
        {
            while (await stream.ResponseStream.MoveNext(Ct))
            {
                stream.ResponseStream.Current.Correlation.ShouldBe(++answered);
                if (answered == 100)
                {
                    server.Signal(Terminate);
                }
            }
        }
        catch (RpcException e)
        {
            end = e;
        }

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.Success, server.Log);
        await writer.WaitAsync(Eventually.Limit, Ct);
        answered.ShouldBeGreaterThanOrEqualTo(100UL);
        (end is null || IsStop(end)).ShouldBeTrue($"{end?.Status}");
    }

    [Fact]
    public async Task Members_that_wait_for_a_rebalance_do_not_delay_the_stop()
    {
        // A stop that waited for the members would outlast the test.
        await using ServerProcess server = await TestSite.Busy.With("ShutdownTimeout=5m").StartProcessAsync();
        using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
        JoinGroupResponse member = await JoinAsync(channel);
        GroupHeartbeatRequest heartbeat = new()
        {
            Group = "g", Member = new GroupMemberIdentity { MemberId = member.MemberId, Generation = member.Generation },
        };
        Task<JoinGroupResponse> waiting = JoinAsync(channel);
        await Eventually.TrueAsync(async () => (await channel.UnaryAsync(GroupService.Heartbeat, heartbeat)).RebalanceInProgress);

        (await server.StopAsync()).ShouldBe(ExitCode.Success, server.Log);

        (await Should.ThrowAsync<RpcException>(() => waiting)).Detail()!.Code.ShouldBe(ErrorCode.ShuttingDown);
    }

    [Fact]
    public async Task Second_signal_ends_the_process_at_once()
    {
        await using ServerProcess server = await TestSite.Busy.With("ShutdownTimeout=5m").StartProcessAsync();
        using System.Net.Sockets.TcpClient client = new();
        await client.ConnectAsync(server.Http.Host, server.Http.Port, Ct);
        // A request without its body delays the shutdown. The status 100 shows that the server waits for the body.
        await client.GetStream().WriteAsync(
            "POST /v1/topics HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 10\r\nExpect: 100-continue\r\n\r\n"u8.ToArray());
        using StreamReader response = new(client.GetStream());
        (await response.ReadLineAsync(Ct)).ShouldBe("HTTP/1.1 100 Continue");
        server.Signal(Terminate);
        await Eventually.TrueAsync(() => server.Log.Contains("SIGTERM", StringComparison.Ordinal));
        long began = Stopwatch.GetTimestamp();

        server.Signal(Terminate);

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.Interrupted, server.Log);
        Stopwatch.GetElapsedTime(began).ShouldBeLessInLongRun(TimeSpan.FromSeconds(5));
    }

    [Fact]
    public async Task Node_log_that_cannot_be_written_ends_the_process_and_loses_nothing_acknowledged()
    {
        using TempFolder folder = new();
        string topic;
        List<string> acknowledged = [];
        // Ignore SIGXFSZ, which comes with EFBIG. Otherwise it would end the process before the process sees the error.
        await using (ServerProcess server = await TestSite.Quiet.In(folder.Path).StartProcessAsync(shell: "trap '' XFSZ"))
        {
            using GrpcChannel channel = GrpcChannel.ForAddress(server.Grpc);
            topic = await channel.CreateTopicAsync();
            for (int i = 0; i < 20; i++)
            {
                await channel.ProduceAsync(topic, 0, $"{i}");
                acknowledged.Add($"{i}");
            }

            // From now on the kernel refuses all file writes of the process with EFBIG. Unlike a full disk, this cannot pass.
            LimitFileSize(server.Id, 1);
            RpcException failed = await Should.ThrowAsync<RpcException>(() => channel.ProduceAsync(topic, 0, "never durable"));

            (await server.WaitForExitAsync()).ShouldBe(ExitCode.StorageFailed, server.Log);
            failed.StatusCode.ShouldNotBe(StatusCode.OK);
        }
        await using EmbeddedServer next = await TestSite.Busy.In(folder.Path).StartEmbeddedAsync();
        using GrpcChannel again = GrpcChannel.ForAddress(next.Grpc);
        (await again.FetchAsync(topic, 0, 0)).Select(r => r.Value).Take(20).ShouldBe(acknowledged);
    }

    // These clients write until the connection closes, so a write can fail before they read a status. .NET then reports the server's orderly GOAWAY.
    private static bool IsStop(RpcException e) =>
        e.StatusCode == StatusCode.Unavailable || e.Status.DebugException?.GetBaseException() is HttpProtocolException { ErrorCode: 0 };

    private static async Task<JoinGroupResponse> JoinAsync(GrpcChannel channel)
    {
        JoinGroupRequest request = new()
        {
            Group = "g",
            SessionTimeoutMs = 300_000,
            RebalanceTimeoutMs = 300_000,
            ProtocolType = "consumer",
            Protocols = { new GroupProtocol { Name = "range" } },
        };
        request.MemberId = (await channel.UnaryAsync(GroupService.Join, request)).MemberId;
        return await channel.UnaryAsync(GroupService.Join, request);
    }

    private static async Task ProduceUntilRefusedAsync(GrpcChannel channel, string topic, int producer, List<string> acknowledged, List<ErrorCode> refusals)
    {
        try
        {
            for (int i = 0; ; i++)
            {
                string value = $"{producer}:{i}";
                await channel.ProduceAsync(topic, producer % 4, value);
                lock (acknowledged)
                {
                    acknowledged.Add(value);
                }
            }
        }
        catch (RpcException e)
        {
            IsStop(e).ShouldBeTrue(e.Message);
            lock (refusals)
            {
                refusals.Add(e.Detail()?.Code ?? ErrorCode.None);
            }
        }
    }

    private static int Count(List<string> values)
    {
        lock (values)
        {
            return values.Count;
        }
    }

    private static void LimitFileSize(int pid, ulong bytes)
    {
        const int FileSize = 1;
        ulong[] limits = [bytes, bytes];
        PrLimit(pid, FileSize, limits, 0).ShouldBe(0, Marshal.GetLastPInvokeErrorMessage());
    }

    [DllImport("libc", EntryPoint = "prlimit", SetLastError = true)]
    private static extern int PrLimit(int pid, int resource, ulong[] limits, nint old);
}
