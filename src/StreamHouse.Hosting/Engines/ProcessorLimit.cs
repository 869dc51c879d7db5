using System.Globalization;

namespace StreamHouse.Hosting.Engines;

/// <summary>Finds how many cores this process may use. The runtime rounds a cgroup's limit up to whole cores, which is too coarse.</summary>
/// <param name="root">The root of the file system.</param>
/// <param name="cores">The cores that the process can run on.</param>
internal sealed class ProcessorLimit(string root, int cores)
{
    private double _last = cores;

    /// <summary>Returns the lowest limit of the process's cgroup and its parents. Limits can change while the process runs.</summary>
    public double Read()
    {
        try
        {
            _last = File.ReadAllLines(Path.Combine(root, "proc/self/cgroup")).SelectMany(FoldersOf).Select(LimitIn).Append(cores).Min();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The system has no cgroups, or the process has no free descriptor.
        }
        return _last;
    }

    // A container often sees its own cgroup at the top of the mount, so folders below it may be missing.
    private IEnumerable<string> FoldersOf(string line)
    {
        if (line.Split(':', 3) is not [_, string controllers, string own] || !(controllers.Length == 0 || controllers.Split(',').Contains("cpu")))
        {
            yield break;
        }
        for (string? path = own; path is not null; path = Path.GetDirectoryName(path))
        {
            yield return Path.Join(root, controllers.Length == 0 ? "sys/fs/cgroup" : "sys/fs/cgroup/cpu", path);
        }
    }

    // Version 2 has quota and period in one file, version 1 in two. The quota is "max" or -1 if there is no limit.
    private static double LimitIn(string folder)
    {
        string text = TextOf("cpu.max") ?? $"{TextOf("cpu.cfs_quota_us")} {TextOf("cpu.cfs_period_us")}";
        return text.Split(' ') is [string first, string second]
            && long.TryParse(first, CultureInfo.InvariantCulture, out long quota) && quota > 0
            && long.TryParse(second, CultureInfo.InvariantCulture, out long period)
            ? (double)quota / period : double.PositiveInfinity;

        string? TextOf(string file) => Path.Combine(folder, file) is var path && File.Exists(path) ? File.ReadAllText(path).Trim() : null;
    }
}
