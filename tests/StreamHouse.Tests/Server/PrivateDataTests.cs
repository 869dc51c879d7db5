using System.Runtime.Versioning;
using StreamHouse.Cli.LocalClusters;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Server;

/// <summary>Other users of the machine can read neither a data folder nor a backup.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PrivateDataTests : FolderTest
{
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000, Public = (UnixFileMode)0b111_101_101;

    [Fact]
    public async Task A_new_data_folder_and_an_existing_one_are_closed()
    {
        string data = Path.Combine(Folder, "data");
        await RunServerAsync(data);
        File.GetUnixFileMode(data).ShouldBe(Private);

        File.SetUnixFileMode(data, Public);
        await RunServerAsync(data);
        File.GetUnixFileMode(data).ShouldBe(Private);
    }

    [Fact]
    public async Task A_folder_of_all_users_stays_open_and_only_the_servers_entries_are_closed()
    {
        await RunServerAsync(Folder);
        string foreign = Directory.CreateDirectory(Path.Combine(Folder, "foreign")).FullName;
        string aside = Directory.CreateDirectory(Path.Combine(Folder, "before-recovery")).FullName;
        string[] own = [Path.Combine(Folder, "wal"), Path.Combine(Folder, "objects"), Path.Combine(Folder, "metadata.db"), aside];
        Array.ForEach([foreign, .. own], path => File.SetUnixFileMode(path, Public));
        File.SetUnixFileMode(Folder, Public | UnixFileMode.StickyBit);

        await RunServerAsync(Folder);

        own.Select(File.GetUnixFileMode).ShouldAllBe(mode => mode == Private);
        (File.GetUnixFileMode(Folder), File.GetUnixFileMode(foreign)).ShouldBe((Public | UnixFileMode.StickyBit, Public));
    }

    [Fact]
    public async Task A_store_in_a_shared_folder_closes_the_folders_that_it_writes_to()
    {
        string old = Directory.CreateDirectory(Path.Combine(Folder, "old")).FullName;
        Array.ForEach([Folder, old], path => File.SetUnixFileMode(path, Public));
        using FolderObjectStore store = new(new FolderStoreOptions { Path = Folder });

        await store.PutAsync("old/a", [new byte[1]], CancellationToken.None);
        await store.PutAsync("new/a", [new byte[1]], CancellationToken.None);

        Directory.GetDirectories(Folder).Select(File.GetUnixFileMode).ShouldAllBe(mode => mode == Private);
        File.GetUnixFileMode(Folder).ShouldBe(Public);
    }

    // A node's log can have the password that --create-admin prints.
    [Fact]
    public void The_folder_of_a_local_cluster_is_closed()
    {
        File.SetUnixFileMode(Folder, Public);

        LocalClusterFolder.OpenOrCreate(Folder).Dispose();

        File.GetUnixFileMode(Folder).ShouldBe(Private);
    }

    private static async Task RunServerAsync(string folder) => await (await TestSite.Quiet.In(folder).StartEmbeddedAsync()).DisposeAsync();
}
