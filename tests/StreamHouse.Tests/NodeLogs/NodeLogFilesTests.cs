using System.Buffers.Binary;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts;
using StreamHouse.Records;

namespace StreamHouse.Tests.NodeLogs;

/// <summary>A log that lost a file, or got an old copy of one, must not start: acknowledged records would be gone without a word.</summary>
public class NodeLogFilesTests
{
    private readonly LogRig _rig = new LogRig().Open();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_missing_file_is_named(int index)
    {
        FillFiles(3);
        string missing = _rig.Device.LogNames.ElementAt(index);
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files.Remove(missing);
        ShouldRefuse(disk, $"{missing} is missing");
    }

    [Fact]
    public void A_log_without_any_file_is_refused()
    {
        FillFiles(1);
        SteppedLogDevice disk = _rig.Device.Copy();
        foreach (string name in disk.LogNames.ToList())
        {
            disk.Files.Remove(name);
        }
        ShouldRefuse(disk, "is missing");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_old_copy_of_a_file_is_named(int index)
    {
        FillFiles(index);
        _rig.Append(1, 1_000, 100);
        _rig.Device.Pump();
        string name = _rig.Device.LogNames.ElementAt(index);
        byte[] old = [.. _rig.Device.Files[name]];
        _rig.Append(1, 1_001, 100);
        _rig.Device.Pump();
        FillFiles(3);
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files[name] = old;
        ShouldRefuse(disk, name);
    }

    [Fact]
    public void An_old_copy_of_the_newest_file_is_noticed_although_nothing_follows_it()
    {
        _rig.Append(1, 0, 100);
        _rig.Device.Pump();
        string name = _rig.Device.LogNames.First();
        byte[] old = [.. _rig.Device.Files[name]];
        _rig.Append(1, 1, 100);
        _rig.Device.Pump();
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files[name] = old;
        ShouldRefuse(disk, "old copy");
    }

    [Fact]
    public void Two_swapped_files_are_named()
    {
        FillFiles(2);
        SteppedLogDevice disk = _rig.Device.Copy();
        string[] names = [.. disk.LogNames.Take(2)];
        (disk.Files[names[0]], disk.Files[names[1]]) = (disk.Files[names[1]], disk.Files[names[0]]);
        ShouldRefuse(disk, names[0]);
    }

    [Fact]
    public void A_file_that_was_cut_is_named()
    {
        FillFiles(1);
        string name = _rig.Device.LogNames.First();
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files[name] = disk.Files[name][..^8192];
        ShouldRefuse(disk, "was truncated");
    }

    [Fact]
    public void A_missing_ledger_is_named_but_a_log_that_never_had_one_starts()
    {
        LogRig.TestEntry entry = _rig.Append(1, 0, 100);
        _rig.Device.Pump();
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files.Remove("ledger");
        ShouldRefuse(disk, "\"ledger\" is missing");

        foreach (string name in disk.LogNames)
        {
            TurnIntoVersion1(disk.Files[name]);
        }
        LogRig upgraded = _rig.Reopen(disk);
        upgraded.ShouldHaveRecovered(entry);
        upgraded.Device.Files.ShouldContainKey("ledger");
    }

    [Fact]
    public void A_ledger_whose_position_a_power_failure_destroyed_is_accepted()
    {
        LogRig.TestEntry entry = _rig.Append(1, 0, 100);
        _rig.Device.Pump();
        SteppedLogDevice disk = _rig.Device.Copy();
        disk.Files["ledger"].AsSpan(8192).Fill(0xAB);
        _rig.Reopen(disk).ShouldHaveRecovered(entry);
    }

    [Fact]
    public void One_entry_of_the_ledger_may_be_torn()
    {
        FillFiles(2);
        _rig.Durable.Count.ShouldBe(10);
        foreach (int block in (int[])[0, 4096])
        {
            SteppedLogDevice disk = _rig.Device.Copy();
            disk.Files["ledger"].AsSpan(block, 512).Fill(0xAB);
            _rig.Reopen(disk).ShouldHaveRecovered([.. _rig.Durable]);
        }
    }

    [Fact]
    public void Files_that_are_tiered_may_go()
    {
        FillFiles(3);
        LogRig.TestEntry untiered = _rig.Append(1, 15, 100);
        _rig.Device.Pump();
        _rig.Log.MarkTiered(1, 15);
        _rig.Groups[1] = new KnownGroup(15, 1_000, Deleted: false);
        _rig.Device.Pump();
        _rig.Device.LogNames.First().ShouldNotBe("0000000000000001.log");
        _rig.Reopen().ShouldHaveRecovered(untiered);
    }

    /// <summary>Appends until the log has this many more full files.</summary>
    private void FillFiles(int count)
    {
        for (int i = 0; i < count * 5; i++)
        {
            _rig.Append(1, i, 50_000);
            _rig.Device.Pump();
        }
    }

    private void ShouldRefuse(SteppedLogDevice disk, string message)
    {
        SteppedLogDevice looked = disk.Copy();
        BrokerException refused = Should.Throw<BrokerException>(() => _rig.Reopen(disk));
        refused.Code.ShouldBe(BrokerErrorCode.DataDamaged);
        refused.Message.ShouldContain(message);
        disk.Journal.ShouldBeEmpty();
        Verify(looked).ShouldContain(message);
    }

    /// <summary>Reads the log as <c>streamctl wal verify</c> does. Returns the fault that it finds.</summary>
    private static string Verify(SteppedLogDevice disk)
    {
        async Task<string> ReadAsync()
        {
            await using NodeLogInspector inspector = await NodeLogInspector.OpenAsync(disk, CancellationToken.None);
            await foreach (NodeLogFrameInfo frame in inspector.ReadFramesAsync(CancellationToken.None))
            {
                frame.IsWellFormed.ShouldBeTrue();
            }
            inspector.Verdict.ShouldBe(NodeLogVerdict.Corrupt);
            return inspector.Explanation;
        }
        try
        {
            return disk.Run(ReadAsync());
        }
        catch (BrokerException e)
        {
            return e.Message;
        }
    }

    private static void TurnIntoVersion1(byte[] file)
    {
        file[7] = 1;
        BinaryPrimitives.WriteUInt32BigEndian(file.AsSpan(80), Crc32C.Append(0, file.AsSpan(0, 80)));
    }
}
