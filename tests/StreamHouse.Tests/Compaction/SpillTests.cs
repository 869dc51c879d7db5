using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using StreamHouse.Broker;
using StreamHouse.Broker.Compaction;
using StreamHouse.Broker.Compaction.Spilling;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Merging;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Compaction.CompactionRig;

namespace StreamHouse.Tests.Compaction;

/// <summary>Compaction of a partition whose dirty keys do not fit into memory.</summary>
public sealed class SpillTests : IAsyncLifetime
{
    // The map holds 768 keys, and an object has about 32 KiB.
    private static readonly BrokerOptions Small = ByHand with
    {
        Compaction = AtOnce with { KeyMapBytesMax = 32 << 10 },
        Merging = ByHand.Merging with { MemoryBytesMax = 128 << 10 },
    };

    private readonly LogLines _log = new();
    private readonly List<string> _written = [];
    private EngineRig _rig = null!;
    private TopicDescription _topic = null!;

    private MemoryScratch Scratch => _rig.Scratch;

    private string Newest => string.Join(
        ' ',
        _written.Index().GroupBy(r => r.Item.Split('=')[0], (_, all) => all.Last()).OrderBy(r => r.Index).Select(r => $"{r.Index}:{r.Item}"));

    public async ValueTask InitializeAsync()
    {
        _rig = await EngineRig.StartAsync(Small, loggers: _log);
        _topic = await _rig.CreateCompactedAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _rig.DisposeAsync();
        _log.Dispose();
        Scratch.IsOpen.ShouldBeFalse();
    }

    [Fact]
    public async Task Ten_times_the_keys_take_one_pass_and_at_most_eleven_times_the_bytes()
    {
        await WriteAsync(Records(keys: 1000));
        (long Passes, long Bytes) few = await CompactAsync();
        long fewSpilled = Scratch.MovedBytes;
        _topic = await _rig.CreateTopicAsync("many", 1, Durability.Object, ("cleanup.policy", "compact"));
        _written.Clear();
        await WriteAsync(Records(keys: 10_000));

        (long Passes, long Bytes) many = await CompactAsync();

        (few.Passes, many.Passes).ShouldBe((1, 1));
        many.Bytes.ShouldBeLessThanOrEqualTo(11 * few.Bytes);
        (Scratch.MovedBytes - fewSpilled).ShouldBeLessThanOrEqualTo(11 * fewSpilled);
        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
    }

    [Fact]
    public async Task Keys_that_fit_into_memory_need_no_file_however_many_records_they_have()
    {
        await WriteAsync(Enumerable.Range(0, 2000).Select(i => $"{i % 700}=v"));

        await CompactAsync();

        Scratch.Creations.ShouldBe(0);
        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
    }

    [Fact]
    public async Task Spilled_tombstones_remove_compacted_values_of_any_key_and_expire_later()
    {
        await _rig.ConfigureAsync(_topic, "delete.retention.ms", "0");
        string[] keys = [.. Enumerable.Range(0, 900).Select(i => $"{i}".PadLeft(i < 60 ? KeyMap.KeyBytesMax - 1 + (i % 3) : i % 20, 'k'))];
        await WriteAsync(keys.Select(key => $"{key}=old"));
        await CompactAsync();
        await WriteAsync([.. keys.Where((_, i) => i % 10 != 0), "last=v"]);

        (await CompactAsync()).Passes.ShouldBe(1);
        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
        await CompactAsync();

        Scratch.Creations.ShouldBe(2);
        (await _rig.LogAsync(_topic)).ShouldBe(string.Join(' ', Newest.Split(' ').Where(record => record.Contains('='))));
    }

    [Fact]
    public async Task A_batch_with_more_keys_than_the_memory_holds_takes_one_pass()
    {
        await WriteAsync(Records(keys: 3000), batchRecords: 5000);

        (await CompactAsync()).Passes.ShouldBe(1);

        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
    }

    [Fact]
    public async Task A_pass_goes_back_in_the_replaced_offsets_after_a_merge()
    {
        await WriteAsync(Records(keys: 2000));
        _rig.Objects.BeforePut = async (_, _) =>
        {
            _rig.Objects.BeforePut = null;
            int rows = (await _rig.RowsAsync(_topic)).Count;
            await _rig.MergeAsync();
            (await _rig.RowsAsync(_topic)).Count.ShouldBeLessThan(rows);
        };

        (await CompactAsync()).Passes.ShouldBe(1);

        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
    }

    [Fact]
    public async Task With_little_room_each_pass_goes_as_far_as_its_file_reaches()
    {
        await WriteAsync(Enumerable.Range(0, 6000).Select(i => $"{i % 1000:D4}=v"));
        Scratch.BytesMax = 160 << 10;

        (await CompactAsync()).Passes.ShouldBeInRange(2, 3);

        _log.All.ShouldNotContain(line => line.Contains("scratch file"));
        (await _rig.LogAsync(_topic)).ShouldBe(Newest);
    }

    [Theory]
    [InlineData("no room", "can spare only")]
    [InlineData("too little room", "can spare only")]
    [InlineData(nameof(IScratchSpace.CreateAsync), "broken")]
    [InlineData(nameof(IScratchFile.WriteAsync), "broken")]
    [InlineData("read after a commit", "broken")]
    [InlineData("damage", "damaged")]
    public async Task After_a_failed_spill_the_passes_use_only_memory_until_they_have_caught_up(string fault, string reason)
    {
        await WriteAsync(Records(keys: 1000));
        await CompactAsync();
        await WriteAsync(Records(keys: 4000));
        bool hasCommitted = false;
        _rig.Metadata.OnCall = name => hasCommitted |= name == nameof(_rig.Store.CommitCompactionAsync);
        Scratch.BytesMax = fault switch { "no room" => 0, "too little room" => 34 << 10, _ => long.MaxValue };
        Scratch.BeforeCall = call =>
        {
            if (fault == "damage" && call == nameof(IScratchFile.ReadAsync))
            {
                BinaryPrimitives.WriteInt64LittleEndian(Scratch.Blocks[0].AsSpan(SpillFile.HeadBytes), 1234);
            }
            return call == fault || (fault == "read after a commit" && hasCommitted) ? throw new IOException("broken") : Task.CompletedTask;
        };

        (await CompactAsync()).Passes.ShouldBeGreaterThan(3);

        Scratch.Creations.ShouldBe(2);
        _log.All.Single(line => line.Contains("scratch file")).ShouldContain(reason);
        (await _rig.LogAsync(_topic)).ShouldBe(Newest);

        (Scratch.BytesMax, Scratch.BeforeCall) = (long.MaxValue, null);
        await WriteAsync(Records(keys: 1000));
        (await CompactAsync()).Passes.ShouldBe(1);
    }

    [Theory]
    [InlineData("policy", nameof(IScratchFile.WriteAsync))]
    [InlineData("policy", nameof(IScratchFile.ReadAsync))]
    [InlineData("lease", nameof(IScratchFile.ReadAsync))]
    public async Task A_change_during_the_spill_ends_the_pass_without_a_trace(string change, string during)
    {
        await WriteAsync(Records(keys: 1000));
        string whole = await _rig.LogAsync(_topic);
        Scratch.BeforeCall = call =>
        {
            if (call != during)
            {
                return Task.CompletedTask;
            }
            Scratch.BeforeCall = null;
            return change == "policy"
                ? _rig.ConfigureAsync(_topic, "cleanup.policy", "delete") : _rig.ExecuteAsync("UPDATE partition_leases SET epoch = epoch + 1");
        };

        (await CompactAsync()).Passes.ShouldBe(0);

        await _rig.RestartAsync();
        (await _rig.LogAsync(_topic)).ShouldBe(whole);
    }

    // Each key once, and then half as many updates of random keys.
    private static IEnumerable<string> Records(int keys)
    {
        Random random = new(5);
        return Enumerable.Range(0, keys * 3 / 2).Select(i => $"{(i < keys ? i : random.Next(keys)):D5}={i:D15}");
    }

    private Task WriteAsync(IEnumerable<string> records, int batchRecords = 250)
    {
        int first = _written.Count;
        _written.AddRange(records);
        return _rig.WriteAsync(_topic, [.. _written.Skip(first).Chunk(batchRecords).Select(batch => string.Join(' ', batch))]);
    }

    // Returns the completed passes, and the bytes that they have read from objects.
    private async Task<(long Passes, long Bytes)> CompactAsync()
    {
        (long passes, long bytes) = (0, 0);
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Meter == _rig.Metrics.Meter && instrument.Name is "streamhouse.compaction.passes" or "streamhouse.compaction.read")
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => (instrument.Unit is null ? ref passes : ref bytes) += value);
        listener.Start();
        await _rig.CompactAsync();
        return (passes, bytes);
    }
}
