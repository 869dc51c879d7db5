using StreamHouse.ApplyFiles;

namespace StreamHouse.Hosting.Applying.Reading;

/// <summary>One item of a list, such as a topic. It has only known keys.</summary>
internal sealed class Entry
{
    private readonly Field _item;

    /// <exception cref="FileMistake">A key is unknown.</exception>
    public Entry(Field item, params string[] keys) =>
        _item = item.Members().FirstOrDefault(field => !keys.Contains(field.Key)) is { } unknown ? throw unknown.Unknown(keys) : item;

    /// <summary>Returns null if the key is missing.</summary>
    public Field? this[string key] => (_item.Value as MapNode)?[key];

    /// <summary>Returns the line of a key. Without that key, it is the entry's first line.</summary>
    public int LineOf(string key = "") => (this[key] ?? _item).Line;

    /// <summary>Returns the only one of these keys that the entry has.</summary>
    public Field Require(params string[] keys) => keys.Select(key => this[key]).OfType<Field>().ToArray() switch
    {
        [] => throw new FileMistake(_item.Line, $"This entry of '{_item.Key}' needs the key {string.Join(" or ", keys)}."),
        [var only] => only,
        [var first, var second, ..] => throw second.Refuse($"cannot stand in one entry with '{first.Key}'."),
    };
}
