using System.Diagnostics.Metrics;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Transactions;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Transactions;
using StreamHouse.Tests.Metrics;

namespace StreamHouse.Tests.Transactions;

public sealed class CoordinatorTests : CoordinatorRig
{
    [Theory]
    [InlineData(true, TransactionState.PrepareCommit)]
    [InlineData(false, TransactionState.PrepareAbort)]
    public async Task Outcome_is_stored_before_the_first_marker(bool commits, TransactionState stored)
    {
        ProducerIdentity producer = await BeginAsync();
        await AddAsync(producer, 0, 2);
        List<TransactionState> seen = [];
        BeforeMarker = async (_, _) => seen.Add((await StoredAsync()).State);

        await EndAsync(producer, commits);

        seen.ShouldBe([stored, stored]);
        TransactionMarker marker = new(producer.Id, 0, commits, 1);
        Markers.ShouldBe([(0, marker), (2, marker)]);
    }

    [Fact]
    public async Task Transaction_costs_two_writes_and_an_idle_scan_none()
    {
        ProducerIdentity producer = await InitAsync();
        List<string> calls = [];
        Metadata.OnCall = calls.Add;

        for (int i = 0; i < 5; i++)
        {
            await AddAsync(producer, 0);
            await AddAsync(producer);
            await EndAsync(producer, commits: true);
            await ScanAsync();
        }
        calls.Count(c => c.StartsWith("Try", StringComparison.Ordinal)).ShouldBe(10);
        (await Coordinator.DescribeAsync(Id, Ct))!.State.ShouldBe(TransactionState.CompleteCommit);
        await ScanAsync(2);
        (await StoredAsync()).State.ShouldBe(TransactionState.CompleteCommit);
        calls.Clear();
        await ScanAsync(20);

        calls.ShouldBe([nameof(ITransactionStore.ListTransactionsAsync), nameof(ITransactionStore.ListTransactionsAsync)]);
        Markers.Select(m => m.Marker.Number).ShouldBe([1, 2, 3, 4, 5]);
    }

    [Fact]
    public async Task Second_producer_aborts_the_transaction_of_the_first_and_fences_it()
    {
        ProducerIdentity first = await BeginAsync();

        ProducerIdentity second = await InitAsync();

        second.ShouldBe(first with { Epoch = 2 });
        Markers.ShouldBe([(0, new TransactionMarker(first.Id, 1, false, 1))]);
        await AddAsync(second, 1);
        await ShouldFailAsync(AddAsync(first, 1), BrokerErrorCode.ProducerFenced);
        await ShouldFailAsync(StageAsync(first, 1), BrokerErrorCode.ProducerFenced);
        await ShouldFailAsync(EndAsync(first, commits: true), BrokerErrorCode.ProducerFenced);
        await ShouldFailAsync(InitAsync(first), BrokerErrorCode.ProducerFenced);
        await ShouldFailAsync(Coordinator.CheckAsync(new(Id, false), first.Id, first.Epoch, Partition(1), Ct), BrokerErrorCode.ProducerFenced);
        (await StoredAsync()).State.ShouldBe(TransactionState.Ongoing);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Commit_after_the_timeout_fails_without_a_scan_and_the_producer_can_continue(bool bumpsEpoch)
    {
        ProducerIdentity producer = await BeginAsync();
        await StageAsync(producer, 5);
        Clock.Advance(Minute + TimeSpan.FromMilliseconds(1));

        await ShouldFailAsync(EndAsync(producer, commits: true, bumpsEpoch), BrokerErrorCode.InvalidProducerEpoch);

        (await InitAsync(producer)).ShouldBe(producer with { Epoch = 1 });
        Markers.ShouldBe([(0, new TransactionMarker(producer.Id, 1, false, 1))]);
        (await OffsetAsync()).ShouldBe((null, true));
    }

    [Fact]
    public async Task Scan_aborts_after_the_timeout_and_a_replaced_producer_cannot_return()
    {
        ProducerIdentity producer = await BeginAsync();
        Clock.Advance(Minute);
        await ScanAsync();
        Markers.ShouldBeEmpty();
        Gauges.Read(Metrics, "streamhouse.transactions.unfinished").ShouldBe(1);

        Clock.Advance(TimeSpan.FromMilliseconds(1));
        await ScanAsync(3);

        Markers.ShouldBe([(0, new TransactionMarker(producer.Id, 1, false, 1))]);
        Gauges.Read(Metrics, "streamhouse.transactions.unfinished").ShouldBe(0);
        await InitAsync();
        await ShouldFailAsync(InitAsync(producer), BrokerErrorCode.ProducerFenced);
    }

    [Fact]
    public async Task A_transaction_times_out_although_the_clock_was_set_back()
    {
        ProducerIdentity producer = await BeginAsync();
        Clock.JumpWallClock(TimeSpan.FromHours(-2));
        await ScanAsync();

        Clock.Advance(Minute + TimeSpan.FromMilliseconds(1));
        await ScanAsync(3);

        Markers.ShouldBe([(0, new TransactionMarker(producer.Id, 1, false, 1))]);
    }

    [Fact]
    public async Task Slow_markers_delay_the_next_transaction_but_not_the_outcome()
    {
        ProducerIdentity producer = await BeginAsync();
        TaskCompletionSource held = await CommitSlowlyAsync(producer);

        await ShouldFailAsync(AfterWaitAsync(AddAsync(producer, 1)), BrokerErrorCode.ConcurrentTransactions);
        await ShouldFailAsync(AfterWaitAsync(InitAsync()), BrokerErrorCode.ConcurrentTransactions);
        await ShouldFailAsync(EndAsync(producer, commits: false), BrokerErrorCode.InvalidTransactionState);
        Clock.Advance(2 * Minute);
        await ScanAsync();
        held.SetResult();
        await AddAsync(producer, 1);

        Markers.ShouldBe([(0, new TransactionMarker(producer.Id, 0, true, 1))]);
    }

    [Fact]
    public async Task Next_coordinator_finishes_and_the_late_one_leaves_the_next_transaction_alone()
    {
        ProducerIdentity producer = await BeginAsync();
        TransactionCoordinator late = Coordinator;
        TaskCompletionSource held = await CommitSlowlyAsync(producer);

        Coordinator = AddCoordinator();
        await ScanAsync();
        Markers.ShouldBe([(0, new TransactionMarker(producer.Id, 0, true, 1))]);
        await AddAsync(producer, 1);
        await StageAsync(producer, 5);
        await CommitSlowlyAsync(producer);
        held.SetResult();
        await Eventually.TrueAsync(() => Markers.Count == 2);
        BeforeMarker = (_, ct) => RealTime.HangAsync(ct);
        for (int i = 0; i < 3; i++)
        {
            await late.Scan.RunOnceAsync(Ct);
        }

        (await StoredAsync()).State.ShouldBe(TransactionState.PrepareCommit);
        (await late.DescribeAsync(Id, Ct))!.State.ShouldBe(TransactionState.PrepareCommit);
    }

    [Fact]
    public async Task Commit_loses_against_an_abort_that_another_process_stores_first()
    {
        ProducerIdentity producer = await BeginAsync();
        TransactionCoordinator other = AddCoordinator();
        Task? fencing = null;
        Metadata.OnCall = name =>
        {
            if (name == nameof(ITransactionStore.TryChangeTransactionAsync))
            {
                Metadata.OnCall = null;
                fencing = other.InitAsync(Id, Minute, null, Ct);
            }
        };

        await ShouldFailAsync(EndAsync(producer, commits: true), BrokerErrorCode.ProducerFenced);

        await fencing!;
        Markers.ShouldHaveSingleItem().Marker.IsCommit.ShouldBeFalse();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Requests_whose_write_is_not_answered_can_be_repeated(bool bumpsEpoch)
    {
        ProducerIdentity first = await InitAsync();

        await LoseAsync(() => InitAsync(first));
        ProducerIdentity producer = await InitAsync(first);
        await LoseAsync(() => AddAsync(producer, 0));
        await AddAsync(producer, 0);
        await LoseAsync(() => EndAsync(producer, commits: true, bumpsEpoch));
        Markers.ShouldBeEmpty("the coordinator does not know whether the outcome is stored");
        ProducerIdentity next = await EndAsync(producer, commits: true, bumpsEpoch);

        (producer.Epoch, next.Epoch).ShouldBe(((short)1, (short)(bumpsEpoch ? 2 : 1)));
        Markers.ShouldBe([(0, new TransactionMarker(first.Id, next.Epoch, true, 1))]);
    }

    [Fact]
    public async Task Scan_finishes_a_transaction_whose_outcome_was_stored_without_an_answer()
    {
        ProducerIdentity producer = await InitAsync();
        await ScanAsync();
        await AddAsync(producer, 0);
        await LoseAsync(() => EndAsync(producer, commits: true));

        await ScanAsync();

        Markers.ShouldHaveSingleItem().Marker.IsCommit.ShouldBeTrue();
    }

    [Fact]
    public async Task Failed_markers_are_repeated_and_a_deleted_topic_needs_none()
    {
        ProducerIdentity producer = await BeginAsync();
        await AddAsync(producer, 1, 2);
        int failures = 2;
        BeforeMarker = (partition, _) => partition.Partition == 1 ? throw new BrokerException(BrokerErrorCode.UnknownTopic, "deleted")
            : partition.Partition == 2 && failures-- > 0 ? throw new BrokerException(BrokerErrorCode.NotLeader, "moving")
            : Task.CompletedTask;

        await AfterWaitAsync(EndAsync(producer, commits: true));
        await Eventually.TrueAsync(async () =>
        {
            Clock.Advance(TimeSpan.FromSeconds(1));
            return (await Coordinator.DescribeAsync(Id, Ct))!.State == TransactionState.CompleteCommit;
        });

        Markers.Select(m => m.Partition).ShouldBe([0, 2]);
    }

    [Theory]
    [InlineData("init")]
    [InlineData("end")]
    [InlineData("replace")]
    public async Task Last_epoch_is_left_for_the_markers_and_the_producer_gets_a_new_id(string how)
    {
        ProducerIdentity old = await InitAsync() with { Epoch = short.MaxValue - 1 };
        await ChangeAsync(row => row with { Producer = old });
        await AddAsync(old, 0);
        Task<ProducerIdentity> RenewAsync() => how == "end" ? EndAsync(old, commits: true, bumpsEpoch: true) : InitAsync(how == "init" ? old : null);

        ProducerIdentity renewed = await RenewAsync();

        renewed.ShouldBe(new ProducerIdentity(old.Id + 1, 0));
        Markers.ShouldBe([(0, new TransactionMarker(old.Id, short.MaxValue, how == "end", 1))]);
        (await RenewAsync()).ShouldBe(how == "replace" ? renewed with { Epoch = 1 } : renewed);
    }

    [Fact]
    public async Task Producer_that_has_used_up_its_numbers_gets_a_new_id()
    {
        ProducerIdentity old = await InitAsync();
        await ChangeAsync(row => row with { Number = int.MaxValue - 1 });
        await AddAsync(old, 0);
        await EndAsync(old, commits: true);

        await ShouldFailAsync(AddAsync(old, 0), BrokerErrorCode.UnknownProducer);
        ProducerIdentity renewed = await InitAsync(old);
        await AddAsync(renewed, 0);
        await EndAsync(renewed, commits: true);

        Markers.Select(m => (m.Marker.ProducerId, m.Marker.Number)).ShouldBe([(old.Id, int.MaxValue), (old.Id + 1, 1)]);
    }

    [Fact]
    public async Task Partition_learns_the_number_only_of_an_open_transaction_that_includes_it()
    {
        ProducerIdentity producer = await BeginAsync();
        Task<int> CheckAsync(int partition, bool adds = false) => Coordinator.CheckAsync(new(Id, adds), producer.Id, 0, Partition(partition), Ct);

        (await CheckAsync(0)).ShouldBe(1);
        await ShouldFailAsync(CheckAsync(1), BrokerErrorCode.InvalidTransactionState);
        await EndAsync(producer, commits: false);
        await ShouldFailAsync(CheckAsync(0), BrokerErrorCode.InvalidTransactionState);
        (await CheckAsync(1, adds: true)).ShouldBe(2);
        await ShouldFailAsync(Coordinator.CheckAsync(new("", true), producer.Id, 0, Partition(0), Ct), BrokerErrorCode.UnknownProducer);
    }

    [Fact]
    public async Task Requests_beyond_the_limits_change_nothing()
    {
        Coordinator = AddCoordinator(new TransactionOptions { IdsMax = 1, PartitionsMax = 2, TimeoutMax = Minute });
        ProducerIdentity producer = await BeginAsync();

        await ShouldFailAsync(Coordinator.InitAsync("another", Minute, null, Ct), BrokerErrorCode.TransactionLimitReached);
        await ShouldFailAsync(Coordinator.InitAsync(Id, 2 * Minute, null, Ct), BrokerErrorCode.InvalidTransactionTimeout);
        await ShouldFailAsync(Coordinator.InitAsync(Id, TimeSpan.Zero, null, Ct), BrokerErrorCode.InvalidTransactionTimeout);
        await ShouldFailAsync(
            Coordinator.InitAsync(new string('x', TransactionalIds.LengthMax + 1), Minute, null, Ct), BrokerErrorCode.InvalidRequest);
        await ShouldFailAsync(AddAsync(producer, 1, 2), BrokerErrorCode.TransactionLimitReached);
        await ShouldFailAsync(AddAsync(producer, 1, -1), BrokerErrorCode.UnknownPartition);

        (await Coordinator.DescribeAsync(Id, Ct))!.Partitions.ShouldBe([Partition(0)]);
    }

    [Fact]
    public async Task Ids_that_were_unused_for_an_hour_make_room_for_new_ones()
    {
        Coordinator = AddCoordinator(new TransactionOptions { IdsMax = 1 });
        await InitAsync();
        Clock.Advance(61 * Minute);

        await Coordinator.InitAsync("another", Minute, null, Ct);

        (await Coordinator.ListAsync(Ct)).ShouldHaveSingleItem().TransactionalId.ShouldBe("another");
    }

    [Fact]
    public async Task Unused_id_expires_but_not_when_the_wall_clock_jumps()
    {
        ProducerIdentity producer = await InitAsync();
        Clock.Advance(10 * Minute);
        Clock.JumpWallClock(TimeSpan.FromDays(30));
        await ScanAsync();
        (await Coordinator.ListAsync(Ct)).ShouldHaveSingleItem();

        Clock.JumpWallClock(TimeSpan.FromDays(-30));
        Clock.Advance(TimeSpan.FromDays(7));
        await ScanAsync();

        await ShouldFailAsync(AddAsync(producer, 0), BrokerErrorCode.UnknownProducer);
        (await InitAsync(producer)).ShouldBe(new ProducerIdentity(producer.Id + 1, 0));
    }

    [Fact]
    public async Task Metrics_count_each_outcome_once()
    {
        List<object?> outcomes = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == Metrics.Meter && instrument.Name == "streamhouse.transactions.ended")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, _, tags, _) => outcomes.Add(tags[0].Value));
        listener.Start();

        await EndAsync(await BeginAsync(), commits: false);
        ProducerIdentity producer = await BeginAsync();
        await EndAsync(producer, commits: true);
        await EndAsync(producer, commits: true);
        await BeginAsync();
        await BeginAsync();
        Clock.Advance(2 * Minute);
        await ScanAsync(2);

        outcomes.ShouldBe(["aborted", "committed", "fenced", "timed_out"]);
    }

    private Task LoseAsync(Func<Task> request)
    {
        Metadata.LosesReplyOf = nameof(ITransactionStore.TryChangeTransactionAsync);
        return ShouldFailAsync(request(), BrokerErrorCode.TimedOut);
    }
}
