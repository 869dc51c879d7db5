using StreamHouse.Raft.Tests.Core;

namespace StreamHouse.Raft.Tests.Histories;

public sealed class LinearizabilityTests
{
    [Fact]
    public void Stale_read_is_named() =>
        Linearizability.FindViolation([Operation.Write("k", "a", 1, 2), Operation.Write("k", "b", 3, 4), Operation.Read("k", "a", 5, 6)])
            .ShouldNotBeNull().ShouldContain("Read k a from 5 to 6");

    [Fact]
    public void Write_of_unknown_outcome_may_take_effect_late_but_only_once()
    {
        Operation[] history = [Operation.Write("k", "a", 1), Operation.Read("k", null, 2, 3), Operation.Read("k", "a", 4, 5)];

        Linearizability.FindViolation(history).ShouldBeNull();
        Linearizability.FindViolation([.. history, Operation.Read("k", null, 6, 7)]).ShouldNotBeNull();
        Linearizability.FindViolation([.. history, Operation.Read("other", null, 6, 7)]).ShouldBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Verdict_equals_that_of_trying_every_order(bool hasDistinctValues)
    {
        HashSet<bool> verdicts = [];
        Choices.ForAll(choices =>
        {
            string? Value() => choices.Next(4) is > 0 and int n ? $"{n}" : null;
            List<Operation> history = [];
            for (int i = 1, count = 2 + choices.Next(5); i <= count; i++)
            {
                OperationKind kind = !hasDistinctValues ? (OperationKind)choices.Next(4)
                    : i <= 1 + (count / 3) ? OperationKind.Write : OperationKind.Read;
                bool writes = kind is OperationKind.Write or OperationKind.Swap;
                int start = choices.Next(10);
                long end = writes && choices.Next(4) == 0 ? Operation.Unknown : start + choices.Next(6);
                history.Add(new Operation("k", kind, hasDistinctValues && writes ? $"{i}" : Value(), start, end, Value()));
            }

            bool isLinearizable = HasOrder(history, null);

            (Linearizability.FindViolation(history) is null).ShouldBe(isLinearizable, string.Join("; ", history));
            verdicts.Add(isLinearizable);
        });
        verdicts.Count.ShouldBe(2);
    }

    private static bool HasOrder(List<Operation> rest, string? value) =>
        rest.All(o => o.End == Operation.Unknown) || rest.Where(next => rest.All(o => o.End >= next.Start)).Any(next => next.Kind switch
        {
            OperationKind.Read => next.Value == value && HasOrder(Without(rest, next), value),
            OperationKind.FailedSwap => next.Expected != value && HasOrder(Without(rest, next), value),
            _ => (next.Kind == OperationKind.Write || next.Expected == value) && HasOrder(Without(rest, next), next.Value),
        });

    private static List<Operation> Without(List<Operation> calls, Operation call) => calls.FindAll(o => !ReferenceEquals(o, call));
}
