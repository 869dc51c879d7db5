namespace StreamHouse.Storage.Files;

/// <summary>Keeps other users of the machine from stored records and keys. On Windows, files inherit the rights of their folder instead.</summary>
public static class PrivateFiles
{
    private const UnixFileMode Owner = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private const UnixFileMode Others = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute
        | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>Creates a folder that only its owner can enter. An existing one stays as it is.</summary>
    public static DirectoryInfo CreateFolder(string path) =>
        OperatingSystem.IsWindows() ? Directory.CreateDirectory(path) : Directory.CreateDirectory(path, Owner);

    /// <summary>Takes all rights on a file or folder from everyone but its owner.</summary>
    /// <returns>False if it belongs to another user, or is a folder for all users, such as <c>/tmp</c>.</returns>
    public static bool TryRestrict(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return true;
        }
        try
        {
            UnixFileMode mode = File.GetUnixFileMode(path);
            if (mode.HasFlag(UnixFileMode.StickyBit))
            {
                return false;
            }
            if ((mode & Others) != UnixFileMode.None)
            {
                File.SetUnixFileMode(path, mode & ~Others);
            }
            return true;
        }
        catch (Exception e) when (e is UnauthorizedAccessException or IOException)
        {
            // Some network file systems have no modes.
            return false;
        }
    }
}
