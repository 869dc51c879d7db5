using StreamHouse.ApplyFiles;

namespace StreamHouse.Hosting.Applying.Reading;

/// <summary>Collects the mistakes that a file has on any server, so that one run names many.</summary>
internal sealed class Mistakes
{
    public const int CountMax = 100;

    private readonly List<FileMistake> _found = [];

    public IReadOnlyList<FileMistake> Found => _found;

    /// <summary>Runs a step, and notes its mistake. It skips the step if there are enough already.</summary>
    public void Try(Action read)
    {
        try
        {
            if (_found.Count < CountMax)
            {
                read();
            }
        }
        catch (FileMistake mistake)
        {
            _found.Add(mistake);
        }
    }

    /// <summary>Reads the values of keys, and leaves out the wrong ones.</summary>
    public Dictionary<string, T> ReadAll<T>(IEnumerable<Field> fields, Func<Field, T> read)
    {
        Dictionary<string, T> values = [];
        foreach (Field field in fields)
        {
            Try(() => values[field.Key] = field.Check(() => read(field)));
        }
        return values;
    }
}
