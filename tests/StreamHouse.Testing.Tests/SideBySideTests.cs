using System.Runtime.CompilerServices;

namespace StreamHouse.Testing.Tests;

/// <summary>These tests count what the whole process holds, so no other test runs beside them.</summary>
[CollectionDefinition(nameof(SideBySideTests), DisableParallelization = true)]
[Collection(nameof(SideBySideTests))]
[Full]
public sealed class SideBySideTests
{
    [Fact]
    public async Task Fifty_servers_share_nothing_and_leave_nothing_behind()
    {
        // The first use loads libraries, which stay open.
        await CollectAsync(await UseAsync(2));
        (int descriptors, int threads) = (CountDescriptors(), CountOwnThreads());

        Used[] used = await UseAsync(50);

        used.Select(u => u.Port).ShouldBeUnique();
        used.Where(u => Directory.Exists(u.Folder)).ShouldBeEmpty();
        used.Count(u => u.Folder is not null).ShouldBe(25);
        OwnListeners().Intersect(used.Select(u => u.Port)).ShouldBeEmpty();
        await CollectAsync(used);
        await Eventually.TrueAsync(() => CountDescriptors() <= descriptors);
        await Eventually.TrueAsync(() => CountOwnThreads() <= threads);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static async Task<Used[]> UseAsync(int count)
    {
        TestServer[] servers = await Task.WhenAll(Enumerable.Range(0, count).Select(i => TestServer.StartAsync(
            new TestServerOptions { Storage = i % 2 == 0 ? TestStorage.Memory : TestStorage.TemporaryFolder, Topics = { ["t"] = 1 } })));
        await Task.WhenAll(servers.Select(async (server, i) =>
        {
            await Clients.SendAsync(server.GrpcAddress, "t", $"{i}");
            (await Clients.ReadAsync(server.HttpAddress, "t")).ShouldBe([$"{i}"]);
        }));
        await Eventually.TrueAsync(() => OwnListeners().IsSupersetOf(servers.Select(server => new Uri(server.HttpAddress).Port)));
        await Task.WhenAll(servers.Select(server => server.DisposeAsync().AsTask()));
        return [.. servers.Select(server => new Used(new Uri(server.HttpAddress).Port, server.DataFolder, new WeakReference(server.Clock)))];
    }

    // All parts of a server refer to its clock.
    private static Task CollectAsync(Used[] servers) => Eventually.TrueAsync(() =>
    {
        GC.Collect();
        GC.WaitForPendingFinalizers();
        return !servers.Any(server => server.Clock.IsAlive);
    });

    // The ports on which this process listens. A connection would not show that, because another process can take a free port at any time.
    private static HashSet<int> OwnListeners()
    {
        HashSet<string?> own = [.. Entries("/proc/self/fd").Select(entry => new FileInfo(entry).LinkTarget)];
        return
        [
            .. File.ReadLines("/proc/net/tcp").Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                .Where(row => row[3] == "0A" && own.Contains($"socket:[{row[9]}]")).Select(row => Convert.ToInt32(row[1][^4..], 16)),
        ];
    }

    // Sockets, event queues and files in temporary folders. The runtime opens assemblies at any time.
    private static int CountDescriptors() => Entries("/proc/self/fd")
        .Count(entry => new FileInfo(entry).LinkTarget is { } target && (target[0] != '/' || target.Contains("streamhouse-test-")));

    private static int CountOwnThreads() => Entries("/proc/self/task").Count(static task =>
    {
        try
        {
            return !File.ReadAllText(Path.Combine(task, "comm")).StartsWith(".NET", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    });

    private static string[] Entries(string folder) => Directory.Exists(folder) ? Directory.GetFileSystemEntries(folder) : [];

    private sealed record Used(int Port, string? Folder, WeakReference Clock);
}
