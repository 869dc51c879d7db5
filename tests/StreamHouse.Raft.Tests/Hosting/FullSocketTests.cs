using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Raft.Tests.Links;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>A link whose receiver reads nothing at first, so that the socket takes a frame only in parts.</summary>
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
        using LinkRig rig = new();
        await using PeerLink link = new(rig.Address, Lane.Control, new("test", new NodeId(2), new NodeId(1), Guid.AllBitsSet), this, new(LinkRig.Patient));
        link.Start();
        Link peer = await rig.AcceptAsync();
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
            peer.Dispose();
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

    private static async Task<int> CountIntactAsync(Link peer)
    {
        FrameReader reader = new(await LinkRig.ReadAsync(peer));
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
