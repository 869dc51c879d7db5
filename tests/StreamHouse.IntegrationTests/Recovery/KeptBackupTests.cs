using StreamHouse.Client;
using StreamHouse.IntegrationTests.Guides;
using StreamHouse.ReleaseGuard.Data;

namespace StreamHouse.IntegrationTests.Recovery;

/// <summary>Each version restores the backups of all earlier ones. eng/keep-backup.py has written them.</summary>
[Quick]
public sealed class KeptBackupTests
{
    private const string Password = "a password of a test";
    private static readonly string Folder = Path.Combine(GuidePages.Root, "tests", "backups");

    public static TheoryData<string> Backups => [.. Directory.GetFiles(Folder).Select(file => Path.GetFileName(file))];

    [Theory]
    [MemberData(nameof(Backups))]
    public async Task A_kept_backup_restores_with_records_branches_offsets_settings_and_rights(string backup)
    {
        await using RecoveryRig rig = new();
        foreach ((string path, byte[] bytes) in TextArchive.Read(Path.Combine(Folder, backup)))
        {
            FileInfo file = new(Path.Combine(rig.Vault, path));
            file.Directory!.Create();
            await File.WriteAllBytesAsync(file.FullName, bytes);
        }
        await File.WriteAllTextAsync(rig.PathOf("key"), new string('k', 40));
        await rig.RunAsync($"backup verify --from {rig.Vault} --deep");
        await rig.RunAsync($"cluster drill --from {rig.Vault}");

        await rig.RunAsync($"cluster restore --from {rig.Vault} --data-dir {rig.PathOf("a")} --key-file {rig.PathOf("key")}", 0, "2 users");

        (rig.Variables["STREAMHOUSE_USER"], rig.Variables["STREAMHOUSE_PASSWORD"]) = ("admin", Password);
        rig.Servers.Login = new LoginOptions { User = "admin", Password = Password };
        await rig.StartSingleAsync("a", "Lifecycle:RetentionInterval=10ms");
        await rig.RunAsync("topic describe objects", 0, "compact");
        await rig.RunAsync("produce orders four");
        (await rig.ReadAsync("trial")).ShouldBe(["one", "two", "branched"]);
        (await rig.ReadAsync("objects")).ShouldBe(["stored"]);
        (await rig.ReadOffsetAsync("a"), await rig.ReadOffsetAsync("a", "trial")).ShouldBe((2, 2));
        await rig.RunAsync($"backup create --to {rig.Vault} --keep 1");
        rig.Variables["STREAMHOUSE_USER"] = "alice";
        (await rig.ReadAsync("orders")).ShouldBe(["one", "two", "three", "four"]);
        await rig.RunAsync("produce orders five", 7);
    }
}
