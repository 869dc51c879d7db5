namespace StreamHouse.Raft.Tests.World;

/// <summary>Finds files of the repository that these tests were built from.</summary>
internal static class Folders
{
    public static string PathOf(string relative)
    {
        string? folder = AppContext.BaseDirectory;
        while (folder is not null && !File.Exists(Path.Combine(folder, "StreamHouse.slnx")))
        {
            folder = Path.GetDirectoryName(folder);
        }
        return Path.Combine(folder ?? throw new InvalidOperationException("The tests do not run inside the repository."), relative);
    }
}
