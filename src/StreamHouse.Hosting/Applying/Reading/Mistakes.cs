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

    /// <summary>Whether the reading has stopped before the file's end.</summary>
    public bool HasMore { get; private set; }

    /// <summary>Runs a step, and notes its mistake. It skips the step if there are enough already.</summary>
    public void Try(Action read)
    {
        try
        {
            if (!HasMore)
            {
                read();
            }
        }
        catch (FileMistake mistake)
        {
            _failures++;
            bool isNew = !_found.Exists(known => known.Line == mistake.Line && known.Message == mistake.Message);
            HasMore |= _failures > FailuresMax || (isNew && _found.Count == CountMax);
            if (isNew && !HasMore)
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
