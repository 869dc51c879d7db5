using System.Text;
using StreamHouse.Client;
using StreamHouse.Tests.Support;
using static StreamHouse.Tests.Client.Transactions.TransactionRig;
using EndTransactionRequest = StreamHouse.Rpc.V1.EndTransactionRequest;
using FetchGroupOffsetsRequest = StreamHouse.Rpc.V1.FetchGroupOffsetsRequest;

namespace StreamHouse.Tests.Client.Transactions;

/// <summary>Transactions of the .NET client, against the real engine.</summary>
public sealed class ProducerTransactionTests : IAsyncLifetime
{
    private TransactionRig _rig = null!;

    public async ValueTask InitializeAsync() => _rig = await StartAsync();

    public async ValueTask DisposeAsync() => await _rig.CloseAsync();

    [Fact]
    public async Task Commit_shows_all_partitions_and_abort_or_disposal_shows_none()
    {
        Producer producer = _rig.Producer();
        foreach (string end in new[] { "commit", "abort", "dispose", "commit", "close" })
        {
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
            await SendAsync(producer, end);
            await producer.EnqueueAsync("out", default, Encoding.UTF8.GetBytes(end), partition: 1, ct: Ct);
            await (end switch
            {
                "commit" => transaction.CommitAsync(Ct),
                "abort" => transaction.AbortAsync(Ct),
                "close" => producer.DisposeAsync().AsTask(),
                _ => Task.CompletedTask,
            });
        }

        (await _rig.ReadAsync(0)).ShouldBe(["commit", "commit"]);
        (await _rig.ReadAsync(1)).ShouldBe(["commit", "commit"]);
    }

    [Theory]
    [InlineData("missing", 1, StreamHouseErrorCode.UnknownTopic)]
    [InlineData("out", 3_000_000, StreamHouseErrorCode.BatchTooLarge)]
    public async Task Failed_record_makes_the_commit_abort_and_the_producer_continues(string topic, int bytes, StreamHouseErrorCode cause)
    {
        await using Producer producer = _rig.Producer();
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, "lost");
        await Should.ThrowAsync<StreamHouseException>(SendAsync(producer, new string('x', bytes), topic));

        (await Should.ThrowAsync<StreamHouseException>(SendAsync(producer, "late"))).Code.ShouldBe(StreamHouseErrorCode.TransactionAborted);
        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync(Ct));
        await transaction.AbortAsync(Ct);
        await WriteAsync(producer, "next");

        (error.Code, error.IsRetriable, error.IsOutcomeUnknown).ShouldBe((StreamHouseErrorCode.TransactionAborted, false, false));
        error.InnerException.ShouldBeOfType<StreamHouseException>().Code.ShouldBe(cause);
        (await _rig.ReadAsync()).ShouldBe(["next"]);
    }

    [Fact]
    public async Task Batch_in_doubt_is_aborted_and_does_not_disturb_the_sequences_of_the_next_transaction()
    {
        await using Producer producer = _rig.Producer();
        _rig.AreLossesLong = true;
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        _rig.LosesAcknowledgements = true;
        await producer.EnqueueAsync("out", default, "in doubt"u8, partition: 0, ct: Ct);

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync(Ct));
        _rig.LosesAcknowledgements = false;
        await WriteAsync(producer, "next");

        (error.Code, error.IsRetriable, error.IsOutcomeUnknown).ShouldBe((StreamHouseErrorCode.TransactionAborted, true, false));
        await producer.FlushAsync(Ct);
        (await _rig.ReadAsync()).ShouldBe(["next"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Fenced_producer_fails_for_good(bool sendsAgain)
    {
        await using Producer old = _rig.Producer(), successor = _rig.Producer();
        ProducerTransaction transaction = await old.BeginTransactionAsync(Ct);
        await SendAsync(old, "old");

        await WriteAsync(successor, "first");
        if (sendsAgain)
        {
            await Should.ThrowAsync<StreamHouseException>(SendAsync(old, "zombie"));
        }

        Func<Task>[] calls = [() => transaction.CommitAsync(Ct), () => old.BeginTransactionAsync(Ct), () => SendAsync(old, "x")];
        foreach (Func<Task> call in calls)
        {
            StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(call);
            (error.Code, error.IsRetriable, error.IsOutcomeUnknown).ShouldBe((StreamHouseErrorCode.ProducerFenced, false, false));
            error.Message.ShouldContain("'id'");
        }
        await WriteAsync(successor, "second");
        (await _rig.ReadAsync()).ShouldBe(["first", "second"]);
    }

    [Fact]
    public async Task Commit_after_the_timeout_fails_and_the_producer_continues()
    {
        ManualTimeProvider clock = new();
        clock.JumpWallClock(DateTimeOffset.UtcNow - clock.GetUtcNow());
        await _rig.CloseAsync();
        _rig = await StartAsync(clock);
        await using Producer producer = _rig.Producer(change: o => o with { TransactionTimeout = TimeSpan.FromSeconds(2) });
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, "slow");
        clock.Advance(TimeSpan.FromSeconds(3));
        await Eventually.TrueAsync(async () => (await _rig.Client.Admin.DescribeTransactionAsync("id", Ct))!.State != TransactionState.Ongoing);

        StreamHouseException error = await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync(Ct));
        await WriteAsync(producer, "next");

        (error.Code, error.IsRetriable).ShouldBe((StreamHouseErrorCode.TransactionAborted, true));
        (await _rig.ReadAsync()).ShouldBe(["next"]);
    }

    [Fact]
    public async Task Every_call_whose_response_is_lost_is_repeated()
    {
        int calls = 0;
        _rig.LosesResponse = _ => Interlocked.Increment(ref calls) % 3 != 0;
        await using Producer producer = _rig.Producer();

        await WriteAsync(producer, "first");
        await WriteAsync(producer, "aborted", commits: false);
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendOffsetsAsync("g", [new GroupOffset("in", 0, 7)], Ct);
        await SendAsync(producer, "second");
        await transaction.CommitAsync(Ct);

        _rig.LosesResponse = _ => false;
        (await _rig.ReadAsync()).ShouldBe(["first", "second"]);
        (await _rig.CommittedAsync()).ShouldBe(7);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commit_without_any_response_has_an_unknown_outcome_and_is_finished_later(bool asksAgain)
    {
        await using Producer producer = _rig.Producer();
        _rig.AreLossesLong = true;
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, "first");
        _rig.LosesResponse = request => request is EndTransactionRequest;

        (await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync(Ct))).IsOutcomeUnknown.ShouldBeTrue();
        (await Should.ThrowAsync<InvalidOperationException>(transaction.AbortAsync(Ct))).Message.ShouldContain("may have committed");
        _rig.LosesResponse = _ => false;
        await (asksAgain ? transaction.CommitAsync(Ct) : transaction.DisposeAsync().AsTask());
        await WriteAsync(producer, "second");

        (await _rig.ReadAsync()).ShouldBe(["first", "second"]);
    }

    [Fact]
    public async Task Record_of_another_thread_is_committed_or_refused()
    {
        await using Producer producer = _rig.Producer();
        ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        int accepted = 0;
        Task sender = Task.Run(
            async () =>
            {
                for (; ; Interlocked.Increment(ref accepted))
                {
                    await producer.EnqueueAsync("out", default, "x"u8, partition: 0, ct: Ct);
                    await Task.Yield();
                }
            },
            Ct);
        await Eventually.TrueAsync(() => Volatile.Read(ref accepted) > 100);

        await transaction.CommitAsync(Ct);

        await Should.ThrowAsync<InvalidOperationException>(sender);
        (await _rig.ReadAsync()).Count.ShouldBe(accepted);
    }

    [Fact]
    public async Task Offsets_of_a_member_move_with_the_commit_only()
    {
        await using Producer producer = _rig.Producer();
        await WriteAsync(producer, "a", topic: "in");
        await using Consumer consumer = _rig.Member();
        consumer.Subscribe(["in"]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(Ct);

        foreach (bool commits in new[] { false, true })
        {
            await records.MoveNextAsync();
            records.Current.Offset.ShouldBe(0);
            await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
            await transaction.SendOffsetsAsync(consumer, Ct);
            (await _rig.CommittedAsync()).ShouldBeNull();
            long? position = consumer.Position("in", 0);

            await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));

            (await _rig.CommittedAsync()).ShouldBe(commits ? position : null);
            consumer.Seek("in", 0, ConsumerStart.Committed);
        }
    }

    [Fact]
    public async Task Member_that_the_group_has_dropped_cannot_commit()
    {
        await using Producer producer = _rig.Producer();
        await WriteAsync(producer, "a", topic: "in");
        await using Consumer consumer = _rig.Member();
        consumer.Subscribe(["in"]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(Ct);
        await records.MoveNextAsync();
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, "A");

        await new StreamHouse.Rpc.V1.GroupService.GroupServiceClient(_rig.Grpc.Channel).LeaveAsync(
            new() { Group = "g", Members = { new StreamHouse.Rpc.V1.LeavingMember { MemberId = consumer.MemberId } } }, cancellationToken: Ct);

        (await Should.ThrowAsync<StreamHouseException>(transaction.SendOffsetsAsync(consumer, Ct))).IsRetriable.ShouldBeTrue();
        (await Should.ThrowAsync<StreamHouseException>(transaction.CommitAsync(Ct))).Code.ShouldBe(StreamHouseErrorCode.TransactionAborted);
        (await _rig.ReadAsync()).ShouldBeEmpty();
        (await _rig.CommittedAsync()).ShouldBeNull();
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Consumer_waits_for_a_pending_offset_and_reads_other_partitions_meanwhile(bool commits, long start)
    {
        await using Producer plain = _rig.Producer(id: null), producer = _rig.Producer();
        await SendAsync(plain, "a", "in");
        await SendAsync(plain, "b", "in");
        await SendAsync(plain, "other", "in", partition: 1);
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await transaction.SendOffsetsAsync("g", [new GroupOffset("in", 0, 1)], Ct);
        int questions = 0;
        _rig.LosesResponse = request => request is FetchGroupOffsetsRequest && Interlocked.Increment(ref questions) < 0;
        await using Consumer consumer = _rig.Member();
        consumer.Subscribe(["in"]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(Ct);

        await records.MoveNextAsync();
        records.Current.Partition.ShouldBe(1);
        await Eventually.TrueAsync(() => Volatile.Read(ref questions) > 2);
        consumer.Position("in", 0).ShouldBeNull();
        await (commits ? transaction.CommitAsync(Ct) : transaction.AbortAsync(Ct));
        await records.MoveNextAsync();

        (records.Current.Partition, records.Current.Offset).ShouldBe((0, start));
    }

    [Fact]
    public async Task Automatic_commits_move_past_an_aborted_end_of_the_log()
    {
        await using Producer producer = _rig.Producer();
        await WriteAsync(producer, "aborted", commits: false, topic: "in");
        await using Consumer consumer = _rig.Member(autoCommit: true);
        consumer.Subscribe(["in"]);
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.GetAsyncEnumerator(Ct);
        ValueTask<bool> next = records.MoveNextAsync();

        await Eventually.TrueAsync(async () => await _rig.CommittedAsync() == 2);

        await WriteAsync(producer, "committed", topic: "in");
        await next;
        records.Current.Offset.ShouldBe(2);
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        (await Should.ThrowAsync<InvalidOperationException>(transaction.SendOffsetsAsync(consumer, Ct))).Message.ShouldContain("AutoCommit");
    }

    [Fact]
    public async Task Consumer_from_the_latest_offset_gets_the_whole_open_transaction()
    {
        await using Producer producer = _rig.Producer();
        await WriteAsync(producer, "before");
        await using ProducerTransaction transaction = await producer.BeginTransactionAsync(Ct);
        await SendAsync(producer, "open");
        await using Consumer consumer = _rig.Client.CreateConsumer();
        consumer.Assign("out", ConsumerStart.Latest, [0]);
        await Eventually.TrueAsync(() => consumer.Position("out", 0) is not null);

        TransactionInfo open = (await _rig.Client.Admin.DescribeTransactionAsync("id", Ct))!;
        await transaction.CommitAsync(Ct);

        (await consumer.FirstAsync(Ct)).Offset.ShouldBe(2);
        (open.State, open.Timeout).ShouldBe((TransactionState.Ongoing, TimeSpan.FromMinutes(1)));
        open.Partitions.ShouldBe([new TopicPartition("out", 0)]);
    }

    [Fact]
    public async Task Wrong_use_says_what_to_do()
    {
        await using Producer plain = _rig.Producer(id: null), producer = _rig.Producer();
        await using Producer patient = _rig.Producer("other", o => o with { TransactionTimeout = TimeSpan.FromDays(20) });

        (await Should.ThrowAsync<InvalidOperationException>(plain.BeginTransactionAsync(Ct))).Message.ShouldContain("TransactionalId");
        (await Should.ThrowAsync<InvalidOperationException>(SendAsync(producer, "x"))).Message.ShouldContain("BeginTransactionAsync");
        ProducerTransaction empty = await producer.BeginTransactionAsync(Ct);
        (await Should.ThrowAsync<InvalidOperationException>(producer.BeginTransactionAsync(Ct))).Message.ShouldContain("unfinished");
        await empty.CommitAsync(Ct);
        (await Should.ThrowAsync<InvalidOperationException>(empty.AbortAsync(Ct))).Message.ShouldContain("committed");
        (await Should.ThrowAsync<StreamHouseException>(patient.InitTransactionsAsync(Ct))).Code
            .ShouldBe(StreamHouseErrorCode.InvalidTransactionTimeout);
        Should.Throw<ArgumentException>(() => _rig.Producer(""));
        Should.Throw<ArgumentException>(() => _rig.Producer(change: o => o with { Acks = ProducerAcks.Leader }));
    }
}
