using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Checking;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Objects;

namespace StreamHouse.Tests.Metadata;

/// <summary>The check of the stores upgrades no schema, so it meets the tables of older versions.</summary>
public sealed class CheckBeforeUpgradeTests
{
    [Fact]
    public async Task A_SQLite_file_that_names_no_owner_yet_passes()
    {
        using TemporaryMetadataFile file = new();
        SqliteOptions options = file.Options;
        HookedObjectStore objects = new();
        await using (SqlMetadataStore store = await SqlMetadataStore.OpenSqliteAsync(options, TimeProvider.System, Ct))
        {
            (Guid cluster, _) = await store.GetOrCreateClusterAsync(Guid.NewGuid(), Ct);
            await ClusterMarker.VerifyOrCreateAsync(objects, cluster, false, false, DateTimeOffset.UnixEpoch, Ct);
            await store.Executor.WriteAsync(
                s => s.Execute("ALTER TABLE cluster DROP COLUMN identity") + s.Execute("DELETE FROM schema_version WHERE version > 20"), Ct);
        }

        await using DatabaseCheck check = await DatabaseCheck.RunAsync(options, Ct);
        StoreFinding owner = await check.CheckOwnerAsync(objects, allowOtherClusters: false, _ => false, Ct);

        check.Findings.ShouldAllBe(finding => finding.Verdict == StoreVerdict.Holds);
        owner.Verdict.ShouldBe(StoreVerdict.Holds, owner.Detail);
    }
}
