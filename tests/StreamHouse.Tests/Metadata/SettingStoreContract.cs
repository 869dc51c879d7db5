using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Security;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Metadata;

/// <summary>Settings of the whole cluster, and those in which its processes must agree.</summary>
public abstract class SettingStoreContract : MetadataStoreContract
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task Changes_of_settings_reach_the_processes_that_follow()
    {
        long before = (await Store.ReadChangesAsync(0, Ct)).Version;
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "1", ["b"] = "2" }, Ct);
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "3", ["b"] = null }, Ct);

        (await Store.ReadChangesAsync(before, Ct)).Settings.ShouldBe(new Dictionary<string, string> { ["a"] = "3" });
        (await Store.ReadSettingsAsync(Ct)).ShouldBe(new Dictionary<string, string> { ["a"] = "3" });
    }

    [Fact]
    public async Task A_process_reads_only_the_changed_settings_unless_it_is_far_behind()
    {
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "1", ["b"] = "2", ["c"] = "3" }, Ct);
        long before = (await Store.ReadSettingChangesAsync(0, Ct)).Version;

        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "4" }, Ct);
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["b"] = null }, Ct);

        ClusterChanges changes = await Store.ReadChangesAsync(before, Ct);
        changes.Settings.ShouldBeNull();
        changes.ChangedSettings.ShouldBe(new Dictionary<string, string?> { ["a"] = "4", ["b"] = null });
        await Task.WhenAll(Enumerable.Range(0, SettingJournal.VersionsMax + 10)
            .Select(_ => Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "5" }, Ct)));
        (await Store.ReadChangesAsync(before, Ct)).Settings.ShouldBe(new Dictionary<string, string> { ["a"] = "5", ["c"] = "3" }, ignoreOrder: true);
        (await Sql.ReadAsync(s => s.Scalar("SELECT count(*) FROM cluster_settings")!.Value, Ct)).ShouldBeLessThan(SettingJournal.VersionsMax + 5);
    }

    [Fact]
    public async Task Beside_a_server_of_the_last_release_all_settings_are_read()
    {
        await Store.RegisterSessionAsync(Process(1, "old", "bucket") with { Version = "0.6.0" }, Ttl, Ct);
        await Store.ChangeSettingsAsync(new Dictionary<string, string?> { ["a"] = "1" }, Ct);
        long before = (await Store.ReadChangesAsync(0, Ct)).Version;

        // That release notes no changes.
        await Sql.WriteAsync(s => ClusterVersion.Raise(s) + s.Execute("UPDATE cluster_settings SET value = '2' WHERE name = 'a'"), Ct);
        (await Store.ReadChangesAsync(before, Ct)).Settings.ShouldNotBeNull()["a"].ShouldBe("2");
        await Store.RegisterSessionAsync(Process(2, "old", "bucket") with { Version = "0.7.0" }, Ttl, Ct);

        (await Store.ReadChangesAsync(before, Ct)).Settings.ShouldNotBeNull()["a"].ShouldBe("2");
    }

    [Fact]
    public async Task A_process_reads_only_the_changed_rules_if_each_version_has_noted_them()
    {
        var rules = (IAccessStore)Store;
        await rules.TryChangeAccessAsync(0, new Dictionary<string, string?> { ["a"] = "1", ["b"] = "2", ["c"] = "3" }, Ct);
        await rules.TryChangeAccessAsync(1, new Dictionary<string, string?> { ["a"] = "4" }, Ct);
        await rules.TryChangeAccessAsync(2, new Dictionary<string, string?> { ["b"] = null }, Ct);

        (await rules.ReadAccessAsync(1, takesChanges: true, Ct))!.Changed.ShouldBe(new Dictionary<string, string?> { ["a"] = "4", ["b"] = null }, true);
        (await rules.ReadAccessAsync(1, takesChanges: null, Ct))!.ById.Count.ShouldBe(2, "an older server takes the answer for all rules");
        (await Store.ReadSettingsAsync(Ct)).ShouldBeEmpty();

        // An older server notes no changes.
        await Sql.WriteAsync(s => s.Execute("UPDATE access_version SET version = 4") + s.Execute("DELETE FROM access_rules WHERE id = 'c'"), Ct);
        await rules.TryChangeAccessAsync(4, new Dictionary<string, string?> { ["a"] = "5" }, Ct);
        (await rules.ReadAccessAsync(3, takesChanges: true, Ct))!.ById.ShouldBe(new Dictionary<string, string> { ["a"] = "5" });
    }

    [Fact]
    public async Task Access_rules_change_only_from_the_version_that_the_writer_knows()
    {
        var rules = (IAccessStore)Store;
        (await rules.ReadAccessAsync(0, takesChanges: false, Ct)).ShouldBeNull();

        (await rules.TryChangeAccessAsync(0, new Dictionary<string, string?> { ["a"] = "1", ["b"] = "2" }, Ct)).ShouldBeTrue();
        (await rules.TryChangeAccessAsync(0, new Dictionary<string, string?> { ["c"] = "late" }, Ct)).ShouldBeFalse();
        (await rules.TryChangeAccessAsync(1, new Dictionary<string, string?> { ["a"] = "3", ["b"] = null }, Ct)).ShouldBeTrue();
        (await rules.TryChangeAccessAsync(2, new Dictionary<string, string?> { ["missing"] = null }, Ct)).ShouldBeTrue();

        AccessDocuments stored = (await rules.ReadAccessAsync(0, takesChanges: false, Ct)).ShouldNotBeNull();
        stored.Version.ShouldBe(3);
        stored.ById.ShouldBe(new Dictionary<string, string> { ["a"] = "3" });
        (await rules.ReadAccessAsync(3, takesChanges: false, Ct)).ShouldBeNull();
    }

    [Fact]
    public async Task Schemas_change_only_from_the_known_revision_and_are_read_in_pages_with_their_removals()
    {
        var schemas = (ISchemaStore)Store;
        string large = new('ü', 600_000);

        (await schemas.TryChangeSchemasAsync(0, 2, [new("a", "1"), new("b", large), new("c", "3")], Ct)).ShouldBeTrue();
        (await schemas.TryChangeSchemasAsync(0, 9, [new("d", "late")], Ct)).ShouldBeFalse();
        (await schemas.TryChangeSchemasAsync(3, 2, [new("a", null)], Ct)).ShouldBeTrue();

        SchemaPage first = await schemas.ReadSchemasAsync(0, Ct), second = await schemas.ReadSchemasAsync(first.Through, Ct);
        first.Documents.ShouldBe([new("b", large)]);
        second.Documents.ShouldBe([new("c", "3"), new("a", null)]);
        (second.Revision, second.Through, second.LastId).ShouldBe((4, 4, 2));
        (await schemas.ReadSchemasAsync(4, Ct)).Documents.ShouldBeEmpty();
    }

    [Fact]
    public async Task Each_change_of_the_schemas_calls_for_a_checkpoint()
    {
        List<ChangeMarks> marks = [await ReadMarksAsync()];
        foreach (string? document in new[] { "1", "2", null })
        {
            (await ((ISchemaStore)Store).TryChangeSchemasAsync(marks.Count - 1, 1, [new("a", document)], Ct)).ShouldBeTrue();
            marks.Add(await ReadMarksAsync());
        }

        marks.ShouldBeUnique();
        (await ReadMarksAsync()).ShouldBe(marks[^1]);

        async Task<ChangeMarks> ReadMarksAsync() => (await Store.ReadRecoveryAsync(withChanges: true, Ct)).Changes!.Marks;
    }

    [Fact]
    public async Task A_process_with_other_settings_than_those_that_run_is_refused_by_name()
    {
        await Store.RegisterSessionAsync(Process(1, "a", "bucket-1"), Ttl, Ct);

        BrokerException refused = await Should.ThrowAsync<BrokerException>(Store.RegisterSessionAsync(Process(2, "b", "bucket-2"), Ttl, Ct));

        refused.Code.ShouldBe(BrokerErrorCode.InvalidConfig);
        refused.Message.ShouldContain("agent 'a'");
        refused.Message.ShouldContain("S3:Bucket is 'bucket-2' here and 'bucket-1' there.");
        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task The_last_process_can_come_back_with_other_settings()
    {
        await Store.RegisterSessionAsync(Process(1, "a", "bucket-1"), Ttl, Ct);

        await Store.RegisterSessionAsync(Process(2, "a", "bucket-2"), Ttl, Ct);

        (await Store.ListNodesAsync(Ct)).ShouldHaveSingleItem().Incarnation.ShouldBe(Id(2));
    }

    private static Session Process(int id, string agent, string bucket) => new(Id(id), agent, new Dictionary<string, string>())
    {
        SharedSettings = new Dictionary<string, string> { ["S3:Bucket"] = bucket },
    };
}
