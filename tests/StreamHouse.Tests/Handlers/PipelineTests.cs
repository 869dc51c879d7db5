using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Diagnostics;
using StreamHouse.Client.Handlers;
using StreamHouse.Records;
using StreamHouse.Testing;
using Messages = StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Handlers;

public sealed class PipelineTests : PipelineRig
{
    private readonly ConcurrentQueue<string> _steps = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lone_poison_record_gets_a_letter_with_its_exception_and_a_redrive_reaches_only_its_group(bool isQueue)
    {
        bool isMended = false;
        RecordMetadata sent = await Producer.SendAsync("orders", "a", new Order(7), [RecordHeader.FromText("own", "x")], partition: 1);
        await StartAsync(isQueue, _ => Volatile.Read(ref isMended) ? Task.CompletedTask : throw new IOException("away", new FormatException("inner")));
        await AdvanceUntilAsync(isQueue, async () => await CountLettersAsync() == 1);

        IReadOnlyList<RecordHeader> letter = (await Server.NextAsync<Order>(Letters, Eventually.Limit, Ct)).Headers;
        (letter.TextOf(DeadLetterHeaders.Attempts), letter.TextOf(DeadLetterHeaders.Error), letter.TextOf(DeadLetterHeaders.ExceptionType))
            .ShouldBe(("5", "IOException: away", "System.IO.IOException"));
        letter.TextOf(DeadLetterHeaders.Stack)!.ShouldMatch($"(?s)FormatException: inner.*{nameof(PipelineTests)}");
        await Eventually.TrueAsync(async () => !isQueue || (await Client.Queues.DescribeAsync("orders", "billing", Ct)).Counts.Dead == 1);

        // A restart can write a letter twice.
        await Producer.SendAsync(Letters, "a", new Order(7), [.. letter]);
        Volatile.Write(ref isMended, true);
        (await RedriveAsync()).ShouldBe("Made 1 dead record ready again.\n");
        (await RedriveAsync()).ShouldBe("Made 0 dead records ready again.\n");
        await AdvanceUntilAsync(isQueue, () => !Done.IsEmpty);

        Done.Select(r => (r.Topic, r.Partition, r.Offset, r.Key, r.Value.Id, r.Attempt, $"{r.Headers}"))
            .ShouldBe([("orders", 1, sent.Offset, "a", 7, 1, "own=x, streamhouse.type=Order")]);
        (await Client.Admin.ListOffsetsAsync("orders", OffsetSpec.Latest, ct: Ct)).Sum(end => end.Offset).ShouldBe(1);
    }

    [Fact]
    public async Task Queue_whose_letters_have_no_copies_gets_none_from_its_worker()
    {
        Dictionary<string, string> settings = new() { ["errors.deadletterqueue.copy.record.enable"] = "false" };
        await Client.Queues.CreateAsync("orders", "billing", settings, Ct);
        await Producer.SendAsync("orders", "a", "no json");

        await WaitAsync(await StartAsync(isQueue: true, _ => Task.CompletedTask));

        ((await Client.Queues.DescribeAsync("orders", "billing", Ct)).Counts.Dead, await CountLettersAsync()).ShouldBe((1, 0));
    }

    [Fact]
    public async Task Failing_record_holds_up_its_key_and_the_commit_but_no_other_key()
    {
        await SendAsync(200, keys: 40, partition: 0);
        IHost host = await StartAsync(
            isQueue: false, record => record is { Offset: 5, Attempt: 1 } ? throw new IOException() : Task.CompletedTask,
            o => ((HandlerOptions)o).Retry = new() { BackoffInitial = TimeSpan.FromHours(1), BackoffMax = TimeSpan.FromHours(1) });

        await Eventually.TrueAsync(async () => Done.Count == 195 && await CommittedAsync() == 5);
        Done.ShouldNotContain(record => record.Key == "5");
        Time.Advance(TimeSpan.FromHours(2));

        await WaitAsync(host);
        Done.Where(record => record.Key == "5").Select(record => record.Offset).ShouldBe([5, 45, 85, 125, 165]);
    }

    [Fact]
    public async Task Consumer_leaves_as_soon_as_its_host_begins_to_stop()
    {
        await SendAsync(1, keys: 1);
        IHost host = await StartAsync(isQueue: false, _ => Task.CompletedTask, o => ((HandlerOptions)o).CommitInterval = TimeSpan.FromHours(1));
        await Eventually.TrueAsync(() => !Done.IsEmpty);

        host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!.WaitAsync(Ct);
        (await CommittedAsync()).ShouldBe(1);
    }

    [Fact]
    public async Task Unknown_type_waits_in_a_consumer_for_the_next_version_or_dies()
    {
        await Producer.SendAsync("orders", "a", new Refund(0), partition: 0);
        await Producer.SendAsync("orders", "a", new Order(1), partition: 0);
        await Producer.SendAsync("orders", "b", new Order(2), partition: 0);
        IHost old = await StartAsync(isQueue: false, _ => Task.CompletedTask, o => o.UnknownTypeWait = TimeSpan.FromMinutes(5));
        await Eventually.TrueAsync(() => !Done.IsEmpty);

        await old.StopAsync(Ct);
        (Done.Single().Value.Id, await CommittedAsync(), await CountLettersAsync()).ShouldBe((2, 0, 0));

        await StartAsync(isQueue: false, _ => Task.CompletedTask, o => o.UnknownTypeWait = TimeSpan.FromSeconds(10));
        await AdvanceUntilAsync(isQueue: false, async () => await CommittedAsync() == 3);
        (await CountLettersAsync()).ShouldBe(1);
    }

    [Theory]
    [InlineData(true, true, 300)]
    [InlineData(false, false, 30)]
    [InlineData(false, true, 0)]
    public void Unknown_type_waits_less_where_it_holds_up_the_commits(bool isQueue, bool skips, int seconds) =>
        new HandlerSet("orders", "billing") { IsQueue = isQueue, Shared = { SkipOtherTypes = skips } }.UnknownTypeWait.TotalSeconds.ShouldBe(seconds);

    [Fact]
    public async Task Consumer_waits_for_a_near_schedule_and_gives_up_a_distant_or_unreadable_one()
    {
        DateTimeOffset due = Time.GetUtcNow().AddMinutes(4), ran = default;
        await Producer.SendAsync("orders", "a", new Order(1), deliverAt: due);
        await Producer.SendAsync("orders", "b", new Order(2), deliverAt: due.AddDays(1));
        await Producer.SendAsync("orders", "c", new Order(3), [RecordHeader.FromText(QueueClient.DeliverAtHeader, $"{due.ToUnixTimeSeconds()}")]);
        await StartAsync(isQueue: false, _ => Task.FromResult(ran = Time.GetUtcNow()));
        await Eventually.TrueAsync(async () => await CountLettersAsync() == 2);

        Time.Advance(TimeSpan.FromMinutes(4));

        await AdvanceUntilAsync(isQueue: false, () => !Done.IsEmpty);
        Done.Single().Value.Id.ShouldBe(1);
        ran.ToUnixTimeMilliseconds().ShouldBeGreaterThanOrEqualTo(due.ToUnixTimeMilliseconds());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Middleware_chooses_the_tenant_before_the_handler_and_the_inbox_exist(bool isQueue)
    {
        await Producer.SendAsync("orders", "a", new Order(1), [RecordHeader.FromText("tenant", "acme")]);

        await WaitAsync(await StartAsync<Batches>(isQueue, AddTenants, o => o.Inbox = new Inbox(_ => true)));

        _steps.ShouldBe(["before billing 1", "handler of acme", "inbox of acme", "acme: 1", "after"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batches_have_one_tenant_leave_out_what_the_inbox_knows_and_lose_only_their_poison(bool isQueue)
    {
        for (int id = 0; id < 12; id++)
        {
            await Producer.EnqueueAsync("orders", id, new Order(id == 6 ? -1 : id), [RecordHeader.FromText("tenant", id < 5 ? "a" : "b")], partition: 0);
        }
        await Producer.FlushAsync(Ct);

        await WaitAsync(await StartAsync<Batches>(isQueue, AddTenants, o =>
        {
            (o.BatchSize, o.BatchHeader, o.Inbox) = (12, "tenant", new Inbox(delivery => delivery.Offset != 2));
            if (o is HandlerOptions consumer)
            {
                (consumer.Parallelism, consumer.IsRetriable) = (1, _ => false);
            }
            if (o is QueueHandlerOptions queue)
            {
                (queue.Parallelism, queue.IsRetriable) = (1, _ => false);
            }
        }));

        string[] calls = [.. _steps.Where(step => step[1] == ':')];
        calls.ShouldContain(call => call.StartsWith("a: 0 1 3", StringComparison.Ordinal));
        calls.SelectMany(call => call[3..].Split(' ').Select(id => call[0] + id))
            .ShouldBe(["a0", "a1", "a3", "a4", "b5", "b7", "b8", "b9", "b10", "b11"]);
        (await CountLettersAsync()).ShouldBe(1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_of_an_unknown_tenant_dies_and_holds_up_no_other(bool isQueue)
    {
        await Producer.SendAsync("orders", "a", new Order(1), partition: 0);
        await Producer.SendAsync("orders", "a", new Order(2), [RecordHeader.FromText("tenant", "acme")], partition: 0);

        await StartAsync<Calling>(isQueue, services => AddTenants(services.AddScoped(scope =>
            scope.GetRequiredService<Tenant>().Name is null ? throw new KeyNotFoundException() : new Calling(_ => Task.CompletedTask, Done.Enqueue))));

        await AdvanceUntilAsync(isQueue, async () => await CountLettersAsync() == 1 && !Done.IsEmpty);
        Done.Single().Value.Id.ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Records_of_a_tenant_whose_database_is_away_wait_and_hold_up_no_other(bool isQueue)
    {
        const int Waiting = 9;
        bool isAway = true;
        await SendAsync(Waiting + 20, keys: 100, partition: 0);
        Inbox inbox = new(delivery => delivery.Offset < Waiting && Volatile.Read(ref isAway) ? throw new InboxUnavailableException(new IOException()) : true);

        await StartAsync<Calling>(
            isQueue, services => AddTenants(services.AddSingleton(new Calling(_ => Task.CompletedTask, Done.Enqueue))), o => o.Inbox = inbox);

        await AdvanceUntilAsync(isQueue, () => Done.Count == 20 && _steps.Count(step => step == "before billing 0") > 6);
        Volatile.Write(ref isAway, false);
        await AdvanceUntilAsync(isQueue, () => Done.Count == Waiting + 20);
        (await CountLettersAsync()).ShouldBe(0);
    }

    [Fact]
    public async Task Middleware_cannot_repeat_a_handler_in_the_scope_of_its_inbox()
    {
        await SendAsync(1, keys: 1);
        Calling failingOnce = new(record => record.Attempt == 1 ? throw new TimeoutException() : Task.CompletedTask, Done.Enqueue);

        await StartAsync<Calling>(
            isQueue: false, services => services.AddSingleton(_steps).AddScoped<Tenant>().AddHandlerMiddleware<Repeating>().AddSingleton(failingOnce),
            o => o.Inbox = new Inbox(_ => true));

        await AdvanceUntilAsync(isQueue: false, () => !Done.IsEmpty);
        _steps.ShouldBe(["inbox of ", "inbox of "]);
    }

    [Fact]
    public async Task Jobs_run_side_by_side_although_their_group_has_a_batch_handler()
    {
        const int Slots = 8;
        TaskCompletionSource all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        int running = 0;
        await SendAsync(Slots, keys: Slots, partition: 0);

        await StartAsync<Calling>(isQueue: true, services => services.AddQueue<Refund, Refunds>("orders", "billing").AddSingleton(new Calling(
            _ => Interlocked.Increment(ref running) == Slots ? Task.FromResult(all.TrySetResult()) : all.Task.WaitAsync(Ct), Done.Enqueue)));

        await Eventually.TrueAsync(() => Done.Count == Slots);
        running.ShouldBe(Slots);
    }

    [Fact]
    public async Task Records_that_reach_a_busy_handler_one_by_one_share_its_next_batch()
    {
        TaskCompletionSource gate = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IHost host = await StartAsync<Gated>(isQueue: false, services => services.AddSingleton(new Gated(gate.Task, _steps)), o => o.BatchSize = 3);

        // A record of another runner shows that the consumer has passed the one before it.
        for (int id = 0; id < 5; id++)
        {
            await Producer.SendAsync("orders", "busy", new Order(id), partition: 0);
            await Producer.SendAsync("orders", "idle", new Order(id), partition: 0);
            await Eventually.TrueAsync(() => _steps.Contains("busy: 0") && _steps.Contains($"idle: {id}"));
        }
        gate.SetResult();

        await WaitAsync(host);
        _steps.Where(step => step[0] == 'b').ShouldBe(["busy: 0", "busy: 1 2 3", "busy: 4"]);
    }

    [Fact]
    public async Task Locks_of_a_whole_batch_are_renewed()
    {
        TaskCompletionSource renewed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        (TestClock clock, int takes) = (new(), 0);
        await SendAsync(3, keys: 1);
        await using StreamHouseClient client = Watch(clock, request =>
        {
            clock.Advance(TimeSpan.FromMinutes(request is Messages.ReceiveRequest && Interlocked.Increment(ref takes) == 1 ? 25 : 0));
            _ = request is Messages.SettleRequest { Settlements: [{ Action: Messages.ReceiptAction.Renew }, _, _] } && renewed.TrySetResult();
        });

        IHost host = await StartAsync<Slow>(isQueue: true, services => services.AddSingleton(client).AddSingleton(new Slow(renewed.Task)));

        await renewed.Task.WaitAsync(Ct);
        await WaitAsync(host);
        await host.StopAsync(Ct);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Baggage_and_correlation_id_cross_a_handler_without_any_listener(bool isQueue)
    {
        await Server.CreateTopicAsync("invoices");
        using (new Activity("request").AddBaggage("tenant", "a, b=ü").AddBaggage(StreamHouseTelemetry.CorrelationId, "c-1").Start())
        {
            await Producer.SendAsync("orders", "a", new Order(1));
            ContextHeaders.WithCurrent([RecordHeader.FromText("baggage", "own=1")]).Select(h => h.Key == "traceparent" ? h.Key : $"{h}")
                .ShouldBe(["baggage=own=1", "correlation-id=c-1", "traceparent"]);
        }

        await StartAsync(isQueue, _ => Producer.SendAsync("invoices", "k", Activity.Current?.GetBaggageItem("tenant")).AsTask());

        ConsumedRecord<string> invoice = await Server.NextAsync<string>("invoices", Eventually.Limit, Ct);
        (invoice.Value, $"{invoice.Headers}").ShouldBe(("a, b=ü", "baggage=tenant=a%2C%20b%3D%C3%BC, correlation-id=c-1"));
    }

    [Fact]
    public void Groups_with_similar_names_get_their_own_redriven_letters() =>
        Redrives.TopicOf("orders", "bill:eu").ShouldNotBe(Redrives.TopicOf("orders", "bill-eu"));

    private void AddTenants(IServiceCollection services) => services.AddSingleton(_steps).AddScoped<Tenant>().AddHandlerMiddleware<Tenants>();

    private async Task<string> RedriveAsync()
    {
        using MemoryStream output = new();
        using StringWriter error = new();
        Terminal terminal = new() { Input = Stream.Null, Output = output, Error = error, CallTimeout = Eventually.Limit, Environment = _ => null };
        (await Streamctl.RunAsync(["group", "redrive", "billing", "--topic", "orders", "--addr", Server.GrpcAddress], terminal, Ct))
            .ShouldBe(0, error.ToString());
        return Encoding.UTF8.GetString(output.ToArray());
    }

    private sealed record Refund(int Id);

    private sealed class Tenant
    {
        public string? Name { get; set; }
    }

    private sealed class Tenants(Tenant tenant, ConcurrentQueue<string> steps) : IHandlerMiddleware
    {
        public async Task InvokeAsync(HandlerContext context, Func<Task> next, CancellationToken ct)
        {
            tenant.Name = context.Records[0].Headers.TextOf("tenant");
            steps.Enqueue($"before {context.Group} {((Order)context.Records[0].Value!).Id}");
            await next();
            steps.Enqueue("after");
        }
    }

    private sealed class Repeating : IHandlerMiddleware
    {
        public async Task InvokeAsync(HandlerContext context, Func<Task> next, CancellationToken ct)
        {
            try
            {
                await next();
            }
            catch (TimeoutException)
            {
                await next();
            }
        }
    }

    private sealed class Refunds : IBatchHandler<Refund>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<Refund>> records, CancellationToken ct) => Task.CompletedTask;
    }

    private sealed class Batches : IBatchHandler<Order>
    {
        private readonly (string? Tenant, ConcurrentQueue<string> Steps) _own;

        public Batches(Tenant tenant, ConcurrentQueue<string> steps)
        {
            _own = (tenant.Name, steps);
            steps.Enqueue($"handler of {tenant.Name}");
        }

        public Task HandleAsync(IReadOnlyList<ConsumedRecord<Order>> records, CancellationToken ct)
        {
            IEnumerable<int> ids = records.Select(record => record.Value.Id < 0 ? throw new FormatException() : record.Value.Id);
            _own.Steps.Enqueue($"{_own.Tenant}: {string.Join(' ', ids)}");
            return Task.CompletedTask;
        }
    }

    private sealed class Slow(Task gate) : IBatchHandler<Order>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<Order>> records, CancellationToken ct) => gate.WaitAsync(ct);
    }

    private sealed class Gated(Task gate, ConcurrentQueue<string> steps) : IBatchHandler<Order>
    {
        public Task HandleAsync(IReadOnlyList<ConsumedRecord<Order>> records, CancellationToken ct)
        {
            steps.Enqueue($"{records[0].Key}: {string.Join(' ', records.Select(record => record.Value.Id))}");
            return records[0].Key == "busy" ? gate.WaitAsync(ct) : Task.CompletedTask;
        }
    }

    private sealed class Inbox(Func<InboxDelivery, bool> isNew) : IRecordInbox
    {
        public void AddTo(IServiceCollection services, Type handler)
        {
        }

        public Task HandleOnceAsync(
            IServiceProvider scope, IReadOnlyList<InboxDelivery> deliveries, Func<IReadOnlyList<int>, Task> handle, CancellationToken ct)
        {
            scope.GetRequiredService<ConcurrentQueue<string>>().Enqueue($"inbox of {scope.GetRequiredService<Tenant>().Name}");
            int[] fresh = [.. Enumerable.Range(0, deliveries.Count).Where(at => isNew(deliveries[at]))];
            return fresh.Length > 0 ? handle(fresh) : Task.CompletedTask;
        }
    }
}
