using System.Globalization;
using System.Numerics;
using System.Text;

namespace StreamHouse.Raft.Tests.World;

/// <summary>A state machine of a few registers. A command is text: its first letter picks the register, and the whole text is the value.</summary>
internal sealed class Machine
{
    public const int Registers = 2;

    public long Index { get; private set; }

    /// <summary>A hash of all applied entries.</summary>
    public uint Hash { get; private set; }

    public string?[] Values { get; private set; } = new string?[Registers];

    public static uint Chain(uint hash, in Entry entry) =>
        BitOperations.Crc32C(hash, ((ulong)entry.Checksum << 32) | (uint)(entry.Data.IsEmpty ? 0 : entry.Data.Span[^1]));

    public static Machine From(Snapshot? snapshot)
    {
        if (snapshot is not { Index: > 0 })
        {
            return new Machine();
        }
        string[] parts = Encoding.UTF8.GetString(snapshot.Data.Span).Split('|');
        uint hash = uint.Parse(parts[0], CultureInfo.InvariantCulture);
        return new Machine { Index = snapshot.Index, Hash = hash, Values = [.. parts[1..].Select(v => v.Length == 0 ? null : v)] };
    }

    public void Apply(in Entry entry)
    {
        Violation.Unless(entry.Index == Index + 1, "contiguous log", "the state machine skips or repeats an entry");
        (Index, Hash) = (entry.Index, Chain(Hash, entry));
        if (entry.Kind == EntryKind.Command && !entry.Data.IsEmpty)
        {
            Values[entry.Data.Span[0] % Registers] = Encoding.UTF8.GetString(entry.Data.Span);
        }
    }

    public byte[] Save() => Encoding.UTF8.GetBytes($"{Hash}|{string.Join('|', Values)}");
}
