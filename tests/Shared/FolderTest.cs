namespace StreamHouse.SharedTesting;

/// <summary>Gives each test a new, empty folder, and deletes it afterwards.</summary>
public abstract class FolderTest : IDisposable
{
    private readonly TempFolder _folder = new();

    protected string Folder => _folder.Path;

    public void Dispose() => _folder.Dispose();
}
