using System.Runtime.InteropServices;
using System.Text;
using StreamHouse.Contracts.Diagnostics;

namespace StreamHouse.Replication.Recordings;

/// <summary>One entry of the metadata's log: the statements that some writes ran on the leader (docs/internals/formats.md).</summary>
/// <param name="Predecessor">The index of the last recording that had changed the leader's tables.</param>
/// <param name="Statements">The statements that changed something, in their order.</param>
internal sealed record Recording(long Predecessor, IReadOnlyList<RecordedStatement> Statements)
{
    private const byte FormatVersion = 1;

    private enum ValueKind : byte
    {
        Null = 0,
        Integer = 1,
        Real = 2,
        Text = 3,
        Bytes = 4,
    }

    /// <exception cref="NotSupportedException">A newer program has written it.</exception>
    public static Recording Decode(ReadOnlyMemory<byte> bytes)
    {
        ArraySegment<byte> array = MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> own) ? own : bytes.ToArray();
        using BinaryReader reader = new(new MemoryStream(array.Array!, array.Offset, array.Count), Encoding.UTF8);
        if (reader.ReadByte() is var version and not FormatVersion)
        {
            throw new NotSupportedException($"The metadata's log has a recording of version {version}. Upgrade this node.");
        }
        long predecessor = reader.Read7BitEncodedInt64();
        List<StatementText> texts = [];
        var statements = new RecordedStatement[reader.Read7BitEncodedInt()];
        for (int i = 0; i < statements.Length; i++)
        {
            int number = reader.Read7BitEncodedInt();
            if (number == texts.Count)
            {
                texts.Add(new(reader.ReadString(), [.. Enumerable.Range(0, reader.Read7BitEncodedInt()).Select(_ => reader.ReadString())]));
            }
            statements[i] = new(texts[number], Array.ConvertAll(texts[number].Names, _ => ReadValue(reader)), reader.Read7BitEncodedInt());
        }
        return new(predecessor, statements);
    }

    public byte[] Encode()
    {
        MemoryStream bytes = new();
        using BinaryWriter writer = new(bytes, Encoding.UTF8);
        writer.Write(FormatVersion);
        writer.Write7BitEncodedInt64(Predecessor);
        writer.Write7BitEncodedInt(Statements.Count);
        Dictionary<string, int> numbers = [];
        foreach (RecordedStatement statement in Statements)
        {
            Invariant.Check(statement.Values.Length == statement.Text.Names.Length, "A recorded statement has a value for each parameter.");
            bool isNew = numbers.TryAdd(statement.Text.Sql, numbers.Count);
            writer.Write7BitEncodedInt(numbers[statement.Text.Sql]);
            if (isNew)
            {
                writer.Write(statement.Text.Sql);
                writer.Write7BitEncodedInt(statement.Text.Names.Length);
                Array.ForEach(statement.Text.Names, writer.Write);
            }
            Array.ForEach(statement.Values, value => WriteValue(writer, value));
            writer.Write7BitEncodedInt(statement.Changes);
        }
        return bytes.ToArray();
    }

    private static void WriteValue(BinaryWriter writer, object value)
    {
        switch (value)
        {
            case long number:
                writer.Write((byte)ValueKind.Integer);
                writer.Write7BitEncodedInt64(number);
                break;
            case double number:
                writer.Write((byte)ValueKind.Real);
                writer.Write(number);
                break;
            case string text:
                writer.Write((byte)ValueKind.Text);
                writer.Write(text);
                break;
            case byte[] bytes:
                writer.Write((byte)ValueKind.Bytes);
                writer.Write7BitEncodedInt(bytes.Length);
                writer.Write(bytes);
                break;
            default:
                writer.Write((byte)ValueKind.Null);
                break;
        }
    }

    private static object ReadValue(BinaryReader reader) => (ValueKind)reader.ReadByte() switch
    {
        ValueKind.Integer => (object)reader.Read7BitEncodedInt64(),
        ValueKind.Real => reader.ReadDouble(),
        ValueKind.Text => reader.ReadString(),
        ValueKind.Bytes => reader.ReadBytes(reader.Read7BitEncodedInt()),
        _ => DBNull.Value,
    };
}

/// <summary>A statement and the names of its parameters.</summary>
internal sealed record StatementText(string Sql, string[] Names)
{
    /// <summary>Whether it changes the schema. Such a statement has no row count.</summary>
    public bool IsDefinition { get; } = Sql.AsSpan().TrimStart() is var text
        && (text.StartsWith("CREATE ", StringComparison.Ordinal) || text.StartsWith("ALTER ", StringComparison.Ordinal)
            || text.StartsWith("DROP ", StringComparison.Ordinal));

    /// <summary>Whether it raises a version that all servers poll: that of the cluster, of the rules or of the schemas.</summary>
    public bool IsPolled => Sql.StartsWith("UPDATE membership ", StringComparison.Ordinal)
        || Sql.StartsWith("UPDATE access_version ", StringComparison.Ordinal)
        || Sql.StartsWith("UPDATE registry ", StringComparison.Ordinal);
}

/// <summary>One execution of a statement.</summary>
/// <param name="Text">The statement.</param>
/// <param name="Values">For each parameter a long, a double, a string, bytes or <see cref="DBNull"/>. The leader's time is one of them.</param>
/// <param name="Changes">The number of rows that it changed.</param>
internal readonly record struct RecordedStatement(StatementText Text, object[] Values, int Changes);
