using StreamHouse.Raft.Hosting.Groups;
using StreamHouse.Raft.Hosting.Logs;

namespace StreamHouse.Raft.Tests.Hosting;

public sealed class FileLogTests : FolderTest
{
    private const int FileBytes = 32 << 10;
    private const int Slot = FrameHeader.AlignmentBytes;

    private string[] Files => [.. Directory.GetFiles(Folder, "*.log").Order(StringComparer.Ordinal)];

    [Fact]
    public void Random_writes_of_many_groups_survive_restarts()
    {
        Random random = new(17);
        Dictionary<long, (long Snapshot, List<long> Terms, long Vote)> model = [];
        for (int run = 0; run < 8; run++)
        {
            using FileLog log = new(Folder, FileBytes);
            log.Recover().OrderBy(g => g.Id)
                .Select(g => $"{g.Id} {g.Snapshot.Index} {string.Join(',', g.Entries.Select(e => e.Term))} {g.State.Detail}")
                .ShouldBe(model.OrderBy(g => g.Key).Select(g => $"{g.Key} {g.Value.Snapshot} {string.Join(',', g.Value.Terms)} {g.Value.Vote}"));
            for (int write = 0; write < 15; write++)
            {
                log.Write([.. Enumerable.Range(0, 6).Select(_ => Next(1 + random.Next(1 + random.Next(12))))]);
            }
        }
        Path.GetFileName(Files[0]).ShouldNotBe("0000000000000001.log");

        LogRecord Next(long group)
        {
            bool isNew = model.TryAdd(group, (0, [], 0));
            (long snapshot, List<long> terms, long vote) = model[group];
            int number = random.Next(1, 1000), kept = random.Next(terms.Count + 1);
            switch (isNew ? 0 : random.Next(20))
            {
                case 0:
                    model[group] = (snapshot + kept, [], vote);
                    return new(group, LogRecordKind.Snapshot, 1, snapshot + kept, 0, new byte[number]);
                case 1:
                    model[group] = (snapshot + kept, terms[kept..], vote);
                    return new(group, LogRecordKind.Compaction, 1, snapshot + kept, 0, new byte[number]);
                case < 5:
                    model[group] = (snapshot, terms, number);
                    return new(group, LogRecordKind.State, 1, 0, number, default);
                case var choice:
                    model[group] = (snapshot, terms = [.. choice == 5 ? terms[..kept] : terms, number], vote);
                    return new(group, LogRecordKind.Entry, number, snapshot + terms.Count, 0, new byte[number]);
            }
        }
    }

    [Fact]
    public void An_erasure_leaves_no_dropped_entry_in_any_file_and_keeps_the_others()
    {
        byte[] secret = [.. "secret"u8, .. new byte[FileBytes / 4]];
        using (FileLog log = new(Folder, FileBytes) { Erasure = new(TimeSpan.Zero, TimeProvider.System) })
        {
            log.Recover();
            log.Write([new(1, LogRecordKind.Snapshot, 1, 0, 0, default), new(2, LogRecordKind.Snapshot, 1, 0, 0, default)]);
            for (int index = 1; index <= 20; index++)
            {
                log.Write([new(1, LogRecordKind.Entry, 1, index, 0, secret), new(2, LogRecordKind.Entry, 1, index, 0, "kept"u8.ToArray())]);
                log.Write([new(1, LogRecordKind.Compaction, 1, index, 0, default)]);
            }

            Enumerable.Range(0, 20).Select(_ => log.Tidy()).ShouldContain(false);
        }

        Directory.GetFiles(Folder).Where(file => File.ReadAllBytes(file).AsSpan().IndexOf("secret"u8) >= 0).ShouldBeEmpty();
        using FileLog again = new(Folder, FileBytes);
        again.Recover().OrderBy(group => group.Id).Select(group => group.Entries.Count).ShouldBe([0, 20]);
    }

    [Fact]
    public void Checksum_of_a_frame_is_combined_from_those_of_verified_entries()
    {
        Random random = new(5);
        int[] sizes = [2048, 2049, 0, 70_001, 3000, 9];
        LogRecord[] records = [.. sizes.Select((size, i) =>
        {
            byte[] data = new byte[size];
            random.NextBytes(data);
            return GroupRecords.Of(1, Raft.Entry.Create(i + 1, 7 + i, i == 4 ? EntryKind.Membership : EntryKind.Command, data));
        })];
        using (FileLog log = new(Folder, FileBytes) { HasVerifiedEntries = true })
        {
            log.Recover();
            log.Write([Image(1) with { Payload = new byte[5000] }, .. records]);
        }

        Recover().Entries.Select(e => Convert.ToHexString(e.Payload.Span)).ShouldBe(records.Select(e => Convert.ToHexString(e.Payload.Span)));
    }

    [Fact]
    public void Entry_that_changes_between_its_check_and_its_write_is_damage_at_the_next_start()
    {
        byte[] data = new byte[3000];
        LogRecord record = GroupRecords.Of(1, Raft.Entry.Create(1, 1, EntryKind.Command, data));
        using (FileLog log = new(Folder, FileBytes) { HasVerifiedEntries = true })
        {
            log.Recover();
            data[1500] ^= 1;
            log.Write([Image(1), record]);
        }

        Should.Throw<InvalidDataException>(Recover).Message.ShouldContain("damaged frame");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Old_entry_that_changes_in_memory_and_is_copied_forward_does_no_harm_after_its_group_is_removed(bool hasVerifiedEntries)
    {
        byte[] data = new byte[3000];
        using (FileLog log = new(Folder, FileBytes) { HasVerifiedEntries = hasVerifiedEntries })
        {
            log.Recover();
            log.Write([Image(1), GroupRecords.Of(1, Raft.Entry.Create(1, 1, EntryKind.Command, data))]);
            data[1500] ^= 1;
            for (string first = Files[0]; Files[0] == first;)
            {
                log.Write([Image(2)]);
            }
            log.Write([new(1, LogRecordKind.Removal, 0, 0, 0, default)]);
        }

        Recover().Id.ShouldBe(2);
    }

    [Fact]
    public void Frame_has_the_documented_bytes()
    {
        using (FileLog log = Open())
        {
            log.Write([Image(7), new(7, LogRecordKind.Entry, 2, 1, 3, "hi"u8.ToArray())]);
        }
        byte[] frame = File.ReadAllBytes(Files[0])[Slot..];

        Convert.ToHexString(frame, 0, 8).ShouldBe("5348524C02020000");
        Convert.ToHexString(frame, 16, 8).ShouldBe("00100000" + "79000000");
        Convert.ToHexString(frame, 32, 8).ShouldBe("0100000000000000");
        Convert.ToHexString(frame, 114, 39).ShouldBe(
            "0200000001" + "0700000000000000" + "0200000000000000" + "0100000000000000" + "03000000000000006869");
        BitConverter.ToUInt32(frame, 24).ShouldBe(FrameHeader.Checksum(frame.AsSpan(32, 0x79)));
        FrameHeader.Checksum("123456789"u8).ShouldBe(0xE3069283);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(512)]
    [InlineData(Slot)]
    public void Torn_last_write_is_dropped_and_the_log_continues(int lostSector)
    {
        WriteEntries(2, payloadBytes: 5000);
        // The last frame is in slots 4 and 5. A write that never finished has no end mark behind it.
        Change(Files[0], bytes =>
        {
            bytes.AsSpan((4 * Slot) + lostSector, 512).Clear();
            bytes.AsSpan(6 * Slot).Clear();
        });

        using (FileLog log = new(Folder, FileBytes))
        {
            log.Recover().Single().Entries.Count.ShouldBe(1);
            log.Write([Entry(2, 10)]);
        }

        Recover().Entries.Select(e => e.Payload.Length).ShouldBe([5000, 10]);
    }

    [Fact]
    public void Flipped_bit_anywhere_in_a_synced_frame_refuses_the_start()
    {
        WriteEntries(8, payloadBytes: 3);
        Files.Length.ShouldBe(2);
        foreach ((string file, int slot, int length) in new[] { (Files[0], 0, 48), (Files[0], 6, 80), (Files[0], 7, 32), (Files[1], 3, 80) })
        {
            for (int at = slot * Slot; at < (slot * Slot) + length; at += 3)
            {
                Change(file, bytes => bytes[at] ^= 4);
                Should.Throw<InvalidDataException>(Recover, $"byte {at}").Message.ShouldContain(file);
                Change(file, bytes => bytes[at] ^= 4);
            }
        }
        Recover().Entries.Count.ShouldBe(8);
    }

    [Fact]
    public void Frame_that_recovery_has_served_is_protected_like_a_synced_one()
    {
        WriteEntries(1, payloadBytes: 3);
        Change(Files[0], bytes => bytes.AsSpan(3 * Slot).Clear());
        Recover().Entries.Count.ShouldBe(1);

        Change(Files[0], bytes => bytes[(2 * Slot) + 50] ^= 1);

        Should.Throw<InvalidDataException>(Recover).Message.ShouldContain($"at byte {2 * Slot}");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void Missing_file_refuses_the_start(int lost)
    {
        WriteEntries(8, payloadBytes: 5000);
        Files.Length.ShouldBe(3);
        string file = Files[lost];
        File.Delete(file);

        Should.Throw<InvalidDataException>(Recover).Message.ShouldContain($"{file} is missing");
    }

    [Fact]
    public void Shortened_file_refuses_the_start()
    {
        WriteEntries(3, payloadBytes: 3);
        File.WriteAllBytes(Files[0], File.ReadAllBytes(Files[0])[..(3 * Slot)]);

        Should.Throw<InvalidDataException>(Recover).Message.ShouldContain("cut short");
    }

    [Fact]
    public void Crash_while_a_new_file_is_started_loses_nothing()
    {
        WriteEntries(2, payloadBytes: 3);
        LogFile.Create(Folder, 2, FileBytes).Dispose();
        File.WriteAllText(Path.Combine(Folder, LogFile.UnfinishedName), "half");

        Recover().Entries.Count.ShouldBe(2);
        Files.Length.ShouldBe(1);
    }

    /// <summary>If the mark were only in the page cache, a later power failure would make the new file look like damage.</summary>
    [Fact]
    public void Continued_mark_is_written_again_if_the_crash_may_have_come_before_its_sync()
    {
        WriteEntries(2, payloadBytes: 3);
        var first = ScannedFile.Read(Files[0], 1, _ => { });
        LogFile.Create(Folder, 2, FileBytes).Dispose();
        using (var file = LogFile.Open(Files[0], first.Salt, first.End))
        {
            file.MarkContinued();
        }
        File.SetLastWriteTimeUtc(Files[0], DateTime.UnixEpoch);

        Recover().Entries.Count.ShouldBe(2);

        File.GetLastWriteTimeUtc(Files[0]).ShouldNotBe(DateTime.UnixEpoch);
        Recover().Entries.Count.ShouldBe(2);
    }

    [Fact]
    public void Slow_group_is_copied_forward_and_pins_no_file()
    {
        using (FileLog log = Open())
        {
            log.Write([Image(1), Image(2), Entry(1, 9) with { Group = 2 }, new(2, LogRecordKind.State, 5, 1, 3, default)]);
            for (int index = 1; index <= 60; index++)
            {
                log.Write([Entry(index, 7000), new(1, LogRecordKind.Compaction, 1, index, 0, default)]);
                Files.Length.ShouldBeLessThanOrEqualTo(4);
            }
        }

        using FileLog again = new(Folder, FileBytes);
        StoredGroup slow = again.Recover().Single(g => g.Id == 2);
        (slow.Entries.Single().Payload.Length, slow.State.Term, slow.State.Detail).ShouldBe((9, 5, 3));
    }

    [Fact]
    public void Compaction_writes_the_documented_bytes_and_none_of_the_remaining_entries()
    {
        using (FileLog log = Open())
        {
            log.Write([Image(1), new(1, LogRecordKind.Label, 0, 7, 0, "n"u8.ToArray()), Entry(1, 500), Entry(2, 500), Image(2)]);
            log.Write([new(1, LogRecordKind.Compaction, 1, 1, 9, "s"u8.ToArray()), Image(2) with { Kind = LogRecordKind.Removal }]);
        }
        byte[] frame = File.ReadAllBytes(Files[0])[(2 * Slot)..];

        const string Zero = "0000000000000000", One = "0100000000000000";
        Convert.ToHexString(frame, 32, BitConverter.ToInt32(frame, 20)).ShouldBe(
            $"{One}0100000004{One}{One}{One}090000000000000073" + $"0000000002{One}{Zero}{Zero}{Zero}" +
            $"0100000005{One}{Zero}0700000000000000{Zero}6E" + $"00000000060200000000000000{Zero}{Zero}{Zero}");
        Recover().Entries.Single().Index.ShouldBe(2);
    }

    [Fact]
    public void Entries_outlive_the_file_with_the_snapshot_that_came_before_them()
    {
        WriteEntries(8, payloadBytes: 5000);
        using (FileLog log = Open())
        {
            log.Write([new(1, LogRecordKind.State, 5, 1, 3, default), new(1, LogRecordKind.Compaction, 1, 4, 0, default)]);
        }

        Path.GetFileName(Files[0]).ShouldBe("0000000000000002.log");
        Recover().Entries.Select(e => e.Index).ShouldBe([5, 6, 7, 8]);
        Recover().State.Term.ShouldBe(5);
    }

    /// <summary>Version 1 has the same frames, and only the kinds of records that this test writes first.</summary>
    [Fact]
    public void Log_of_version_1_opens_and_continues_in_a_file_of_version_2()
    {
        WriteEntries(2, payloadBytes: 3);
        Change(Files[0], bytes =>
        {
            for (int at = 0; FrameHeader.ReadAt(bytes, at) is { } header; at += Slot)
            {
                (header with { Version = 1 }).WriteTo(bytes.AsSpan(at));
            }
        });

        using (FileLog log = Open())
        {
            log.Write([new(1, LogRecordKind.Compaction, 1, 1, 0, default), Entry(3, 3)]);
        }

        Files.Select(file => (int)File.ReadAllBytes(file)[4]).ShouldBe([1, 2]);
        Recover().Entries.Select(e => e.Index).ShouldBe([2, 3]);
    }

    [Fact]
    public void File_that_is_used_again_shows_none_of_its_former_frames()
    {
        WriteEntries(6, payloadBytes: 3);
        using (FileLog log = Open())
        {
            log.Write([new(1, LogRecordKind.Compaction, 1, 6, 0, default), Entry(7, FileBytes)]);
            Directory.GetFiles(Folder, "*.spare").Length.ShouldBe(1);
            log.Write([Entry(8, 3)]);
            Directory.GetFiles(Folder, "*.spare").ShouldBeEmpty();
        }

        FrameHeader.ReadAt(File.ReadAllBytes(Files[^1]), 4 * Slot).ShouldNotBeNull();
        Recover().Entries.Select(e => e.Index).ShouldBe([7, 8]);
    }

    [Fact]
    public void Write_may_have_more_pieces_than_one_system_call_takes()
    {
        using (FileLog log = Open())
        {
            log.Write([Image(1), .. Enumerable.Range(1, 1500).Select(index => Entry(index, 2000 + index))]);
        }

        Recover().Entries.Select(e => e.Payload.Length).ShouldBe(Enumerable.Range(2001, 1500));
    }

    [Fact]
    public void Folder_takes_one_log_at_a_time()
    {
        using FileLog first = Open();
        using FileLog second = new(Folder);

        Should.Throw<IOException>(second.Recover).Message.ShouldContain("cannot be locked");
    }

    [Fact]
    public void Log_takes_nothing_after_a_failed_write()
    {
        using FileLog log = Open();
        log.Write([Image(1), Entry(1, FileBytes)]);
        Directory.CreateDirectory(Path.Combine(Folder, LogFile.UnfinishedName));
        Should.Throw<UnauthorizedAccessException>(() => log.Write([Entry(2, 1)]));
        Directory.Delete(Path.Combine(Folder, LogFile.UnfinishedName));

        Should.Throw<InvalidOperationException>(() => log.Write([Entry(2, 1)]));
    }

    private static LogRecord Image(long group) => new(group, LogRecordKind.Snapshot, 0, 0, 0, default);

    private static LogRecord Entry(long index, int bytes) => new(1, LogRecordKind.Entry, 1, index, 0, Enumerable.Repeat((byte)'x', bytes).ToArray());

    private static void Change(string file, Action<byte[]> change)
    {
        byte[] bytes = File.ReadAllBytes(file);
        change(bytes);
        using FileStream stream = File.OpenWrite(file);
        stream.Write(bytes);
    }

    private FileLog Open()
    {
        FileLog log = new(Folder, FileBytes);
        log.Recover();
        return log;
    }

    private StoredGroup Recover()
    {
        using FileLog log = new(Folder, FileBytes);
        return log.Recover().Single();
    }

    /// <summary>Writes the image into slot 1, and then one frame for each entry.</summary>
    private void WriteEntries(int count, int payloadBytes)
    {
        using FileLog log = Open();
        log.Write([Image(1)]);
        for (int index = 1; index <= count; index++)
        {
            log.Write([Entry(index, payloadBytes)]);
        }
    }
}
