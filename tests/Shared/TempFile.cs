namespace StreamHouse.SharedTesting;

/// <summary>A new, empty file. Disposing deletes it.</summary>
internal sealed class TempFile : IDisposable
{
    public string Path { get; } = System.IO.Path.GetTempFileName();

    public void Dispose() => File.Delete(Path);
}
