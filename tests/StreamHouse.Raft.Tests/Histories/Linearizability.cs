using System.Numerics;

namespace StreamHouse.Raft.Tests.Histories;

/// <summary>What a client asked of a register.</summary>
internal enum OperationKind
{
    Read,
    Write,

    /// <summary>A compare-and-set that took effect, or whose outcome is unknown.</summary>
    Swap,

    /// <summary>A compare-and-set that found another value than the expected one.</summary>
    FailedSwap,
}

/// <summary>One call of a client. Leave out calls that certainly had no effect, and reads without a response.</summary>
/// <param name="Key">The register. Each starts as null.</param>
/// <param name="Kind">What the client asked.</param>
/// <param name="Value">The value that was read or written.</param>
/// <param name="Start">A time before the call, on a clock that all clients share.</param>
/// <param name="End">A time after the response, or <see cref="Unknown"/>.</param>
/// <param name="Expected">The value that a compare-and-set expected.</param>
internal sealed record Operation(string Key, OperationKind Kind, string? Value, long Start, long End, string? Expected = null)
{
    /// <summary>The end of a call without a response: it may take effect at any time after its start, or never.</summary>
    public const long Unknown = long.MaxValue;

    public static Operation Read(string key, string? value, long start, long end) => new(key, OperationKind.Read, value, start, end);

    public static Operation Write(string key, string? value, long start, long end = Unknown) => new(key, OperationKind.Write, value, start, end);

    public override string ToString() =>
        $"{Kind} {Key} {(Kind >= OperationKind.Swap ? $"{Expected ?? "null"} to " : "")}{Value ?? "null"} "
        + $"from {Start} to {(End == Unknown ? "unknown" : End)}";
}

/// <summary>Checks that a history of a key-value store has an order that respects both real time and the rules of a register.</summary>
/// <remarks>
/// Give each write a value of its own: the check is then fast for any number of concurrent calls. With repeated values or compare-and-set, it
/// sweeps over the starts and ends of the calls, and keeps all states that are still possible. That is exponential in the concurrent writes.
/// </remarks>
internal static class Linearizability
{
    /// <summary>Returns null if the history is linearizable, and otherwise the first call that no order explains.</summary>
    public static string? FindViolation(IEnumerable<Operation> history) =>
        history.GroupBy(o => o.Key).Select(key => Check(Simplify([.. key]))).FirstOrDefault(violation => violation is not null);

    private static string? Check(List<Operation> calls)
    {
        Operation[] writes = [.. calls.Where(o => o.Kind != OperationKind.Read)];
        bool areDistinct = writes.All(o => o is { Kind: OperationKind.Write, Value: not null })
            && writes.DistinctBy(o => o.Value).Count() == writes.Length;
        return areDistinct ? CheckDistinctValues(calls) : CheckRegister(calls);
    }

    /// <summary>A write and its reads are neighbours in any valid order. So no two such groups may each have to come before the other.</summary>
    private static string? CheckDistinctValues(List<Operation> calls)
    {
        List<(Operation FirstToEnd, Operation LastToStart)> groups = [];
        foreach (IGrouping<string?, Operation> group in calls.Append(Operation.Write("", null, long.MinValue, long.MinValue)).GroupBy(o => o.Value))
        {
            (Operation firstToEnd, Operation lastToStart) = (group.MinBy(o => o.End)!, group.MaxBy(o => o.Start)!);
            if (!group.Any(o => o.Kind == OperationKind.Write && o.Start <= firstToEnd.End))
            {
                return $"No order explains '{firstToEnd}': no write of that value had begun.";
            }
            groups.Add((firstToEnd, lastToStart));
        }
        groups.Sort((a, b) => a.FirstToEnd.End.CompareTo(b.FirstToEnd.End));
        for (int i = 0; i < groups.Count; i++)
        {
            for (int k = i + 1; k < groups.Count && groups[k].FirstToEnd.End < groups[i].LastToStart.Start; k++)
            {
                if (groups[i].FirstToEnd.End < groups[k].LastToStart.Start)
                {
                    return $"No order explains '{groups[i].LastToStart}' after '{groups[k].FirstToEnd}', "
                        + $"because '{groups[k].LastToStart}' came after '{groups[i].FirstToEnd}'.";
                }
            }
        }
        return null;
    }

    /// <summary>Drops the unknown writes that no call can have seen, and ends those that a read has seen.</summary>
    private static List<Operation> Simplify(List<Operation> calls)
    {
        bool hasFailedSwaps = calls.Any(o => o.Kind == OperationKind.FailedSwap);
        HashSet<string?> expected = [.. calls.Where(o => o.Kind == OperationKind.Swap).Select(o => o.Expected)];
        ILookup<string?, Operation> reads = calls.Where(o => o.Kind == OperationKind.Read).ToLookup(o => o.Value);
        ILookup<string?, Operation> writes = calls.Where(o => o.Kind is OperationKind.Write or OperationKind.Swap).ToLookup(o => o.Value);
        List<Operation> simple = [];
        foreach (Operation call in calls)
        {
            if (call.End == Operation.Unknown && call.Value is not null && reads.Contains(call.Value) && writes[call.Value].Count() == 1)
            {
                simple.Add(call with { End = Math.Max(call.Start, reads[call.Value].Min(read => read.End)) });
            }
            else if (call.End != Operation.Unknown || hasFailedSwaps || reads.Contains(call.Value) || expected.Contains(call.Value))
            {
                simple.Add(call);
            }
        }
        return simple;
    }

    private static string? CheckRegister(List<Operation> calls)
    {
        // Starts sort before ends: calls that only touch are concurrent.
        var events = calls.Select((call, id) => (Time: call.Start, IsEnd: false, Id: id))
            .Concat(calls.Select((call, id) => (Time: call.End, IsEnd: true, Id: id)).Where(e => e.Time != Operation.Unknown)).Order();
        List<Operation?> open = [];
        int[] slots = new int[calls.Count];
        HashSet<State> states = [new State(null, 0)];
        foreach ((_, bool isEnd, int id) in events)
        {
            if (!isEnd)
            {
                if (!open.Contains(null))
                {
                    open.Add(null);
                }
                open[slots[id] = open.IndexOf(null)] = calls[id];
                continue;
            }
            HashSet<State> next = Complete(states, open, slots[id]);
            if (next.Count == 0)
            {
                string values = string.Join(" or ", states.Select(s => s.Value ?? "null").Distinct());
                return $"No order explains '{calls[id]}'. The value was {values}. Open calls: {string.Join("; ", open.OfType<Operation>())}.";
            }
            (states, open[slots[id]]) = (next, null);
        }
        return null;
    }

    /// <summary>All states in which the call in the slot has taken effect, after any of the other open calls.</summary>
    private static HashSet<State> Complete(HashSet<State> states, List<Operation?> open, int slot)
    {
        BigInteger bit = BigInteger.One << slot;
        HashSet<State> completed = [];
        HashSet<State> seen = [];
        Stack<State> unexplored = new(states);
        while (unexplored.TryPop(out State state))
        {
            state = WithReads(state, open);
            if (!seen.Add(state))
            {
                continue;
            }
            if (!(state.Done & bit).IsZero)
            {
                completed.Add(state with { Done = state.Done ^ bit });
                continue;
            }
            for (int i = 0; i < open.Count; i++)
            {
                if (open[i] is { } call && (state.Done >> i).IsEven
                    && (call.Kind == OperationKind.Write || (call.Kind == OperationKind.Swap && call.Expected == state.Value)))
                {
                    unexplored.Push(new State(call.Value, state.Done | (BigInteger.One << i)));
                }
            }
        }
        return completed;
    }

    /// <summary>A call that changes nothing can take effect as soon as the value suits it.</summary>
    private static State WithReads(State state, List<Operation?> open)
    {
        for (int i = 0; i < open.Count; i++)
        {
            if (open[i] is { } call
                && (call.Kind == OperationKind.Read
                    ? call.Value == state.Value
                    : call.Kind == OperationKind.FailedSwap && call.Expected != state.Value))
            {
                state = state with { Done = state.Done | (BigInteger.One << i) };
            }
        }
        return state;
    }

    private readonly record struct State(string? Value, BigInteger Done);
}
