using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using StreamHouse.Raft.Hosting;
using StreamHouse.Raft.Hosting.Links;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Raft.Hosting.Pooling;
using StreamHouse.Raft.Hosting.Transport;
using StreamHouse.Raft.Tests.Links;
using static StreamHouse.Raft.Tests.Hosting.ManagedHosts;

namespace StreamHouse.Raft.Tests.Hosting;

/// <summary>The slabs of a real managed host that takes links. The test is its leader.</summary>
public sealed class RentedFrameTests : IAsyncLifetime
{
    private static readonly NodeId Leader = new(2);

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-rented-").FullName;
    private readonly ConcurrentQueue<int> _freed = [];
    private readonly EntryPool _pool;
    private RaftHost _host = null!;

    public RentedFrameTests() => _pool = new(new(FreePages: memory => _freed.Enqueue(memory.Length)));

    public async ValueTask InitializeAsync()
    {
        RaftHostOptions options = new()
        {
            ClusterId = "test",
            Node = new(1),
            Listen = FreePorts.Take(),
            Peers = new Dictionary<NodeId, EndPoint>(),
            EntryBytesMax = 6 << 20,
            DiskStallTimeout = TimeSpan.FromMinutes(5),
            Managed = new(TimeSpan.FromMinutes(5), () => false, () => false) { Pool = _pool },
        };
        _host = await RaftHost.StartAsync(options, new FileLog(_folder), CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Theory]
    [InlineData(1000)]
    [InlineData(100_000)]
    public async Task Message_that_is_malformed_after_its_entries_returns_their_slab(int entryBytes)
    {
        Message append = Append(0, entryBytes) with { From = Id(2, number: 2) };

        // The frame ends within the number of the receiving replica.
        await Should.ThrowAsync<InvalidDataException>(() => ReceiveAsync([ItemsOf([append])[..^1]]));

        _pool.EndSeries(Leader);
        _pool.SlabsInUse.ShouldBe(0);
    }

    [Fact]
    public async Task Follower_keeps_a_large_entry_where_it_has_arrived()
    {
        Tail tail = Follow();

        await ReceiveAsync([ItemsOf([Append(0, 100_000)])]);

        await Eventually.TrueAsync(async () => await tail.ReadAsync(node => node.LastIndex) == 2);
        EntrySlab.SegmentOf(_pool.Rent(Leader, 64)).Offset.ShouldBe(ItemsOf([Append(0, 100_000)]).Length);
    }

    [Fact]
    public async Task Oversized_frame_lives_as_long_as_its_oversized_entry_and_not_as_its_small_one()
    {
        Tail tail = Follow();
        byte[] frame = ItemsOf([Append(0, 100), Append(1, 5 << 20)]);

        await ReceiveAsync([frame]);

        await Eventually.TrueAsync(async () => await tail.ReadAsync(node => node.LastIndex) == 3);
        _freed.ShouldBeEmpty();

        // A later leader replaces only the large entry.
        Entry[] replacement = [Entry.Create(3, 3, EntryKind.Command, new byte[100])];
        await ReceiveAsync([ItemsOf([Append(1, 100) with { Term = 3, Entries = replacement }])]);

        await Eventually.TrueAsync(() => !_freed.IsEmpty, "the frame's pages are free");
        _freed.ShouldBe([frame.Length]);
    }

    // A stream that lags has frames of 256 KiB. An append of one small batch has about as many bytes of headers as of data.
    [Fact]
    public async Task Headers_of_small_appends_do_not_fill_the_slabs()
    {
        const int Count = 80_000;
        const int EntryBytes = 100;
        Tail tail = Follow();

        await ReceiveAsync([.. Enumerable.Range(0, Count).Select(i => Append(i, EntryBytes)).Chunk(1400).Select(ItemsOf)]);

        await Eventually.TrueAsync(async () => await tail.ReadAsync(node => node.LastIndex) == Count + 1);
        _pool.SlabsInUse.ShouldBeLessThanOrEqualTo((Count * EntryBytes * 4 / 3 / new PoolOptions().SlabBytes) + 1);
    }

    private static Message Append(int number, int bytes) => new()
    {
        Kind = MessageKind.Append,
        Term = 2,
        Index = number + 1,
        LogTerm = number == 0 ? 1 : 2,
        Commit = 1,
        Entries = (Entry[])[Entry.Create(number + 2, 2, EntryKind.Command, new byte[bytes])],
    };

    private static byte[] ItemsOf(Message[] messages)
    {
        ArrayBufferWriter<byte> items = new();
        Array.ForEach(messages, message => new OutgoingMessage(1, message).WriteTo(items));
        return [.. items.WrittenSpan];
    }

    private Tail Follow()
    {
        Tail tail = new();
        tail.Group = _host.Groups.Add(new(1, 1, "orders"u8.ToArray()), [Id(2), Id(1)], tail);
        return tail;
    }

    private async Task ReceiveAsync(byte[][] frames)
    {
        using LinkRig rig = new();
        (Link sender, Link receiver) = await rig.OpenAsync();
        Task receiving = new FrameReceiver(receiver, Leader, _host.Network).RunAsync(frameBytesMax: 8 << 20);
        foreach (byte[] frame in frames)
        {
            await sender.SendNoteAsync(frame);
        }
        sender.Break();
        await receiving.WaitAsync(Eventually.Limit);
    }
}
