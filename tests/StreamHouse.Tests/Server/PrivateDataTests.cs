using System.Runtime.Versioning;
using StreamHouse.Cli.LocalClusters;
using StreamHouse.Storage.Objects;
using StreamHouse.Tests.Sites;

namespace StreamHouse.Tests.Server;

/// <summary>Other users of the machine can read neither a data folder nor a backup.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PrivateDataTests : IDisposable
{
    private const UnixFileMode Private = (UnixFileMode)0b111_000_000, Public = (UnixFileMode)0b111_101_101;

    private readonly string _root = TestSite.CreateFolder();

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task A_new_data_folder_and_an_existing_one_are_closed()
    {
        string data = Path.Combine(_root, "data");
        await RunServerAsync(data);
        File.GetUnixFileMode(data).ShouldBe(Private);

        File.SetUnixFileMode(data, Public);
        await RunServerAsync(data);
        File.GetUnixFileMode(data).ShouldBe(Private);
    }

    [Fact]
    public async Task A_folder_of_all_users_stays_open_and_only_the_servers_entries_are_closed()
    {
        await RunServerAsync(_root);
        string foreign = Directory.CreateDirectory(Path.Combine(_root, "foreign")).FullName;
        string aside = Directory.CreateDirectory(Path.Combine(_root, "before-recovery")).FullName;
        string[] own = [Path.Combine(_root, "wal"), Path.Combine(_root, "objects"), Path.Combine(_root, "metadata.db"), aside];
        Array.ForEach([foreign, .. own], path => File.SetUnixFileMode(path, Public));
        File.SetUnixFileMode(_root, Public | UnixFileMode.StickyBit);

        await RunServerAsync(_root);

        own.Select(File.GetUnixFileMode).ShouldAllBe(mode => mode == Private);
        (File.GetUnixFileMode(_root), File.GetUnixFileMode(foreign)).ShouldBe((Public | UnixFileMode.StickyBit, Public));
    }

    [Fact]
    public async Task A_store_in_a_shared_folder_closes_the_folders_that_it_writes_to()
    {
        string old = Directory.CreateDirectory(Path.Combine(_root, "old")).FullName;
        Array.ForEach([_root, old], path => File.SetUnixFileMode(path, Public));
        using FolderObjectStore store = new(new FolderStoreOptions { Path = _root });

        await store.PutAsync("old/a", [new byte[1]], CancellationToken.None);
        await store.PutAsync("new/a", [new byte[1]], CancellationToken.None);

        Directory.GetDirectories(_root).Select(File.GetUnixFileMode).ShouldAllBe(mode => mode == Private);
        File.GetUnixFileMode(_root).ShouldBe(Public);
    }

    // A node's log can have the password that --create-admin prints.
    [Fact]
    public void The_folder_of_a_local_cluster_is_closed()
    {
        File.SetUnixFileMode(_root, Public);

        LocalClusterFolder.OpenOrCreate(_root).Dispose();

        File.GetUnixFileMode(_root).ShouldBe(Private);
    }

    private static async Task RunServerAsync(string folder) => await (await TestSite.Quiet.In(folder).StartEmbeddedAsync()).DisposeAsync();
}
