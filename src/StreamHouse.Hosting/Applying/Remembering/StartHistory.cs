using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Hosting.Applying.Remembering;

/// <summary>Decides which version of a start file is the newest, while servers start with old and new ones.</summary>
internal static class StartHistory
{
    private const int VersionsMax = 100;
    private const int StartsMax = 1000;

    /// <summary>
    /// Makes a start's version the newest if its server came after all those of the newest, and none of them runs any more. Where a rollout replaces
    /// the servers by new ones, only this shows that a file has returned to an earlier text.
    /// </summary>
    public static AppliedFile Succeed(AppliedFile file, FileStart start, IReadOnlySet<int> running)
    {
        bool succeeds = !IsOfNewest(start) && file.Starts.TakeWhile(other => !IsOfNewest(other)).Contains(start)
            && !file.Starts.Any(other => IsOfNewest(other) && running.Contains(other.NodeId));
        return succeeds ? file with { Versions = [.. file.Versions.Prepend(start.Version).Distinct().Take(VersionsMax)] } : file;

        bool IsOfNewest(FileStart other) => other.Version == file.Versions[0];
    }

    /// <summary>Adds a start. Its version becomes the newest if it is unknown, or if the server was rolled back to it.</summary>
    public static AppliedFile Note(AppliedFile file, FileStart start)
    {
        List<string> versions = [.. file.Versions];
        FileStart? last = file.Starts.FirstOrDefault(other => other.NodeId == start.NodeId);
        if (last == start)
        {
            return file;
        }
        int age = versions.IndexOf(start.Version);
        int lastAge = last is null ? -1 : versions.IndexOf(last.Version);
        bool isRolledBack = lastAge >= 0 && lastAge < age;
        if (age < 0 || isRolledBack)
        {
            versions.Remove(start.Version);
            versions.Insert(0, start.Version);
        }
        return file with
        {
            Versions = [.. versions.Take(VersionsMax)],
            Starts = [start, .. file.Starts.Where(other => other != last).Take(StartsMax - 1)],
        };
    }
}
