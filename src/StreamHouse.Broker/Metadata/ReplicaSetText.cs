using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;

namespace StreamHouse.Broker.Metadata;

/// <summary>
/// Writes a <see cref="ReplicaSet"/> as numbers, for its column and for JSON. A failover reads thousands. See docs/internals/formats.md.
/// </summary>
public sealed class ReplicaSetText : JsonConverter<ReplicaSet>
{
    private const int Version = 1;

    /// <summary>Returns the text.</summary>
    public static string Format(ReplicaSet replicas)
    {
        ArgumentNullException.ThrowIfNull(replicas);
        StringBuilder text = new(160);
        Add(text, Version);
        Add(text, replicas.Founders);
        Add(text, replicas.Wanted);
        Add(text, replicas.Leaving);
        Add(text, replicas.Previous);
        Add(text, replicas.Lagging);
        Add(text, replicas.Revision, replicas.Preferred, (int)replicas.Step, replicas.LastNumber, replicas.SettledNumber);
        Add(text, replicas.IsPinned ? 1 : 0, replicas.HasDefaultFactor ? 1 : 0, replicas.SalvagedGroup ?? -1);
        return text.ToString(0, text.Length - 1);
    }

    /// <summary>Reads a result of <see cref="Format"/>.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.DataDamaged"/> for any other text.</exception>
    public static ReplicaSet Parse(string text)
    {
        Numbers numbers = new(text);
        (ReplicaKey[] founders, ReplicaKey[] wanted) = numbers.Next() == Version ? (numbers.Keys(), numbers.Keys()) : throw Unreadable();

        // Every server keeps each partition's set, and most partitions never move.
        return new ReplicaSet(founders, wanted.AsSpan().SequenceEqual(founders) ? founders : wanted)
        {
            Leaving = numbers.Keys(),
            Previous = numbers.Holders(),
            Lagging = numbers.Holders(),
            Revision = numbers.Next(),
            Preferred = (int)numbers.Next(),
            Step = (MoveStep)numbers.Next(),
            LastNumber = (int)numbers.Next(),
            SettledNumber = (int)numbers.Next(),
            IsPinned = numbers.Next() == 1,
            HasDefaultFactor = numbers.Next() == 1,
            SalvagedGroup = numbers.Next() is >= 0 and long group ? group : null,
        };
    }

    /// <inheritdoc/>
    public override ReplicaSet Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => Parse(reader.GetString()!);

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, ReplicaSet value, JsonSerializerOptions options) => writer.WriteStringValue(Format(value));

    private static BrokerException Unreadable() =>
        new(BrokerErrorCode.DataDamaged, "The replicas of a partition in the metadata are damaged, or a newer program has written them.");

    private static void Add(StringBuilder text, params ReadOnlySpan<long> numbers)
    {
        foreach (long number in numbers)
        {
            text.Append(CultureInfo.InvariantCulture, $"{number} ");
        }
    }

    private static void Add(StringBuilder text, IReadOnlyList<ReplicaKey> keys)
    {
        Add(text, keys.Count);
        for (int i = 0; i < keys.Count; i++)
        {
            Add(text, keys[i].Holder, keys[i].Number);
        }
    }

    private static void Add(StringBuilder text, IReadOnlyList<int> holders)
    {
        Add(text, holders.Count);
        for (int i = 0; i < holders.Count; i++)
        {
            Add(text, holders[i]);
        }
    }

    private ref struct Numbers(ReadOnlySpan<char> text)
    {
        private MemoryExtensions.SpanSplitEnumerator<char> _words = text.Split(' ');

        public long Next() => _words.MoveNext() && long.TryParse(_words.Source[_words.Current], CultureInfo.InvariantCulture, out long number)
            ? number
            : throw Unreadable();

        public ReplicaKey[] Keys()
        {
            ReplicaKey[] keys = NewList<ReplicaKey>();
            for (int i = 0; i < keys.Length; i++)
            {
                keys[i] = new ReplicaKey((int)Next(), (int)Next());
            }
            return keys;
        }

        public int[] Holders()
        {
            int[] holders = NewList<int>();
            for (int i = 0; i < holders.Length; i++)
            {
                holders[i] = (int)Next();
            }
            return holders;
        }

        private T[] NewList<T>() =>
            Next() is >= 0 and long count && count < _words.Source.Length ? (count == 0 ? [] : new T[count]) : throw Unreadable();
    }
}
