using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>The data folder of a server that runs alone: SQLite, the node log and objects.</summary>
public class FolderStorage : IStorage
{
    public virtual string Name => "folder";

    public virtual Task<RunningServer> StartAsync(Programs programs, Features features, string dataFolder, IEnumerable<string> settings) =>
        RunningServer.StartAsync(programs, features, dataFolder, ["NodeLog:FileBytes=2097152", .. settings]);

    public virtual Task SaveAsync(string dataFolder, Baseline baseline)
    {
        // SQLite rebuilds its -shm file.
        TextArchive.WritePacked(
            ArchiveIn(baseline),
            Directory.EnumerateFiles(dataFolder, "*", SearchOption.AllDirectories)
                .Where(file => Path.GetFileName(file) is not ("endpoints.json" or "metadata.db-shm" or "secret"))
                .Select(file => (Path.GetRelativePath(dataFolder, file), File.ReadAllBytes(file))));
        return Task.CompletedTask;
    }

    public async Task LoadAsync(Baseline baseline, string dataFolder)
    {
        foreach ((string name, byte[] bytes) in TextArchive.Read(ArchiveIn(baseline)))
        {
            string path = Path.Combine(dataFolder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllBytesAsync(path, bytes);
        }
    }

    private string ArchiveIn(Baseline baseline) => Path.Combine(baseline.Folder, $"{Name}.files.txt");
}
