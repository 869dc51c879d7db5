using Microsoft.Data.Sqlite;
using StreamHouse.Contracts;
using StreamHouse.Hosting.Clusters;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

/// <summary>A flipped bit in the metadata file of a single server or of a voter.</summary>
public sealed class PageChecksumTests : FolderTest
{
    // The value fills several pages, and its mark lies in one of the middle.
    private const string Fill = "CREATE TABLE t (v text); INSERT INTO t VALUES (hex(zeroblob(5000)) || 'mark' || hex(zeroblob(5000)))";
    private const string Find = "SELECT instr(v, 'mark') FROM t";

    [Fact]
    public async Task What_a_crash_has_left_survives_another_programs_checkpoint_but_a_flipped_bit_is_refused()
    {
        await using (SqliteMetadataFile live = Open("live"))
        {
            live.Writer.ExecuteOnce(Fill);
            Array.ForEach(["", "-wal"], suffix => File.Copy(PathOf("live") + suffix, PathOf("a") + suffix));
        }
        RunElsewhere("a", "PRAGMA wal_checkpoint(TRUNCATE)");
        await ShouldReadAsync("a");

        Flip("a");

        ShouldRefuse("a");
        Should.Throw<BrokerException>(() => SqliteExecutor.Open(new() { Path = PathOf("a") }, TimeProvider.System)).Message.ShouldContain("cluster rebuild");
    }

    [Fact]
    public async Task A_file_of_an_older_program_gets_checksums_and_a_change_by_hand_needs_a_vacuum()
    {
        RunElsewhere("a", $"PRAGMA journal_mode = WAL; {Fill}");
        await ShouldReadAsync("a");
        RunElsewhere("a", "INSERT INTO t VALUES ('by hand')");
        ShouldRefuse("a");

        RunElsewhere("a", "VACUUM");

        await ShouldReadAsync("a");
        Flip("a");
        ShouldRefuse("a");
    }

    [Fact]
    public async Task A_file_on_which_an_older_release_has_run_in_between_gets_new_checksums()
    {
        RunElsewhere("a", $"CREATE TABLE cluster AS SELECT 1 AS milestone; CREATE TABLE membership AS SELECT 1 AS version; {Fill}");
        await ShouldReadAsync("a");

        RunElsewhere("a", "UPDATE cluster SET milestone = 2; UPDATE membership SET version = 2");

        await ShouldReadAsync("a");
        Flip("a");
        ShouldRefuse("a");
    }

    [Fact]
    public async Task Damage_under_a_running_voter_fails_the_read_and_the_copy_and_is_reported()
    {
        RunElsewhere("a", Fill);
        await using SqliteMetadataFile file = Open("a");

        Flip("a");

        (await Should.ThrowAsync<BrokerException>(() => file.ReadAsync(s => s.Scalar(Find), Ct))).Message.ShouldContain("wrong checksum");
        (await Should.ThrowAsync<BrokerException>(file.CopyAsync)).Code.ShouldBe(BrokerErrorCode.DataDamaged);
        file.Damaged.IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public async Task Copies_travel_in_both_directions_between_an_older_voter_and_a_newer_one()
    {
        RunElsewhere("older", $"PRAGMA journal_mode = WAL; {Fill}");
        await using (SqliteMetadataFile newer = Open("newer"))
        {
            using IMetadataImage received = newer.CreateImage();
            received.Append(await File.ReadAllBytesAsync(PathOf("older"), Ct));
            newer.Install(received);
            (await newer.ReadAsync(s => s.Scalar(Find), Ct)).ShouldBe(10_001);

            using IMetadataImage sent = await newer.CopyAsync();
            byte[] bytes = new byte[sent.Bytes];
            sent.Read(0, bytes);
            await File.WriteAllBytesAsync(PathOf("older"), bytes, Ct);
        }

        RunElsewhere("older", "INSERT INTO t VALUES ('replayed')");
        await ShouldReadAsync("older");
        Flip("newer");
        ShouldRefuse("newer");
    }

    // SQLite would take the frame for the end of its log, and drop that commit and all later ones.
    [Fact]
    public async Task A_changed_byte_in_the_write_ahead_log_is_refused_but_a_torn_write_is_not()
    {
        const int Frame = 4120;
        await using SqliteMetadataFile live = Open("live");
        live.Writer.ExecuteOnce(Fill);
        live.Writer.ExecuteOnce("CREATE TABLE later (v text)");
        File.Copy(PathOf("live") + "-wal", PathOf("log"));
        byte[] log = await File.ReadAllBytesAsync(PathOf("log"), Ct);
        int last = log.Length - Frame;

        foreach (int at in (int[])[3, 17, 31, 35, last + 7, last + 9, last + 23, last + 100, log.Length - 1, log.AsSpan().IndexOf("mark"u8)])
        {
            byte[] changed = [.. log];
            changed[at] ^= (byte)(at % 2 == 0 ? 0xFF : 0x80);
            Crash(changed);
            ShouldRefuse("a");
            (await File.ReadAllBytesAsync(PathOf("a") + "-wal", Ct)).ShouldBe(changed);
        }

        Array.Clear(log, log.Length - 512, 512);
        Crash(log);
        await ShouldReadAsync("a");

        void Crash(byte[] content)
        {
            File.Copy(PathOf("live"), PathOf("a"), overwrite: true);
            File.WriteAllBytes(PathOf("a") + "-wal", content);
        }
    }

    // SQLite writes a frame's header and its page apart. A log that is used again may have an earlier version of that page there.
    [Fact]
    public async Task A_crash_that_leaves_an_earlier_version_of_a_page_in_the_write_ahead_log_is_no_damage()
    {
        await using SqliteMetadataFile live = Open("live");
        Array.ForEach([Fill, "CREATE TABLE c (v integer)", "INSERT INTO c VALUES (2)", "UPDATE c SET v = 3"], sql => live.Writer.ExecuteOnce(sql));
        Array.ForEach(["", "-wal"], suffix => File.Copy(PathOf("live") + suffix, PathOf("a") + suffix));
        byte[] log = await File.ReadAllBytesAsync(PathOf("a") + "-wal", Ct);
        Array.Copy(log, log.Length - 4120 - 4096, log, log.Length - 4096, 4096);
        await File.WriteAllBytesAsync(PathOf("a") + "-wal", log, Ct);

        await using SqliteMetadataFile file = Open("a");

        (await file.ReadAsync(s => s.Scalar("SELECT v FROM c"), Ct)).ShouldBe(2);
    }

    private string PathOf(string name) => Path.Combine(Folder, $"{name}.db");

    private SqliteMetadataFile Open(string name) => new(options: new() { Path = PathOf(name) }, TimeProvider.System);

    private void ShouldRefuse(string name) => Should.Throw<BrokerException>(() => Open(name)).Code.ShouldBe(BrokerErrorCode.DataDamaged);

    private async Task ShouldReadAsync(string name)
    {
        await using SqliteMetadataFile file = Open(name);
        (await file.ReadAsync(s => s.Scalar(Find), Ct)).ShouldBe(10_001);
    }

    private void RunElsewhere(string name, string sql)
    {
        SqliteNative.EnsureInitialized();
        using SqliteConnection connection = new($"Data Source={PathOf(name)};Pooling=False");
        connection.Open();
        using SqlSession session = new(connection, new SqliteDialect(name, TimeProvider.System));
        session.ExecuteOnce(sql);
    }

    private void Flip(string name)
    {
        using FileStream file = new(PathOf(name), FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        byte[] bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        file.Position = bytes.AsSpan().IndexOf("mark"u8);
        file.WriteByte((byte)('m' ^ 1));
    }
}
