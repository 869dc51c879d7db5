using System.Buffers;
using System.Collections.Concurrent;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Raft.Tests.Links;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>Large entries between two pools, which overwrite what is released. This class is the receiving host.</summary>
public sealed class UncopiedEntryTests : ITransportEvents, IAsyncDisposable
{
    private const int SlabBytes = 400_000;

    private static readonly Greeting Greeting = new("test", new NodeId(2), new NodeId(1), Guid.AllBitsSet);

    private readonly EntryPool _sending = new(new(SlabBytes, SlabsMax: 1000, OnFree: array => Array.Clear(array)));
    private readonly EntryPool _receiving = new(new(SlabBytes, SlabsMax: 1000, OnFree: array => Array.Clear(array)));
    private readonly ConcurrentQueue<(Message Message, bool WasRented)> _received = [];
    private readonly LinkRig _rig = new();
    private readonly IncomingLinks _links;
    private Exception? _failure;

    public UncopiedEntryTests() => _links = new(_rig.Port, LinkService.Raft, this, 8 << 20);

    public ValueTask DisposeAsync()
    {
        _rig.Dispose();
        return _links.DisposeAsync();
    }

    [Fact]
    public async Task Entries_of_all_sizes_from_many_threads_arrive_intact_and_return_their_slabs()
    {
        int[] sizes = [0, 63, 64, 5000, 32_767, 32_768, 100_000, SlabBytes, SlabBytes + 1];
        await using PeerLink link = new(_rig.Address, Lane.Control, Greeting, this, new(LinkRig.Patient));
        link.Start();
        await Eventually.TrueAsync(() => link.IsOpen, "the link is open");

        await Task.WhenAll(Enumerable.Range(0, 4).Select(thread => Task.Run(async () =>
        {
            Random random = new(thread);
            for (int i = 0; i < 40; i++)
            {
                Message message = Append([.. Enumerable.Range(0, 1 + random.Next(3)).Select(_ => sizes[random.Next(sizes.Length)])]);
                await Eventually.TrueAsync(() => link.TrySend(new OutgoingMessage(1, message)), "the queue has room");
                EntrySlab.ReleaseAll(message.Entries.Span);
                link.Flush();
            }
        })));

        await Eventually.TrueAsync(() => _received.Count == 160, "all messages have arrived");
        _received.SelectMany(r => r.Message.Entries.ToArray()).ShouldAllBe(entry => entry.IsIntact);
        await ReleaseAllAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Frame_keeps_its_entries_until_its_send_ends_even_if_the_queue_closes(bool fails)
    {
        TaskCompletionSource sent = new();
        List<ArraySegment<byte>> pieces = [];
        LinkQueue queue = new(long.MaxValue, _ => throw new NotSupportedException(), frame =>
        {
            pieces.AddRange(frame);
            return sent.Task;
        }, () => { });
        Message[] messages = [Append(SlabBytes), Append(SlabBytes), Append(SlabBytes)];
        byte[] expected = FrameOf(messages[0]);
        foreach (Message message in messages)
        {
            queue.TryAdd(new OutgoingMessage(1, message));
            queue.Flush();
            EntrySlab.ReleaseAll(message.Entries.Span);
        }
        _sending.EndSeries(default);
        _sending.SlabsInUse.ShouldBe(3);

        queue.Close();

        (_sending.SlabsInUse, pieces.SelectMany(piece => piece).SequenceEqual(expected)).ShouldBe((1, true));
        _ = fails ? sent.TrySetException(new IOException("The connection is reset.")) : sent.TrySetResult();
        await Eventually.TrueAsync(() => _sending.SlabsInUse == 0, "the sent entry is released");
    }

    [Fact]
    public async Task Large_frame_is_its_entries_memory_except_for_small_ones_and_memberships()
    {
        Entry[] entries = [.. Append(100_000, 63, 64).Entries.Span, Entry.Create(4, 1, EntryKind.Membership, new byte[100])];
        using Link link = await ConnectAsync();

        await link.SendAsync(FrameOf(new() { Entries = entries }), []);

        await Eventually.TrueAsync(() => !_received.IsEmpty, "the message has arrived");
        EntrySlab.ReleaseAll(entries);
        (Message message, bool wasRented) = _received.Single();
        wasRented.ShouldBeTrue();
        message.Entries.ToArray().ShouldAllBe(entry => entry.IsIntact);
        message.Entries.ToArray().Select(entry => EntrySlab.Of(entry.Data) is not null).ShouldBe([true, false, true, false]);
        int[] starts = [EntrySlab.SegmentOf(message.Entries.Span[0].Data).Offset, EntrySlab.SegmentOf(message.Entries.Span[2].Data).Offset];
        (starts[1] - starts[0]).ShouldBe(100_000 + 63 + (2 * OutgoingMessage.EntryHeaderBytes));
        await ReleaseAllAsync();
    }

    [Fact]
    public void Frame_that_would_waste_much_of_a_slab_is_not_rented()
    {
        _receiving.Rent(default, 250_000);
        _receiving.TryRentFrame(default, 200_000).ShouldBeNull();

        _receiving.Rent(default, 50_000);
        _receiving.TryRentFrame(default, 200_000).ShouldNotBeNull();
        _receiving.SlabsInUse.ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Frame_that_is_cut_short_or_malformed_returns_its_slab(bool isMalformed)
    {
        // A snapshot must follow the entries of this kind of message.
        byte[] frame = FrameOf(new() { Kind = MessageKind.Snapshot, Entries = (Entry[])[Entry.Create(1, 1, EntryKind.Command, new byte[100_000])] });
        using Link link = await ConnectAsync();
        await link.SendAsync(frame.AsMemory(..^1), []);
        await Eventually.TrueAsync(() => _receiving.SlabsInUse == 1, "the frame has a slab");

        await link.SendAsync(isMalformed ? frame.AsMemory(^1..) : default, []);
        link.Break();

        await ReleaseAllAsync();
        _received.ShouldBeEmpty();
    }

    Task<Refusal?> ITransportEvents.OnGreetingAsync(Greeting greeting) => Task.FromResult<Refusal?>(null);

    bool ITransportEvents.OnFrame(NodeId from, ReadOnlySpan<byte> frame) => Keep(new(frame, _receiving));

    Memory<byte>? ITransportEvents.TryRentFrame(NodeId from, int bytes) => _receiving.TryRentFrame(default, bytes);

    bool ITransportEvents.OnRentedFrame(NodeId from, ReadOnlyMemory<byte> frame) => Keep(new(frame.Span, _receiving) { Rented = frame });

    void ITransportEvents.OnFailed(Exception failure) => _failure = failure;

    void ITransportEvents.OnAccepted(NodeId peer)
    {
    }

    void ITransportEvents.OnRefused(NodeId peer, Refusal refusal) => throw new NotSupportedException();

    void ITransportEvents.OnPortClosed(NodeId peer) => throw new NotSupportedException();

    private static byte[] FrameOf(Message message)
    {
        ArrayBufferWriter<byte> items = new();
        new OutgoingMessage(1, message).WriteTo(items);
        return [.. BitConverter.GetBytes(items.WrittenCount), .. items.WrittenSpan];
    }

    private bool Keep(FrameReader reader)
    {
        while (reader.RemainingBytes > 0)
        {
            _ = (reader.ReadKind(), reader.ReadNumber());
            _received.Enqueue((reader.ReadMessage(), !reader.Rented.IsEmpty));
        }
        return true;
    }

    private Message Append(params int[] sizes) => new()
    {
        Entries = sizes.Select((size, i) =>
        {
            Memory<byte> data = _sending.Rent(default, size);
            Random.Shared.NextBytes(data.Span);
            return Entry.Create(i + 1, 1, EntryKind.Command, data);
        }).ToArray(),
    };

    private async Task ReleaseAllAsync()
    {
        foreach ((Message message, _) in _received)
        {
            EntrySlab.ReleaseAll(message.Entries.Span);
        }
        _sending.EndSeries(default);
        _receiving.EndSeries(default);
        await Eventually.TrueAsync(() => _sending.SlabsInUse + _receiving.SlabsInUse == 0, "all slabs have returned");
        _failure.ShouldBeNull();
    }

    private async Task<Link> ConnectAsync() => (await LinkRig.Patient.OpenAsync(
        new(_rig.Address, LinkService.Raft, IncomingLinks.Encode(Greeting, Lane.Bulk), Eventually.Limit), CancellationToken.None)).Link!;
}
