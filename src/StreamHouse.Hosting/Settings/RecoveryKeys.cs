using StreamHouse.Broker.Recovery.Checkpoints;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Hosting.Settings;

/// <summary>Reads the file of <see cref="RecoveryOptions.KeyFile"/>.</summary>
internal static class RecoveryKeys
{
    public static RecoveryKey? Read(RecoveryOptions options) => options.KeyFile.Length == 0 ? null : RecoveryKey.Read(options.KeyFile);

    /// <summary>A server must not start without the key. Its checkpoints would show the hashes that the key is meant to hide.</summary>
    public static IReadOnlyList<string> FindProblems(RecoveryOptions options)
    {
        try
        {
            Read(options);
            return [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            return [$"KeyFile cannot be used: {e.Message}"];
        }
    }
}
