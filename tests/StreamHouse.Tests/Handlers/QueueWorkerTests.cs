using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Handlers;
using StreamHouse.Rpc.V1;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;

namespace StreamHouse.Tests.Handlers;

public sealed class QueueWorkerTests : HandlerRig
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<CancellationToken> _begun = new();
    private readonly TestClock _clock = new();
    private int _takes;

    [Fact]
    public async Task Two_workers_handle_each_record_once_and_each_key_in_order()
    {
        await SendAsync(200, keys: 10);
        await StartQueueAsync(configure: o => o.OrderByKey = true);
        await StartQueueAsync(configure: o => o.OrderByKey = true);

        await CountsAsync(c => c.Lag == 0);
        Done.Select(r => r.Value.Id).Order().ShouldBe(Enumerable.Range(0, 200));
        Done.GroupBy(r => r.Key, r => r.Value.Id).ShouldAllBe(ids => ids.SequenceEqual(ids.Order()));
        Disposed.Count.ShouldBe(200);
    }

    [Fact]
    public async Task Worker_fills_only_its_slots_and_a_stop_finishes_them()
    {
        await SendAsync(10, keys: 10);
        IHost host = await StartQueueAsync(BlockAsync, o => o.Parallelism = 3);
        await Eventually.TrueAsync(() => _begun.Count == 3);

        Task stopped = host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().StopAsync(Ct);
        _gate.SetResult();
        await stopped;

        (await CountsAsync(_ => true)).ShouldBe(new(Ready: 7, 0, 0, 0, 0, 0));
    }

    [Fact]
    public async Task Stops_release_the_record_of_a_handler_that_takes_too_long_and_use_up_no_delivery()
    {
        await SendAsync(1, keys: 1);
        for (int deploys = 1; deploys <= 3; deploys++)
        {
            IHost host = await StartQueueAsync(BlockAsync, o => (o.StopTimeout, o.Backoff, o.DeliveriesMax) = (TimeSpan.Zero, TimeSpan.FromHours(1), 2));
            await Eventually.TrueAsync(() => _begun.Count == deploys);

            await host.StopAsync(Ct);

            (await CountsAsync(_ => true)).ShouldBe(new(Ready: 1, 0, 0, 0, 0, 0));
        }
        await StartQueueAsync();
        await CountsAsync(c => c.Lag == 0);
        Done.Single().Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task Worker_ends_when_its_host_begins_to_stop()
    {
        await SendAsync(1, keys: 1);
        IHost host = await StartQueueAsync(BlockAsync, o => o.StopTimeout = TimeSpan.Zero);
        await Eventually.TrueAsync(() => !_begun.IsEmpty);

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await CountsAsync(c => c.Ready == 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_of_an_unknown_type_waits_with_its_key_for_a_worker_that_knows_it(bool skips)
    {
        int offers = 0;
        await Producer.SendAsync("orders", "k", new Refund(1));
        await Producer.SendAsync("orders", "k", new Order(2));
        await using StreamHouseClient client = Watch(_clock, request => Interlocked.Add(ref offers, UncountedIn(request)));
        await StartQueueAsync(configure: o => (o.SkipOtherTypes, o.DeliveriesMax, o.OrderByKey) = (skips, 2, true), client: client);
        await AdvanceUntilAsync(() => Volatile.Read(ref offers) > 3);
        Done.ShouldBeEmpty();

        Refunds refunds = new();
        HostApplicationBuilder newer = Host.CreateEmptyApplicationBuilder(null);
        newer.Services.AddSingleton(Client).AddSingleton(refunds).AddQueue<Refund, Refunds>("orders", "billing", o => o.LockDuration = TimeSpan.FromHours(1));
        await RunAsync(newer);

        await AdvanceUntilAsync(() => !Done.IsEmpty);
        refunds.Attempts.ShouldBe([2]);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public async Task Record_that_no_worker_knows_is_dead_or_skipped_after_its_wait(bool skips, int dead)
    {
        await Producer.SendAsync("orders", "k", new Refund(1));

        await StartQueueAsync(configure: o => (o.SkipOtherTypes, o.UnknownTypeWait) = (skips, TimeSpan.FromMilliseconds(1)));

        (await CountsAsync(c => c.Lag == 0)).Dead.ShouldBe(dead);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    public void Each_record_has_its_own_wait_and_a_skipping_worker_or_a_consumer_waits_for_a_type_until_that_is_in_vain(bool isQueue, bool skips)
    {
        HandlerSet handlers = new("orders", "billing") { IsQueue = isQueue, Shared = { SkipOtherTypes = skips } };
        UnknownTypes unknown = new(handlers, UnknownTypes.DefaultWait, _clock, NullLogger.Instance);

        unknown.PauseOf("Refund", (default, 0, 1)).ShouldNotBeNull();
        _clock.Advance(UnknownTypes.DefaultWait);

        unknown.PauseOf("Refund", (default, 0, 2)).ShouldNotBeNull();
        unknown.PauseOf("Refund", (default, 0, 1)).ShouldBeNull();
        (unknown.PauseOf("Refund", (default, 0, 2)) is null).ShouldBe(skips || !isQueue);
        unknown.PauseOf("Return", (default, 0, 3)).ShouldNotBeNull();

        // One stray record must not take the wait from those of a later deploy.
        _clock.Advance(UnknownTypes.DefaultWait);
        unknown.PauseOf("Refund", (default, 0, 4)).ShouldNotBeNull();
    }

    [Fact]
    public void Records_that_other_workers_have_taken_make_room_for_the_waits_of_further_ones()
    {
        UnknownTypes unknown = new(new("orders", "billing"), UnknownTypes.DefaultWait, _clock, NullLogger.Instance);
        (Guid, int, long) last = (default, 0, UnknownTypes.RecordsMax);
        for (long offset = 0; offset <= UnknownTypes.RecordsMax; offset++)
        {
            unknown.PauseOf("Refund", (default, 0, offset));
        }

        _clock.Advance(3 * UnknownTypes.DefaultWait);
        unknown.PauseOf("Refund", last).ShouldNotBeNull();
        _clock.Advance(UnknownTypes.DefaultWait);

        unknown.PauseOf("Refund", last).ShouldBeNull();
    }

    [Fact]
    public async Task Failing_record_waits_for_its_backoff_becomes_a_letter_and_returns_after_a_redrive()
    {
        ConcurrentQueue<int> deliveries = new();
        await SendAsync(1, keys: 1);
        await StartQueueAsync(
            (record, _) =>
            {
                deliveries.Enqueue(record.Attempt);
                return deliveries.Count < 3 ? throw new InvalidOperationException("no") : Task.CompletedTask;
            },
            o => (o.DeliveriesMax, o.Backoff) = (2, TimeSpan.FromMinutes(10)));
        await CountsAsync(c => c.Waiting == 1);

        Server.Clock.Advance(TimeSpan.FromMinutes(10));
        await CountsAsync(c => c.Dead == 1);
        (await Server.NextAsync<Order>("billing.dead-letters", Eventually.Limit, Ct)).Value.ShouldBe(new Order(0));
        (await Client.Queues.RedriveAsync("orders", "billing", ct: Ct)).ShouldBe(1);

        await CountsAsync(c => c.Lag == 0);
        deliveries.ShouldBe([1, 2, 1]);
    }

    [Fact]
    public async Task Unreadable_record_and_final_exception_are_dead_at_once()
    {
        await Producer.SendAsync("orders", "k", "no JSON");
        await SendAsync(1, keys: 1);

        await StartQueueAsync((_, _) => throw new FormatException(), o => (o.IsRetriable, o.Backoff) = (_ => false, TimeSpan.FromHours(1)));

        (await CountsAsync(c => c.Lag == 0)).Dead.ShouldBe(2);
    }

    [Fact]
    public async Task Clock_of_the_test_server_moves_schedules()
    {
        DateTimeOffset now = Server.Clock.GetUtcNow();
        await Producer.SendAsync("orders", "k", new Order(1), deliverAt: now.AddDays(1));
        await Producer.SendAsync("orders", 7, new Order(2), now.AddDays(3), ct: Ct);
        await Producer.SendAsync("orders", new Order(3), deliverAt: now.AddDays(3));
        await StartQueueAsync();
        await CountsAsync(c => c.Waiting == 3);
        Done.ShouldBeEmpty();

        Server.Clock.Advance(TimeSpan.FromDays(2));

        await CountsAsync(c => c.Lag == 2);
        Done.Single().Value.Id.ShouldBe(1);
    }

    [Fact]
    public async Task Time_without_a_name_is_still_a_value()
    {
        await Producer.SendAsync("orders", "k", DateTimeOffset.UnixEpoch);

        (await Server.NextAsync<DateTimeOffset>("orders", Eventually.Limit, Ct)).Key.ShouldBe("k");
    }

    [Fact]
    public async Task Defaults_keep_an_operators_values_and_options_replace_them()
    {
        const string Backoff = "streamhouse.retry.backoff.ms", Limit = "share.delivery.count.limit", Letters = "errors.deadletterqueue.topic.name";
        await Client.Queues.CreateAsync("orders", "billing", new Dictionary<string, string> { [Backoff] = "0", [Limit] = "9", [Letters] = "" }, Ct);
        await SendAsync(1, keys: 1);

        await StartQueueAsync(configure: o => o.DeliveriesMax = 3);

        await CountsAsync(c => c.Lag == 0);
        IReadOnlyDictionary<string, string> settings = (await Client.Queues.DescribeAsync("orders", "billing", Ct)).Settings;
        (settings[Backoff], settings[Limit], settings[Letters], settings["streamhouse.delay.max.ms"]).ShouldBe(("0", "3", "", "2592000000"));
        await Should.ThrowAsync<ArgumentOutOfRangeException>(() => StartQueueAsync(configure: o => o.DeliveriesMax = 1));
    }

    [Fact]
    public async Task Worker_survives_a_restart_and_does_not_recreate_a_deleted_queue()
    {
        await SendAsync(1, keys: 1);
        IHost host = await StartQueueAsync(BlockAsync);
        await Eventually.TrueAsync(() => !_begun.IsEmpty);

        await Server.StopAsync(Ct);
        _gate.SetResult();
        await DegradedAsync(host);
        await Server.RestartAsync(Ct);
        await SendAsync(1, keys: 1, first: 1);
        await CountsAsync(c => c.Lag == 0);
        await Client.Queues.DeleteAsync("orders", "billing", Ct);

        await Eventually.TrueAsync(async () => (await DegradedAsync(host)).Contains("no queue", StringComparison.Ordinal));
        (await Client.Queues.ListAsync(ct: Ct)).ShouldBeEmpty();
        Done.Select(r => (r.Value.Id, r.Attempt)).ShouldBe([(0, 1), (1, 1)]);
    }

    [Fact]
    public async Task Outage_of_the_registry_renews_the_lock_and_uses_up_no_delivery()
    {
        int renewals = 0;
        await SendAsync(1, keys: 1);
        await using StreamHouseClient client = Watch(_clock, serializer: new AwaySerializer(_gate.Task), afterCall: request =>
        {
            // Three steps pass the end of the first lock.
            if (IsFirstTake(request) || (request is SettleRequest && Interlocked.Increment(ref renewals) < 3))
            {
                _clock.Advance(TimeSpan.FromMinutes(25));
                Server.Clock.Advance(TimeSpan.FromMinutes(25));
            }
        });
        IHost host = await StartQueueAsync(client: client);

        await Eventually.TrueAsync(() => Volatile.Read(ref renewals) == 3);
        (await DegradedAsync(host)).ShouldContain("The registry is away");
        _gate.SetResult();
        _clock.Advance(TimeSpan.FromMinutes(1));

        await CountsAsync(c => c.Lag == 0);
        Done.Single().Attempt.ShouldBe(1);
    }

    [Fact]
    public async Task Token_ends_before_a_lock_whose_renewal_is_unconfirmed()
    {
        await SendAsync(1, keys: 1);
        await using StreamHouseClient client = Watch(_clock, request =>
        {
            _clock.Advance(TimeSpan.FromMinutes(IsFirstTake(request) ? 25 : 0));
            if (request is SettleRequest { Settlements: [{ Action: ReceiptAction.Renew }] })
            {
                _clock.Advance(TimeSpan.FromMinutes(30));
                throw new StreamHouseException(StreamHouseErrorCode.Unavailable, "lost", isRetriable: true);
            }
        });

        await StartQueueAsync(BlockAsync, o => o.Backoff = TimeSpan.FromHours(1), client);

        await CountsAsync(c => c.Waiting == 1);
        _begun.Single().IsCancellationRequested.ShouldBeTrue();
    }

    [Fact]
    public async Task Acknowledgements_travel_with_the_next_receive()
    {
        ConcurrentQueue<object> calls = new();
        await SendAsync(20, keys: 1);
        await using StreamHouseClient client = Watch(_clock, calls.Enqueue);

        await StartQueueAsync(configure: o => o.Parallelism = 1, client: client);

        await CountsAsync(c => c.Lag == 0);
        calls.OfType<ReceiveRequest>().ShouldContain(request => request.Settlements.Count == 1);
    }

    [Fact]
    public async Task Slow_receive_holds_up_no_other_settlement()
    {
        TaskCompletionSource answered = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await SendAsync(2, keys: 1);
        FaultyTransport slow = new(Server.GrpcAddress)
        {
            DelayOf = request => request is ReceiveRequest { Settlements.Count: > 0 } ? answered.Task : Task.CompletedTask,
        };
        await using StreamHouseClient client = slow.CreateClient(PatientClient.Options(Server.GrpcAddress), _clock);
        await StartQueueAsync(
            (record, ct) => record.Value.Id == 0 ? CountsAsync(c => c.Held == 2) : BlockAsync(record, ct), o => o.Parallelism = 2, client);

        await CountsAsync(c => c.Lag <= 1);
        _gate.TrySetResult();

        await CountsAsync(c => c.Lag == 0);
        answered.SetResult();
    }

    private static int UncountedIn(object request) =>
        ((request as ReceiveRequest)?.Settlements ?? (request as SettleRequest)?.Settlements)?.Count(settlement => settlement.Uncounted) ?? 0;

    private Task AdvanceUntilAsync(Func<bool> holds) => Eventually.TrueAsync(() =>
    {
        Server.Clock.Advance(TimeSpan.FromMilliseconds(100));
        return holds();
    });

    private bool IsFirstTake(object request) => request is ReceiveRequest && Interlocked.Increment(ref _takes) == 1;

    private Task BlockAsync(ConsumedRecord<Order> record, CancellationToken ct)
    {
        _begun.Enqueue(ct);
        return _gate.Task.WaitAsync(ct);
    }

    private async Task<QueueRecordCounts> CountsAsync(Func<QueueRecordCounts, bool> holds) =>
        (await Eventually.ValueAsync(async () => (await Client.Queues.ListAsync()).SingleOrDefault()?.Counts, c => c is not null && holds(c)))!;

    private sealed record Refund(int Id);

    private sealed class Refunds : IRecordHandler<Refund>
    {
        public ConcurrentQueue<int> Attempts { get; } = new();

        public Task HandleAsync(ConsumedRecord<Refund> record, CancellationToken ct)
        {
            Attempts.Enqueue(record.Attempt);
            return Task.CompletedTask;
        }
    }

    private sealed class AwaySerializer(Task back) : IAsyncRecordSerializer
    {
        public ValueTask<byte[]> SerializeAsync<T>(T value, RecordPart part, CancellationToken ct = default) => throw new NotSupportedException();

        public ValueTask<T> DeserializeAsync<T>(ReadOnlyMemory<byte> bytes, RecordPart part, CancellationToken ct = default) => back.IsCompleted
            ? new(JsonRecordSerializer.Default.Deserialize<T>(bytes.Span))
            : throw new StreamHouseException(StreamHouseErrorCode.Unavailable, "The registry is away.", isRetriable: true);
    }
}
