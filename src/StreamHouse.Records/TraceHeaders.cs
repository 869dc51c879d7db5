using System.Buffers;
using System.Diagnostics;
using System.Text;

namespace StreamHouse.Records;

/// <summary>Reads and writes the W3C trace context in the record headers <c>traceparent</c> and <c>tracestate</c>, as Kafka clients do.</summary>
public static class TraceHeaders
{
    private const string Parent = "traceparent";
    private const string State = "tracestate";
    private const int ParentLength = 55;

    // A longer state is dropped, because it would be copied to every record and span.
    private const int StateLengthMax = 512;

    private static readonly SearchValues<byte> Digits = SearchValues.Create("0123456789abcdef"u8);

    /// <summary>Creates the headers for a context.</summary>
    public static RecordHeader[] Create(string traceParent, string? traceState)
    {
        RecordHeader parent = new(Parent, Encoding.ASCII.GetBytes(traceParent));
        return traceState is { Length: > 0 and <= StateLengthMax } ? [parent, new(State, Encoding.ASCII.GetBytes(traceState))] : [parent];
    }

    /// <summary>Returns the context in the headers. Null if there is none, or if it is malformed.</summary>
    public static ActivityContext? Read(ReadOnlySpan<RecordHeader> headers)
    {
        ReadOnlySpan<byte> parent = default;
        ReadOnlySpan<byte> state = default;
        foreach (RecordHeader header in headers)
        {
            parent = header.Key == Parent ? header.Value.GetValueOrDefault().Span : parent;
            state = header.Key == State ? header.Value.GetValueOrDefault().Span : state;
        }
        return Parse(parent, state);
    }

    /// <summary>Returns the context of a record if its trace is sampled. Allocates nothing for other records.</summary>
    public static ActivityContext? ReadSampled(RecordHeaderReader headers)
    {
        scoped ReadOnlySpan<byte> parent = default;
        scoped ReadOnlySpan<byte> state = default;
        while (headers.MoveNext())
        {
            RecordHeaderView header = headers.Current;
            parent = header.Key.SequenceEqual("traceparent"u8) ? header.Value.Span : parent;
            state = header.Key.SequenceEqual("tracestate"u8) ? header.Value.Span : state;
        }

        // The lowest bit of the last hexadecimal digit is the flag "sampled".
        return parent.Length == ParentLength && "13579bdf"u8.Contains(parent[^1]) ? Parse(parent, state) : null;
    }

    // The parser of .NET accepts some malformed values. This check also keeps a batch full of them cheap.
    private static bool IsWellFormed(ReadOnlySpan<byte> parent) =>
        parent.Length == ParentLength && parent.StartsWith("00-"u8) && IsId(parent[3..35]) && parent[35] == '-' && IsId(parent[36..52])
        && parent[52] == '-' && !parent[53..].ContainsAnyExcept(Digits);

    private static bool IsId(ReadOnlySpan<byte> id) => !id.ContainsAnyExcept(Digits) && id.ContainsAnyExcept((byte)'0');

    private static ActivityContext? Parse(ReadOnlySpan<byte> parent, ReadOnlySpan<byte> state)
    {
        if (!IsWellFormed(parent))
        {
            return null;
        }
        string? stateText = state.Length is > 0 and <= StateLengthMax ? Encoding.ASCII.GetString(state) : null;
        return ActivityContext.TryParse(Encoding.ASCII.GetString(parent), stateText, isRemote: true, out ActivityContext context) ? context : null;
    }
}
