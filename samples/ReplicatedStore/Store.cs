using System.Collections.Immutable;
using System.Text;
using StreamHouse.Raft.Hosting.Groups;

namespace ReplicatedStore;

/// <summary>A change of one key.</summary>
/// <param name="Value">The new value. Null deletes the key.</param>
/// <param name="Expected">The value that the key must have. Null if any will do.</param>
internal sealed record Change(string Key, string? Value, string? Expected)
{
    public byte[] Encode()
    {
        MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes, Encoding.UTF8);
        foreach (string? text in new[] { Key, Value, Expected })
        {
            writer.Write(text is not null);
            writer.Write(text ?? "");
        }
        return bytes.ToArray();
    }

    public static IEnumerable<Change> DecodeAll(ReadOnlyMemory<byte> bytes)
    {
        using BinaryReader reader = new(new MemoryStream(bytes.ToArray()), Encoding.UTF8);
        while (reader.BaseStream.Position < bytes.Length)
        {
            yield return new(Read()!, Read(), Read());
        }

        string? Read() => (reader.ReadBoolean(), reader.ReadString()) is (true, string text) ? text : null;
    }
}

/// <summary>The replicated state. Every node applies the same changes in the same order, so all nodes get the same values.</summary>
internal sealed class Store : IStateMachine
{
    // The host's thread replaces the dictionary while requests read it.
    private volatile ImmutableDictionary<string, string> _values = [];

    public string? Get(string key) => _values.GetValueOrDefault(key);

    /// <summary>Returns whether the change was made. The node that proposed it gets this result.</summary>
    public object Apply(long index, ReadOnlyMemory<byte> command)
    {
        Change change = Change.DecodeAll(command).Single();
        if (change.Expected is not null && change.Expected != Get(change.Key))
        {
            return false;
        }
        _values = change.Value is null ? _values.Remove(change.Key) : _values.SetItem(change.Key, change.Value);
        return true;
    }

    public ReadOnlyMemory<byte> TakeSnapshot() => _values.SelectMany(v => new Change(v.Key, v.Value, null).Encode()).ToArray();

    public void Restore(ReadOnlyMemory<byte> snapshot) => _values = Change.DecodeAll(snapshot).ToImmutableDictionary(c => c.Key, c => c.Value!);
}
