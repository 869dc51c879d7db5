using StreamHouse.Client;
using StreamHouse.Hosting;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Services.Starting;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Starts the server on data folders with torn, corrupt, missing, outdated or foreign files. It refuses them by name or they are harmless, and no
/// object is ever deleted.
/// </summary>
public sealed class DamageTests(KilledServer killed) : FolderTest, IClassFixture<KilledServer>
{
    [Fact]
    public async Task Byte_flipped_in_acknowledged_log_is_refused_with_file_and_position()
    {
        await killed.CopyToAsync(Folder);
        string file = LogFiles().First(f => Find(f, "a-3") >= 0);
        long at = Find(file, "a-3");
        Flip(file, at);

        await using ServerProcess server = TestSite.Busy.In(Folder).LaunchProcess();

        (await server.WaitForExitAsync()).ShouldBe(ExitCode.DataRefused, server.Log);
        server.Log.ShouldContain(Path.GetFileName(file));
        server.Log.ShouldContain($"{at / 4096 * 4096}");
    }

    [Fact]
    public async Task Log_file_missing_or_old_is_refused_by_name_until_it_is_back()
    {
        await killed.CopyToAsync(Folder);
        string file;
        byte[] old;
        await using (ServerProcess later = await TestSite.Quiet.In(Folder).StartProcessAsync())
        {
            await Traffic.ProduceAsync(later, "a", "later", 5);
            file = LogFiles().First(f => Find(f, "later-4") >= 0);
            old = await File.ReadAllBytesAsync(file);
            await Traffic.ProduceAsync(later, "a", "last", 5);
            await later.KillAsync();
        }
        byte[] own = await File.ReadAllBytesAsync(file);

        File.Delete(file);
        (await RefusedAsync()).ShouldContain(Path.GetFileName(file));
        await File.WriteAllBytesAsync(file, old);
        (await RefusedAsync()).ShouldContain(Path.GetFileName(file));

        await File.WriteAllBytesAsync(file, own);
        await using EmbeddedServer again = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        (await Traffic.ReadAsync(again, "a")).ShouldBe([.. Traffic.Values("a", 10), .. Traffic.Values("later", 5), .. Traffic.Values("last", 5)]);
    }

    [Fact]
    public async Task Torn_end_of_the_log_is_cut_off_and_all_acknowledged_is_there()
    {
        await killed.CopyToAsync(Folder);
        string file = LogFiles().First(f => Find(f, "a-9") >= 0);
        // A half-written frame after all acknowledged records, as a crash leaves it.
        byte[] bytes = await File.ReadAllBytesAsync(file);
        int last = bytes.AsSpan().LastIndexOf("SHFR"u8);
        using (FileStream log = new(file, FileMode.Open, FileAccess.Write))
        {
            log.Position = last + 4096;
            log.Write(bytes.AsSpan(last, 40));
            log.Write(new byte[500]);
        }

        await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();

        (await Traffic.ReadAsync(server, "a")).ShouldBe(Traffic.Values("a", 10));
        await Traffic.ProduceAsync(server, "a", "more", 1);
        (await Traffic.ReadAsync(server, "a")).Count.ShouldBe(11);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Object_missing_or_damaged_fails_the_read_by_name_and_leaves_other_topics_alone(bool isMissing)
    {
        await FillAsync("a", "b");
        string file = Segments().First(f => Find(f, "a-0") >= 0);
        if (isMissing)
        {
            File.Delete(file);
        }
        else
        {
            Flip(file, Find(file, "a-0"));
        }

        await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(Traffic.ReadAsync(server, "a"));
        error.Code.ShouldBe(StreamHouseErrorCode.DataDamaged);
        error.Message.ShouldContain(Path.GetFileName(file));
        (await Traffic.ReadAsync(server, "b")).ShouldBe(Traffic.Values("b", 10));
        await Traffic.ProduceAsync(server, "a", "more", 1);
    }

    [Fact]
    public async Task Newest_object_missing_refuses_writes_there_by_name_and_others_go_on()
    {
        await FillAsync("bad", "good");
        await using (EmbeddedServer filled = await TestSite.Busy.In(Folder).StartEmbeddedAsync())
        {
            await Traffic.ProduceAsync(filled, "bad", "last", 1);
            await filled.StopAsync();
        }
        string newest = Segments().Single(f => Find(f, "last-0") >= 0);
        File.Delete(newest);

        await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(Traffic.ProduceAsync(server, "bad", "more", 1));
        error.Code.ShouldBe(StreamHouseErrorCode.DataDamaged);
        error.Message.ShouldContain(Path.GetFileName(newest));
        await Traffic.ProduceAsync(server, "good", "more", 500);
        (await Traffic.ReadAsync(server, "good")).Count.ShouldBe(510);
    }

    [Fact]
    public async Task Lost_metadata_is_refused_and_no_object_is_touched()
    {
        await FillAsync();
        string[] before = Segments();
        foreach (string file in Directory.GetFiles(Folder, "metadata.db*"))
        {
            File.Delete(file);
        }

        await RefusedAsync();

        Segments().ShouldBe(before);
    }

    // The milestones are checked first, because a repair must run before the node log is opened. Without them, the log is the evidence.
    [Theory]
    [InlineData(true, "was made by newer metadata than this")]
    [InlineData(false, "the metadata is older than the log")]
    public async Task Metadata_older_than_the_log_is_refused_by_name_and_works_again_with_its_own(bool hasMilestones, string evidence)
    {
        await killed.CopyToAsync(Folder);
        Dictionary<string, byte[]> old = ReadMetadata();
        await using (EmbeddedServer later = await TestSite.Busy.In(Folder).StartEmbeddedAsync())
        {
            await Traffic.ProduceAsync(later, "a", "later", 5);
            await later.StopAsync();
        }
        Dictionary<string, byte[]> own = ReadMetadata();
        string[] before = Segments();
        WriteMetadata(old);
        if (!hasMilestones)
        {
            Directory.Delete(Directory.GetDirectories(Folder, "history", SearchOption.AllDirectories).Single(), recursive: true);
        }

        string refusal = await RefusedAsync();
        refusal.ShouldContain(evidence);
        refusal.ShouldContain("Put back the newest copy of the metadata");
        Segments().ShouldBe(before);

        WriteMetadata(own);
        await using EmbeddedServer again = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        (await Traffic.ReadAsync(again, "a")).ShouldBe([.. Traffic.Values("a", 10), .. Traffic.Values("later", 5)]);
        await Traffic.ProduceAsync(again, "a", "more", 1);
        (await Traffic.ReadAsync(again, "a")).Count.ShouldBe(16);
    }

    [Fact]
    public async Task Metadata_older_than_the_objects_is_refused_by_name_and_accepted_only_when_told_to()
    {
        await FillAsync();
        Dictionary<string, byte[]> old = ReadMetadata();
        await using (EmbeddedServer later = await TestSite.Busy.In(Folder).StartEmbeddedAsync())
        {
            await Traffic.ProduceAsync(later, "a", "later", 5);
            await later.StopAsync();
        }
        Dictionary<string, byte[]> own = ReadMetadata();
        string[] before = Segments();
        WriteMetadata(old);

        for (int attempt = 0; attempt < 2; attempt++)
        {
            string refusal = await RefusedAsync();
            refusal.ShouldContain("was made by newer metadata than this");
            refusal.ShouldContain("Broker:AcceptOldMetadata");
        }
        Segments().ShouldBe(before);

        WriteMetadata(own);
        await using (EmbeddedServer again = await TestSite.Busy.In(Folder).StartEmbeddedAsync())
        {
            (await Traffic.ReadAsync(again, "a")).ShouldBe([.. Traffic.Values("a", 10), .. Traffic.Values("later", 5)]);
            await again.StopAsync();
        }

        WriteMetadata(old);
        await using (EmbeddedServer accepting = await TestSite.Busy.In(Folder).With("Broker:AcceptOldMetadata=true").StartEmbeddedAsync())
        {
            (await Traffic.ReadAsync(accepting, "a")).ShouldBe([.. Traffic.Values("a", 10), .. Traffic.Values("later", 5)]);
            await Traffic.ProduceAsync(accepting, "a", "more", 1);
            await accepting.StopAsync();
        }

        // This process's data is the newest from here on.
        await using EmbeddedServer last = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        (await Traffic.ReadAsync(last, "a")).ShouldBe([.. Traffic.Values("a", 10), .. Traffic.Values("later", 5), .. Traffic.Values("more", 1)]);
        before.ShouldBeSubsetOf(Segments());
    }

    [Fact]
    public async Task Metadata_of_a_newer_version_is_refused_and_works_again_with_its_own()
    {
        await FillAsync();
        SetVersion("INSERT INTO schema_version (version, applied_at) VALUES (1000, 0)");
        string refusal = await RefusedAsync();
        refusal.ShouldContain("1000");

        SetVersion("DELETE FROM schema_version WHERE version = 1000");

        await using EmbeddedServer again = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        (await Traffic.ReadAsync(again, "a")).ShouldBe(Traffic.Values("a", 10));
    }

    [Fact]
    public async Task Node_log_of_another_cluster_is_refused()
    {
        await killed.CopyToAsync(Folder);
        await using EmbeddedServer other = await TestSite.Busy.StartEmbeddedAsync();
        await other.StopAsync();
        Directory.Delete(Path.Combine(Folder, "wal"), recursive: true);
        Directory.Move(Path.Combine(other.DataFolder, "wal"), Path.Combine(Folder, "wal"));
        LogFiles().ShouldNotBeEmpty();

        string refusal = await RefusedAsync();
        refusal.ShouldContain("cluster");
    }

    [Fact]
    public async Task Objects_of_another_cluster_are_refused_and_stay()
    {
        await FillAsync();
        string[] before = Segments();
        await using EmbeddedServer other = await TestSite.Busy.StartEmbeddedAsync();
        await other.StopAsync();
        foreach (string name in new[] { "metadata.db", "metadata.db-wal", "metadata.db-shm", "wal" })
        {
            string from = Path.Combine(other.DataFolder, name);
            string to = Path.Combine(Folder, name);
            if (Directory.Exists(from))
            {
                Directory.Delete(to, recursive: true);
                Directory.Move(from, to);
            }
            else if (File.Exists(from))
            {
                File.Move(from, to, overwrite: true);
            }
        }

        await RefusedAsync();

        Segments().ShouldBe(before);
    }

    /// <summary>Writes ten acknowledged records to each object topic. The server stops cleanly, so that metadata.db is complete.</summary>
    private async Task FillAsync(params string[] topics)
    {
        await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        foreach (string topic in topics.DefaultIfEmpty("a"))
        {
            await Traffic.CreateAsync(server, topic, RecordDurability.Object);
            await Traffic.ProduceAsync(server, topic, topic, 10);
        }
        await server.StopAsync();
    }

    /// <summary>Returns the message with which a server refuses the folder.</summary>
    private async Task<string> RefusedAsync()
    {
        StreamHouseServerException refusal = await Should.ThrowAsync<StreamHouseServerException>(async () =>
        {
            await using EmbeddedServer server = await TestSite.Busy.In(Folder).StartEmbeddedAsync();
        });
        refusal.ExitCode.ShouldBe(ExitCode.DataRefused, refusal.Message);
        return refusal.Message;
    }

    private void SetVersion(string sql)
    {
        using SqlSession file = SqliteConnections.OpenWriter(new() { Path = Path.Combine(Folder, "metadata.db") }, TimeProvider.System);
        file.Execute(sql);
    }

    private Dictionary<string, byte[]> ReadMetadata() => Directory.GetFiles(Folder, "metadata.db*").ToDictionary(f => f, File.ReadAllBytes);

    private void WriteMetadata(Dictionary<string, byte[]> files)
    {
        foreach (string file in Directory.GetFiles(Folder, "metadata.db*"))
        {
            File.Delete(file);
        }
        foreach ((string file, byte[] bytes) in files)
        {
            File.WriteAllBytes(file, bytes);
        }
    }

    private string[] LogFiles() => [.. Directory.GetFiles(Path.Combine(Folder, "wal")).Order(StringComparer.Ordinal)];

    private string[] Segments() =>
        [.. Directory.GetFiles(Path.Combine(Folder, "objects"), "*.seg", SearchOption.AllDirectories).Order(StringComparer.Ordinal)];

    private static long Find(string file, string text) => File.ReadAllBytes(file).AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(text));

    private static void Flip(string file, long at)
    {
        using FileStream stream = new(file, FileMode.Open, FileAccess.ReadWrite);
        stream.Position = at;
        int value = stream.ReadByte();
        stream.Position = at;
        stream.WriteByte((byte)(value ^ 0x10));
    }
}
