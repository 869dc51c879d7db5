using StreamHouse.ReleaseGuard.Running;

namespace StreamHouse.ReleaseGuard.Data;

/// <summary>The place where a server keeps its data. It can be saved into a baseline, and loaded from one.</summary>
public interface IStorage
{
    /// <summary>The beginning of its files' names in a baseline.</summary>
    string Name { get; }

    /// <summary>Starts the server or the servers that use it.</summary>
    Task<RunningServer> StartAsync(Programs programs, Features features, string dataFolder, IEnumerable<string> settings);

    Task SaveAsync(string dataFolder, Baseline baseline);

    Task LoadAsync(Baseline baseline, string dataFolder);
}
