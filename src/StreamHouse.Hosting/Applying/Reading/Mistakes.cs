using StreamHouse.ApplyFiles;

namespace StreamHouse.Hosting.Applying.Reading;

/// <summary>Collects the mistakes that a file has on any server, so that one run names many.</summary>
internal sealed class Mistakes
{
    public const int CountMax = 100;

    // Aliases can repeat one mistake very often.
    private const int FailuresMax = 10 * CountMax;

    private readonly List<FileMistake> _found = [];
    private int _failures;

    public IReadOnlyList<FileMistake> Found => _found;

    /// <summary>Runs a step, and notes its mistake. It skips the step if there are enough already.</summary>
    public void Try(Action read)
    {
        try
        {
            if (_found.Count < CountMax && _failures < FailuresMax)
            {
                read();
            }
        }
        catch (FileMistake mistake)
        {
            _failures++;
            if (!_found.Exists(known => known.Line == mistake.Line && known.Message == mistake.Message))
            {
                _found.Add(mistake);
            }
        }
    }

    public void NoteUnknown(IEnumerable<Field> fields, string[] keys)
    {
        foreach (Field unknown in fields.Where(field => !keys.Contains(field.Key)))
        {
            Try(() => throw unknown.Unknown(keys));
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
