using StreamHouse.Client;
using StreamHouse.IntegrationTests.Deploying;
using StreamHouse.IntegrationTests.Objects;
using StreamHouse.IntegrationTests.Recovery;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Registry;

/// <summary>The schemas survive kills. Backups, rebuilds and migrations carry them.</summary>
public sealed class RegistryRecoveryTests(S3Gateway gateway)
{
    private static readonly SchemaDefinition Kept = new(SchemaType.Avro, "\"int\""), Lost = new(SchemaType.Avro, "\"long\"");

    [Fact]
    public async Task Registration_and_deletion_survive_a_kill_right_after_their_response()
    {
        await using ServerProcess first = await TestSite.Busy.StartProcessAsync();
        await using StreamHouseClient before = new(first.Grpc.ToString());
        int id = (await before.Schemas.RegisterAsync("s", Kept)).Schema.Id;
        await first.KillAsync();

        await using ServerProcess second = await TestSite.Busy.In(first.DataFolder).StartProcessAsync();
        await using StreamHouseClient between = new(second.Grpc.ToString());
        (await between.Schemas.GetAsync(id)).Definition.Text.ShouldBe(Kept.Text);
        await between.Schemas.DeleteSubjectAsync("s");
        await between.Schemas.DeleteSubjectAsync("s", permanent: true);
        await second.KillAsync();

        await using EmbeddedServer third = await TestSite.Busy.In(first.DataFolder).StartEmbeddedAsync();
        await using StreamHouseClient after = new(third.Grpc.ToString());
        SchemaVersionInfo next = (await after.Schemas.RegisterAsync("s", Lost)).Schema;
        (next.Version, next.Id).ShouldBe((1, id + 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_has_the_schemas_of_its_checkpoint_and_does_not_use_later_ids_again(bool fromBackup)
    {
        await using RecoveryRig rig = await RecoveryRig.StartAsync();
        await using StreamHouseClient before = rig.Servers.Connect("a");
        await before.Schemas.RegisterAsync("s", Kept);
        await before.Schemas.ConfigureAsync("s", new() { Compatibility = "NONE" });
        await rig.TimeOfAsync(fromBackup ? $"backup create --to {rig.Vault}" : "checkpoint create");
        string[] checkpoints = rig.ListCheckpointFiles();
        int lost = (await before.Schemas.RegisterAsync("s", Lost)).Schema.Id;
        await rig.LoseDatabaseAsync(checkpoints);
        string name = fromBackup ? "b" : "a";

        await rig.RunAsync($"cluster {(fromBackup ? $"restore --from {rig.Vault}" : "rebuild")} --data-dir {rig.PathOf(name)}");

        await rig.StartSingleAsync(name);
        await using StreamHouseClient after = rig.Servers.Connect(name);
        (await after.Schemas.GetVersionAsync("s")).Definition.Text.ShouldBe(Kept.Text);
        (await after.Schemas.RegisterAsync("s", new(SchemaType.Avro, "\"string\""))).Schema.Id.ShouldBeGreaterThan(100_000);
        (await after.Schemas.ImportAsync(new("s", 3, lost, Lost))).ShouldBeTrue();
    }

    [Fact]
    [Long("It starts a fleet of its own.")]
    public async Task Migration_to_a_fleet_carries_the_schemas_and_cannot_be_undone_after_a_new_one()
    {
        await using EmbeddedServer single = await TestSite.Busy.StartEmbeddedAsync();
        await using (StreamHouseClient client = new(single.Grpc.ToString()))
        {
            await client.Schemas.RegisterAsync("s", Kept);
        }
        await single.StopAsync();
        await using MigrationRig rig = await MigrationRig.CreateAsync(gateway, single.DataFolder);

        await rig.MigrateAsync();

        ServerProcess fleet = await rig.StartFleetAsync();
        await using StreamHouseClient moved = new(fleet.Grpc.ToString());
        (await moved.Schemas.GetAsync(1)).Definition.Text.ShouldBe(Kept.Text);
        (await moved.Schemas.RegisterAsync("s", Lost)).Schema.Version.ShouldBe(2);
        await rig.RefusedAsync("it changed the schema registry", "--undo");
    }
}
