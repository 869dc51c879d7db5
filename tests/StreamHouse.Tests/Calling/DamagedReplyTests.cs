using System.Net;
using System.Net.Sockets;
using StreamHouse.Hosting.Calling;

namespace StreamHouse.Tests.Calling;

/// <summary>The thread of a call stream has no handler for a failed allocation. So the length in a header alone must not cause a huge one.</summary>
public sealed class DamagedReplyTests
{
    [Fact]
    public async Task Header_without_content_does_not_allocate_its_whole_length()
    {
        using TcpListener server = new(IPAddress.Loopback, 0);
        server.Start();
        using TcpClient caller = new();
        await caller.ConnectAsync((IPEndPoint)server.LocalEndpoint, Ct);
        using Socket socket = await server.AcceptSocketAsync(Ct);
        byte[] header = new byte[CallFrame.Bytes];
        new CallFrame(CallKind.Reply, 1, 1 << 30).WriteTo(header);
        socket.Send(header);
        socket.Shutdown(SocketShutdown.Send);
        CallReceiver receiver = new(caller.Client, CallLimits.ReplyBytesMax, Eventually.Limit, static _ => false);
        long before = GC.GetAllocatedBytesForCurrentThread();

        receiver.Receive().ShouldBeNull();

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(128 << 20);
    }

    [Fact]
    public async Task Impossible_reply_ends_its_stream_at_once()
    {
        using TcpListener server = new(IPAddress.Loopback, 0);
        server.Start();
        TaskCompletionSource<bool> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using OutgoingCalls stream = new(server.LocalEndpoint.ToString()!, "secret", new() { Silence = Eventually.Limit });
        stream.Start(ended.SetResult);
        using Socket socket = await server.AcceptSocketAsync(Ct);
        byte[] acceptedAndHeader = [1, .. new byte[CallFrame.Bytes]];
        new CallFrame(CallKind.Reply, 1, 1 << 30).WriteTo(acceptedAndHeader.AsSpan(1));

        socket.Send(acceptedAndHeader);

        (await ended.Task.WaitAsync(Eventually.Limit, Ct)).ShouldBeTrue();
    }
}
