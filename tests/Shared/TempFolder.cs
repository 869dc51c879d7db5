namespace StreamHouse.SharedTesting;

/// <summary>A new, empty folder. Disposing deletes it.</summary>
internal sealed class TempFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("streamhouse-test-").FullName;

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
