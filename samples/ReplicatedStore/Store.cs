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

internal enum Outcome
{
    Changed,
    OtherValue,
    Full,
}

/// <summary>The replicated state. Every node applies the same changes in the same order, so all nodes get the same values.</summary>
internal sealed class Store : IStateMachine
{
    // A snapshot above the host's SnapshotBytesMax would stop every node. So the store limits its own size.
    private const int BytesMax = 16 << 20;

    // The host's thread replaces the dictionary while requests read it.
    private volatile ImmutableDictionary<string, string> _values = [];
    private int _bytes;

    public string? Get(string key) => _values.GetValueOrDefault(key);

    /// <summary>Returns the <see cref="Outcome"/>. The node that proposed the change gets this result.</summary>
    public object Apply(long index, ReadOnlyMemory<byte> command)
    {
        Change change = Change.DecodeAll(command).Single();
        if (change.Expected is not null && change.Expected != Get(change.Key))
        {
            return Outcome.OtherValue;
        }
        int bytes = _bytes - SizeOf(change.Key, Get(change.Key)) + SizeOf(change.Key, change.Value);
        if (bytes > BytesMax && bytes > _bytes)
        {
            return Outcome.Full;
        }
        _bytes = bytes;
        _values = change.Value is null ? _values.Remove(change.Key) : _values.SetItem(change.Key, change.Value);
        return Outcome.Changed;
    }

    public ReadOnlyMemory<byte> TakeSnapshot() => _values.SelectMany(v => new Change(v.Key, v.Value, null).Encode()).ToArray();

    public void Restore(ReadOnlyMemory<byte> snapshot) =>
        (_values, _bytes) = (Change.DecodeAll(snapshot).ToImmutableDictionary(c => c.Key, c => c.Value!), snapshot.Length);

    private static int SizeOf(string key, string? value) => value is null ? 0 : new Change(key, value, null).Encode().Length;
}
