using StreamHouse.Broker.Segments;
using StreamHouse.Storage.Files.Systems;

namespace StreamHouse.Storage.Objects;

/// <summary>Translates file system exceptions into those of the object store.</summary>
internal static class FolderErrors
{
    public static T Wrap<T>(string verb, string name, Func<T> work)
    {
        try
        {
            return work();
        }
        catch (IOException e) when (e is not ObjectStoreException)
        {
            throw DurableFiles.ForThisSystem().IsFull(e)
                ? new ObjectStoreFullException($"Cannot {verb} '{name}': no space left in the object folder. Free some space; the server retries.", e)
                : new ObjectStoreException($"Cannot {verb} '{name}': {e.Message}", e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new ObjectStoreException($"Cannot {verb} '{name}': {e.Message} Check the owner and mode of the folder that holds the objects.", e);
        }
    }

    public static void Wrap(string verb, string name, Action work) => Wrap(verb, name, () =>
    {
        work();
        return true;
    });
}
