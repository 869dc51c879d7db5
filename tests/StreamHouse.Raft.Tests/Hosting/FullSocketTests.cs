using System.Net;
using System.Net.Sockets;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A bare stream whose receiver reads nothing at first, so that the socket takes a frame only in parts.</summary>
public sealed class FullSocketTests : ITransportEvents
{
    private const int EntryBytes = 40_000;
    private const int Count = 500;

    private readonly EntryPool _pool = new(new(EntryBytes, SlabsMax: Count, OnFree: array => Array.Clear(array)));

    [Theory]
    [InlineData("reads")]
    [InlineData("resets")]
    [InlineData("is removed")]
    public async Task Entries_stay_in_their_slabs_until_the_peer(string end)
    {
        using Socket listener = new(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 64 << 10 };
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        Greeting greeting = new("test", new NodeId(2), new NodeId(1), Guid.AllBitsSet);
        await using PeerLink link = new(listener.LocalEndPoint!, Lane.Control, greeting, this) { Access = new("secret", "secret") { PlainHost = 1 } };
        link.Start();
        await using NetworkStream peer = new(await listener.AcceptAsync(), ownsSocket: true);
        await peer.ReadExactlyAsync(new byte[PlainStreams.HelloBytes]);
        peer.WriteByte(PlainStreams.Accepted);
        await Eventually.TrueAsync(() => link.IsOpen, "the link is open");
        Entry[] entries = [.. Enumerable.Range(1, Count).Select(CreateEntry)];

        link.TrySend(new OutgoingMessage(1, new() { Entries = entries })).ShouldBeTrue();
        EntrySlab.ReleaseAll(entries);
        _pool.EndSeries(default);
        link.Flush();

        _pool.SlabsInUse.ShouldBe(Count);
        if (end == "reads")
        {
            (await CountIntactAsync(peer)).ShouldBe(Count);
        }
        else if (end == "resets")
        {
            peer.Socket.Close(timeout: 0);
        }
        else
        {
            await link.DisposeAsync();
        }
        await Eventually.TrueAsync(() => _pool.SlabsInUse == 0, "all slabs have returned");
    }

    Task<Refusal?> ITransportEvents.OnGreetingAsync(Greeting greeting) => throw new NotSupportedException();

    bool ITransportEvents.OnFrame(NodeId from, ReadOnlySpan<byte> frame) => throw new NotSupportedException();

    void ITransportEvents.OnFailed(Exception failure) => Assert.Fail(failure.ToString());

    void ITransportEvents.OnAccepted(NodeId peer)
    {
    }

    void ITransportEvents.OnRefused(NodeId peer, Refusal refusal) => throw new NotSupportedException();

    void ITransportEvents.OnPortClosed(NodeId peer)
    {
    }

    private static async Task<int> CountIntactAsync(NetworkStream peer)
    {
        byte[] length = new byte[LinkQueue.LengthBytes];
        while (BitConverter.ToInt32(length) == 0)
        {
            await peer.ReadExactlyAsync(length);
        }
        byte[] frame = new byte[BitConverter.ToInt32(length)];
        await peer.ReadExactlyAsync(frame);
        FrameReader reader = new(frame);
        _ = (reader.ReadKind(), reader.ReadNumber());
        return reader.ReadMessage().Entries.ToArray().Count(entry => entry.IsIntact);
    }

    private Entry CreateEntry(int index)
    {
        Memory<byte> data = _pool.Rent(default, EntryBytes);
        Random.Shared.NextBytes(data.Span);
        return Entry.Create(index, 1, EntryKind.Command, data);
    }
}
