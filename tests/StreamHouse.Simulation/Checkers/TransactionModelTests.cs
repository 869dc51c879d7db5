using StreamHouse.Contracts.Topics;

namespace StreamHouse.Simulation.Checkers;

public sealed class TransactionModelTests
{
    private static readonly TopicPartition Partition = new(new TopicId(Guid.Empty), 0);

    private readonly TransactionModel _model = new();
    private readonly SimulatedTransaction _transaction;

    public TransactionModelTests()
    {
        _transaction = _model.Begin("id");
        _transaction.HasOffset = true;
        _model.Send(_transaction, Partition, [1, 2]);
    }

    [Theory]
    [InlineData(false, false, "", true)]
    [InlineData(false, false, "12", false)]
    [InlineData(true, false, "", true)]
    [InlineData(true, false, "12", true)]
    [InlineData(true, false, "1", false)]
    [InlineData(true, true, "", false)]
    [InlineData(true, true, "21", false)]
    [InlineData(true, true, "122", false)]
    public void A_transaction_is_visible_once_as_a_whole_or_not_at_all(bool mayCommit, bool isCommitted, string log, bool holds)
    {
        (_transaction.MayCommit, _transaction.IsCommitted) = (mayCommit, isCommitted);
        Holds(log).ShouldBe(holds);
    }

    [Theory]
    [InlineData("12", 1, true)]
    [InlineData("12", 0, false)]
    [InlineData("", 0, true)]
    [InlineData("", 1, false)]
    public void The_offset_appears_with_the_records(string log, long offset, bool holds)
    {
        _transaction.MayCommit = true;
        _model.ReadOffset("id", settled: 1, offset);
        Holds(log).ShouldBe(holds);
    }

    [Fact]
    public void A_reader_must_not_skip_committed_records()
    {
        _transaction.MayCommit = true;
        _model.Read("reader", Partition, 0, 2, [(1, 2)]);
        Holds("12").ShouldBeFalse();
    }

    private bool Holds(string log) => Xunit.Record.Exception(() => _model.Check(new Dictionary<TopicPartition, List<(long, ulong)>>
    {
        [Partition] = [.. log.Select((digit, offset) => ((long)offset, (ulong)(digit - '0')))],
    })) is not InvariantException;
}
