using StreamHouse.Contracts;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Files;

internal static class PlatformFiles
{
    /// <summary>Returns the file operations that a server's setting chooses.</summary>
    public static DurableFiles Files(this Platform platform) => DurableFiles.ForThisSystem(isPortable: platform == Platform.Portable);
}
