using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Checking;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Tests.Metadata;

/// <summary>The check of a SQLite file that a crash has left, or that comes from a backup.</summary>
public sealed class DatabaseCheckTests : FolderTest
{
    [Fact]
    public async Task The_log_that_a_crash_has_left_is_read_and_stays()
    {
        SqliteOptions crashed = Named("crashed.db");
        string[] suffixes = ["", "-wal"];
        using (SqlSession session = SqliteConnections.OpenWriter(Named("live.db"), TimeProvider.System))
        {
            Migrations.Apply(session);
            Array.ForEach(suffixes, suffix => File.Copy(Named("live.db").Path + suffix, crashed.Path + suffix));
        }
        byte[] before = Contents();

        await using (DatabaseCheck check = await DatabaseCheck.RunAsync(crashed, Ct))
        {
            check.Findings[^1].Detail.ShouldContain("current version");
        }

        Contents().ShouldBe(before);

        byte[] Contents() => [.. suffixes.SelectMany(suffix => File.ReadAllBytes(crashed.Path + suffix))];
    }

    [Theory]
    [InlineData(2, false, StoreVerdict.Holds)]
    [InlineData(3, false, StoreVerdict.Fails)]
    [InlineData(3, true, StoreVerdict.Warning)]
    public async Task A_backup_of_an_earlier_release_is_compared_with_the_milestones(long stored, bool acceptsOld, StoreVerdict expected)
    {
        SqliteOptions options = Named("metadata.db");
        Guid cluster = Guid.NewGuid();
        using (SqlSession session = SqliteConnections.OpenWriter(options, TimeProvider.System))
        {
            Migrations.Apply(session);
            ClusterSql.GetOrCreate(session, cluster);
            session.Execute("UPDATE cluster SET milestone = 2");
            session.Execute("DELETE FROM schema_version WHERE version >= @first", ("@first", (long)Migrations.WithOwner));
        }
        using FolderObjectStore objects = new(new FolderStoreOptions { Path = Path.Combine(Folder, "objects") });
        await ClusterMarker.VerifyOrCreateAsync(objects, cluster, manifestHasObjects: false, allowOtherClusters: false, DateTimeOffset.UnixEpoch, Ct);
        await objects.PutAsync(SegmentKeys.Milestone(cluster, stored), ["{}"u8.ToArray()], Ct);

        await using DatabaseCheck check = await DatabaseCheck.RunAsync(options, Ct);
        StoreFinding finding = await check.CheckOwnerAsync(objects, allowOtherClusters: false, _ => acceptsOld, Ct);

        finding.Verdict.ShouldBe(expected, finding.ToString());
        finding.Advice.Contains("AcceptOldMetadata", StringComparison.Ordinal).ShouldBe(stored > 2);
    }

    private SqliteOptions Named(string file) => new() { Path = Path.Combine(Folder, file) };
}
