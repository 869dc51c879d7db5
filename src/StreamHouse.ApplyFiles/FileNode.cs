namespace StreamHouse.ApplyFiles;

/// <summary>A value of a YAML or JSON file. Its limits count an alias like a copy, so that every walk of the tree is short.</summary>
internal abstract class FileNode(int line)
{
    public const int DepthMax = 64;

    private const int ValuesMax = 200_000;
    private const int CharsMax = 8 << 20;

    private int _values = 1;
    private int _depth = 1;

    /// <summary>The line where the value begins.</summary>
    public int Line => line;

    protected int Chars { get; set; }

    public static FileMistake TooDeep(int line) => new(line, $"The file is nested more than {DepthMax} levels deep.");

    /// <summary>Readers also call this with the values of all unfinished nodes, which no parent has counted yet.</summary>
    public static void RequireFew(int values, int line)
    {
        if (values > ValuesMax)
        {
            throw new FileMistake(line, $"With its aliases written out, the file has more than {ValuesMax} values.");
        }
    }

    protected void Count(FileNode child, int at)
    {
        _values += child._values;
        Chars += child.Chars;
        _depth = Math.Max(_depth, child._depth + 1);
        RequireFew(_values, at);
        if (Chars > CharsMax)
        {
            throw new FileMistake(at, $"With its aliases written out, the file has more than {CharsMax} characters.");
        }
        if (_depth > DepthMax)
        {
            throw TooDeep(at);
        }
    }
}

/// <summary>A single value as it was typed. Its key decides whether <c>no</c> is a name or a flag.</summary>
internal sealed class TextNode : FileNode
{
    public TextNode(int line, string text, bool isQuoted)
        : base(line) => (Text, IsQuoted, Chars) = (text, isQuoted, text.Length);

    public string Text { get; }

    public bool IsQuoted { get; }

    public bool IsNull => !IsQuoted && Text is "" or "~" or "null" or "Null" or "NULL";
}

/// <summary>A list of values.</summary>
internal sealed class ListNode(int line) : FileNode(line)
{
    private readonly List<FileNode> _items = [];

    public IReadOnlyList<FileNode> Items => _items;

    public void Add(FileNode item)
    {
        Count(item, Line);
        _items.Add(item);
    }
}

/// <summary>Keys with their values, in the order of the file.</summary>
internal sealed class MapNode(int line) : FileNode(line)
{
    private readonly OrderedDictionary<string, Field> _fields = [];

    public IEnumerable<Field> Fields => _fields.Values;

    /// <summary>Returns null if the key is missing.</summary>
    public Field? this[string key] => _fields.GetValueOrDefault(key);

    public void Add(Field field)
    {
        if (!_fields.TryAdd(field.Key, field))
        {
            throw new FileMistake(field.Line, $"The key '{field.Key}' is also in line {_fields[field.Key].Line}. Remove one of them.");
        }
        Chars += field.Key.Length;
        Count(field.Value, field.Line);
    }

    /// <summary>Adds the keys of another map that this one lacks.</summary>
    public void Merge(MapNode defaults)
    {
        Count(defaults, Line);
        foreach (Field field in defaults.Fields)
        {
            _fields.TryAdd(field.Key, field);
        }
    }
}

/// <summary>A value with its key, and the line of that key.</summary>
internal sealed record Field(string Key, int Line, FileNode Value);
