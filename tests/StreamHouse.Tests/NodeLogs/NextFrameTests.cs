using System.Buffers.Binary;
using StreamHouse.Broker.NodeLogs;

namespace StreamHouse.Tests.NodeLogs;

/// <summary>Appends fill the next frame while the disk writes one.</summary>
public sealed class NextFrameTests
{
    private readonly LogRig _rig = new LogRig().Open();

    [Fact]
    public void A_batch_is_copied_during_the_write_before_its_own_and_acknowledged_after_its_own()
    {
        LogRig.TestEntry first = BeginWrite();

        LogRig.TestEntry second = _rig.Append(1, 1, 20_000);

        _rig.Pool.Bytes.ShouldBe(0);
        _rig.Device.Step();
        _rig.Durable.ShouldBe([first]);
        _rig.Device.Pump();
        _rig.Reopen().ShouldHaveRecovered(first, second);
    }

    [Fact]
    public void A_frame_claims_exactly_the_syncs_that_have_ended()
    {
        BeginWrite();
        _rig.Append(1, 1, 5000);
        _rig.Device.Pump();

        (string file, long position, _) = _rig.Device.Writes[^1];
        ReadOnlySpan<byte> frame = _rig.Device.Files[file].AsSpan((int)position);
        ulong fileId = BinaryPrimitives.ReadUInt64BigEndian(frame[8..]);
        LogFrameHeader.TryRead(frame, fileId, position, out LogFrameHeader header).ShouldBeTrue();
        header.DurablePosition.ShouldBe(position);
    }

    [Theory]
    [InlineData(30_000)]
    [InlineData(60_000)]
    [InlineData(70_000)]
    public void No_batch_passes_one_that_fits_neither_the_frame_nor_the_file(int bytes)
    {
        List<LogRig.TestEntry> entries = [BeginWrite()];
        for (int i = 0; i < 360_000 / bytes; i++)
        {
            entries.Add(_rig.Append(1, entries.Count, bytes));
            entries.Add(_rig.Append(1, entries.Count, 4096));
            _rig.Device.Step();
        }
        _rig.Device.Pump();

        _rig.Durable.ShouldBe(entries);
        _rig.Reopen().ShouldHaveRecovered([.. entries]);
    }

    [Fact]
    public void A_failed_write_fails_the_next_frame_too_and_releases_each_buffer_once()
    {
        _rig.Device.WriteFailure = new IOException("broken");
        LogRig.TestEntry[] entries = [BeginWrite(), _rig.Append(1, 1, 100), _rig.Append(1, 2, 100_000)];

        _rig.Device.Pump();

        _rig.Failed.ShouldBe(entries);
        _rig.Pool.Bytes.ShouldBe(0);
    }

    private LogRig.TestEntry BeginWrite()
    {
        LogRig.TestEntry entry = _rig.Append(1, 0, 100);
        _rig.Device.Step();
        return entry;
    }
}
