using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Segments;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Replication;
using StreamHouse.Replication.Parking;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Files;
using StreamHouse.Testing.Resources;
using StreamHouse.Tests.Segments;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Parking;

/// <summary>Five holders of a fleet and their bucket, all in memory. The first three holders share a zone.</summary>
public sealed class ParkedObjectTests : INodeLinks
{
    private static readonly string Key = SegmentKeys.Parked(SegmentWorld.Cluster, SegmentWorld.ObjectId(1));
    private static readonly CancellationToken None = CancellationToken.None;

    private readonly MemoryObjectStore _bucket = new(PacedClock.Instance);
    private readonly MemoryObjectStore[] _files = [.. Enumerable.Range(0, 5).Select(_ => new MemoryObjectStore(PacedClock.Instance))];
    private readonly FleetDisks _disks;
    private readonly ParkingObjectStore _store;
    private readonly byte[] _segment;
    private int[] _silent = [];
    private int[] _full = [];
    private int _factor = 3;

    public ParkedObjectTests()
    {
        _disks = new(
            this, () => _files.Select((_, i) => (new ReplicaHolder(i + 1, $"{i}", i, $"{Math.Max(2, i)}", $"{i}"), true)), PacedClock.Instance)
        {
            FindFactor = () => _factor,
        };
        _store = new(_bucket, _disks);
        using SegmentWorld world = new();
        _segment = [.. SegmentWorld.Build(1, world.Slice(0, 1, null, SegmentWorld.Batch(0, 100, 0))).Content.SelectMany(piece => piece.ToArray())];
    }

    [Fact]
    public async Task Copies_lie_in_three_zones_and_silent_holders_do_not_look_like_a_loss()
    {
        await _store.PutAsync(Key, [_segment], None);
        _silent = await HoldersAsync();

        _silent.Select(i => Math.Max(2, i)).ShouldBe([2, 3, 4]);
        (await Should.ThrowAsync<ObjectStoreException>(ReadAsync())).IsTransient.ShouldBeTrue();
        _silent = _silent[1..];
        (await ReadAsync()).ShouldBe(_segment);

        _silent = [];
        await _store.DeleteAsync(Key, None);
        await Should.ThrowAsync<ObjectNotFoundException>(ReadAsync());
    }

    [Fact]
    public async Task Put_needs_two_copies_and_leaves_none_if_it_fails()
    {
        (_silent, _full) = ([3, 4], [0, 1]);
        await Should.ThrowAsync<ObjectStoreFullException>(_store.PutAsync(Key, [_segment], None));
        (await HoldersAsync()).ShouldBeEmpty();

        _full = [0];
        await _store.PutAsync(Key, [_segment], None);
        (await HoldersAsync()).ShouldBe([1, 2]);
    }

    [Fact]
    public async Task At_factor_5_a_put_needs_three_copies_and_makes_five()
    {
        (_factor, _silent) = (5, [0, 1, 2]);
        await Should.ThrowAsync<ObjectStoreException>(_store.PutAsync(Key, [_segment], None));

        _silent = [];
        await _store.PutAsync(Key, [_segment], None);
        (await HoldersAsync()).ShouldBe([0, 1, 2, 3, 4]);
    }

    [Fact]
    public async Task Damaged_copy_never_reaches_the_bucket()
    {
        await _store.PutAsync(Key, [_segment], None);
        byte[] flipped = [.. _segment];
        flipped[flipped.Length / 2] ^= 1;
        await _files[3].DeleteAsync(Key, None);
        await _files[3].PutAsync(Key, [flipped], None);

        (await MoveAsync(3)).ShouldBe(0);
        (await MoveAsync(4)).ShouldBe(1);

        (await HoldersAsync()).ShouldBeEmpty();
        (await ReadAsync()).ShouldBe(_segment);
    }

    [Fact]
    public async Task Readers_on_many_threads_never_miss_an_object_that_all_holders_move_at_once()
    {
        await _store.PutAsync(Key, [_segment], None);

        await Task.WhenAll(Enumerable.Range(0, 5).Select(holder => Task.Run(async () =>
        {
            for (int read = 0; read < 20; read++)
            {
                await (read == 10 ? MoveAsync(holder) : Task.CompletedTask);
                (await ReadAsync()).SequenceEqual(_segment).ShouldBeTrue();
            }
        })));

        (await HoldersAsync()).ShouldBeEmpty();
    }

    [Fact]
    public async Task Listing_of_the_data_has_each_object_once_wherever_it_lies()
    {
        string[] keys = [.. Enumerable.Range(1, 4).Select(i => SegmentKeys.Parked(SegmentWorld.Cluster, SegmentWorld.ObjectId(i)))];
        await Task.WhenAll(keys[..2].Select(key => _files[0].PutAsync(key, [_segment], None)));
        await Task.WhenAll(keys[1..].Select(key => _bucket.PutAsync(key, [_segment], None)));

        (await new ParkingObjectStore(_bucket, _files[0]).ListAsync(SegmentKeys.DataPrefix(SegmentWorld.Cluster), null, 3, None))
            .Select(found => found.Key).ShouldBe(keys[..3]);
    }

    async Task<RentedBytes> INodeLinks.CallAsync(string address, string call, IReadOnlyList<ReadOnlyMemory<byte>> request, CancellationToken ct)
    {
        int holder = address[0] - '0';
        using var joined = RentedBytes.Join(request);
        return _silent.Contains(holder)
            ? throw new NodeUnavailableException("The holder is silent.")
            : await new HolderFiles(_files[holder], _ => !_full.Contains(holder)).AnswerAsync(call, joined.Memory, ct);
    }

    Task<IReadOnlyList<string>> INodeLinks.ResolveAsync(string address, CancellationToken ct) => throw new NotSupportedException();

    private async Task<int[]> HoldersAsync() =>
        [.. (await Task.WhenAll(_files.Select(f => f.ListAsync(Key, null, 1, None)))).Index().Where(f => f.Item.Count > 0).Select(f => f.Index)];

    private Task<int> MoveAsync(int holder) => new Unparking(
        SegmentWorld.Cluster, _files[holder], _disks, _bucket, new SystemRandomSource(), new(PacedClock.Instance, NullLogger.Instance, e => throw e))
        .MoveAllAsync(None);

    private async Task<byte[]> ReadAsync()
    {
        byte[] bytes = new byte[_segment.Length + 1];
        return bytes[..await _store.ReadAsync(Key, 0, bytes, None)];
    }
}
