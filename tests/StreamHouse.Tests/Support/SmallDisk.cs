using System.Diagnostics;

namespace StreamHouse.Tests.Support;

/// <summary>A file system that a test can fill. It needs root.</summary>
internal static class SmallDisk
{
    public static bool TryMount(string folder, string size) => Execute("mount", "-t", "tmpfs", "-o", "size=" + size, "tmpfs", folder);

    public static void Unmount(string folder) => Execute("umount", "-l", folder);

    /// <summary>Writes a file that takes all free space.</summary>
    public static void Fill(string path)
    {
        using FileStream file = new(path, FileMode.Create, FileAccess.Write, FileShare.None, 0);
        try
        {
            while (true)
            {
                file.Write(new byte[4096]);
            }
        }
        catch (IOException)
        {
            // The disk is full, as intended.
        }
    }

    private static bool Execute(string command, params string[] arguments)
    {
        try
        {
            using Process process = Process.Start(new ProcessStartInfo(command, arguments) { RedirectStandardError = true })!;
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return false;
        }
    }
}
