using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Hosting.Applying.Remembering;

/// <summary>Decides which version of a start file is the newest, while servers start with old and new ones.</summary>
internal static class StartHistory
{
    private const int VersionsMax = 100;
    private const int StartsMax = 1000;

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
