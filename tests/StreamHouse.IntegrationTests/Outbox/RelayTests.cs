using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamHouse.Client;
using StreamHouse.Client.EntityFrameworkCore;
using StreamHouse.Client.EntityFrameworkCore.Relaying;
using StreamHouse.Client.EntityFrameworkCore.Tables;
using StreamHouse.ShopService;
using StreamHouse.Testing;
using StreamHouse.Tests.Client;
using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;
using V1 = StreamHouse.Rpc.V1;

namespace StreamHouse.IntegrationTests.Outbox;

[Quick]
public sealed class RelayTests() : OutboxRig(new SqliteDatabase())
{
    private string PositionTopic => $"{Name}.outbox";

    [Fact]
    public async Task A_paused_relay_publishes_nothing_after_its_lease()
    {
        Order order = await PlaceAsync(1);
        (TaskCompletionSource paused, TaskCompletionSource resumed) = (new(TaskCreationOptions.RunContinuationsAsynchronously), new());
        (DatabaseHooks hooks, ManualTimeProvider stopped) = (new(), new());
        hooks.After("record_value", () =>
        {
            paused.SetResult();
            return resumed.Task;
        });
        await StartAsync(outbox => outbox.Clock = stopped, hooks: hooks);
        await paused.Task.WaitAsync(Eventually.Limit, Ct);
        await Db.Database.ExecuteSqlRawAsync("UPDATE streamhouse_outbox_lease SET holder = NULL", Ct);
        await StartAsync();
        await ShouldPublishAsync(order);

        resumed.SetResult();

        await Eventually.TrueAsync(() => stopped.PendingTimers > 0);
        await ShouldPublishAsync(order);
    }

    [Fact]
    public async Task A_relay_sees_the_commit_that_its_predecessor_makes_just_before_the_fence()
    {
        await Server.CreateTopicAsync(PositionTopic, 1, Ct);
        Order first = await PlaceAsync(1);
        Order second = await PlaceAsync(2);

        await StartAndMeetAsync<V1.InitTransactionsRequest>(() => RelayByHandAsync(first));

        await ShouldPublishAsync(first, second);
    }

    [Theory]
    [InlineData("delete", true)]
    [InlineData("compact,delete", true)]
    [InlineData("compact", false)]
    public async Task A_relay_warns_if_retention_can_delete_its_position(string policy, bool warns)
    {
        await Client.Admin.CreateTopicAsync(new(PositionTopic) { Config = new Dictionary<string, string> { ["cleanup.policy"] = policy } }, Ct);

        await StartAsync();

        await ShouldPublishAsync(await PlaceAsync(1));
        Explain().Contains("cleanup.policy=compact", StringComparison.Ordinal).ShouldBe(warns);
    }

    [Fact]
    public async Task A_commit_with_an_unknown_outcome_is_not_repeated()
    {
        Order first = await PlaceAsync(1);

        await StartAndMeetAsync<V1.EndTransactionResponse>(() =>
            throw new StreamHouseException(StreamHouseErrorCode.Protocol, "The response is lost.", isOutcomeUnknown: true));

        await ShouldPublishAsync(first, await PlaceAsync(2));
    }

    [Fact]
    public async Task A_relay_finds_the_position_behind_an_open_transaction_and_before_aborted_ones()
    {
        await Server.CreateTopicAsync(PositionTopic, 1, Ct);
        await using Producer other = Client.CreateProducer(new() { TransactionalId = "other", TransactionTimeout = 2 * Eventually.Limit });
        ProducerTransaction open = await other.BeginTransactionAsync(Ct);
        await other.SendAsync(PositionTopic, "position", "aborted", Ct);
        Order first = await PlaceAsync(1);
        await RelayByHandAsync(first);
        await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => other.SendAsync(PositionTopic, "position", "aborted", Ct).AsTask()));
        Order second = await PlaceAsync(2);

        await StartAndMeetAsync<V1.ListOffsetsRequest>(() => open.AbortAsync(), skipped: 4);

        await ShouldPublishAsync(first, second);
    }

    [Fact]
    public async Task A_database_that_is_put_back_under_a_running_relay_stops_it_until_an_operator_resumes()
    {
        TestClock clock = new();
        IHost relay = await StartAsync(outbox => outbox.Clock = clock);
        Order first = await PlaceAsync(1);
        await AwaitCleanedAsync();
        await Db.Set<OutboxLease>().ExecuteUpdateAsync(set => set.SetProperty(lease => lease.Round, Guid.NewGuid()), Ct);
        Order second = await PlaceAsync(2);

        string advice = await AwaitHealthAsync(relay, HealthStatus.Unhealthy);

        await ShouldPublishAsync(first);
        await Db.Database.ExecuteSqlRawAsync(advice.Split("run: ")[1], Ct);
        clock.Advance(TimeSpan.FromSeconds(5));
        await ShouldPublishAsync(first, second);
        await AwaitHealthAsync(relay, HealthStatus.Healthy);
    }

    [Fact]
    public async Task The_statements_of_a_relay_stay_out_of_the_log()
    {
        LogLines log = new() { LevelMin = LogLevel.Information };
        Order order = await PlaceAsync(1);
        IHost relay = await StartAsync(more: services => services.AddSingleton<ILoggerFactory>(log));
        await ShouldPublishAsync(order);

        await Open(relay).Orders.CountAsync(Ct);

        log.All.Where(line => line.Contains("Executed DbCommand", StringComparison.Ordinal)).ShouldHaveSingleItem().ShouldContain("Orders");
    }

    [Fact]
    public async Task A_refused_record_stops_only_its_topic()
    {
        ConcurrentDictionary<string, long> metrics = [];
        using MeterListener listener = Listen(metrics);
        Order before = Db.Place("ann", 1);
        Db.Publish("orders", "ann", new byte[3 << 20]);
        Order behind = Db.Place("ann", 2);
        Db.Publish("missing", "ann", "late");
        Db.Publish("invoices", "ann", before);
        await Db.SaveChangesAsync(Ct);
        TestClock clock = new();

        IHost relay = await StartAsync(outbox => outbox.Clock = clock);

        await Eventually.TrueAsync(() => Read("stopped_lanes") == 2 && Read("pending") == 3, explain: Explain);
        Read("published").ShouldBe(2);
        (await AwaitHealthAsync(relay, HealthStatus.Unhealthy)).ShouldContain("is refused");
        (await Client.ReadOrdersAsync("invoices")).ShouldBe([before]);
        await ShouldPublishAsync(before);
        await Server.CreateTopicAsync("missing", 1, Ct);
        await Db.Database.ExecuteSqlRawAsync("DELETE FROM streamhouse_outbox_records WHERE number = 2", Ct);
        clock.Advance(TimeSpan.FromSeconds(5));
        await ShouldPublishAsync(before, behind);
        (await Server.NextAsync<string>("missing", Eventually.Limit, Ct)).Value.ShouldBe("late");
        await AwaitHealthAsync(relay, HealthStatus.Healthy);

        long Read(string metric)
        {
            listener.RecordObservableInstruments();
            return metrics.GetValueOrDefault($"streamhouse.outbox.{metric}");
        }
    }

    [Fact]
    public async Task The_rights_of_the_guide_suffice_and_a_forbidden_topic_stops_only_its_topic()
    {
        await using EmbeddedServer secured =
            await TestSite.Quiet.With("Security:CreateAdmin=true", "Security:AdminPassword=admin-secret").StartEmbeddedAsync();
        await using StreamHouseClient admin =
            new(PatientClient.Options($"{secured.Grpc}") with { Login = new() { User = "admin", Password = "admin-secret" } });
        await admin.Admin.CreateTopicAsync(new("orders"), Ct);
        await admin.Admin.CreateTopicAsync(new("invoices"), Ct);
        await admin.Security.AddUserAsync("shop", "shop-secret", Ct);
        AccessRule write = new("User:shop", AccessOperation.Write, AccessResource.Topic, PositionTopic);
        AccessRule[] rights =
        [
            write, write with { Name = "orders" }, write with { Resource = AccessResource.TransactionalId },
            write with { Operation = AccessOperation.Read }, write with { Operation = AccessOperation.Create },
        ];
        await admin.Security.AddAclsAsync(rights, Ct);
        Db.Publish("invoices", "ann", "forbidden");
        Order order = await PlaceAsync(1);

        IHost relay = await StartAsync(more: services => services.Configure<StreamHouseClientOptions>(client =>
            (client.Addresses, client.Login) = ([$"{secured.Grpc}"], new() { User = "shop", Password = "shop-secret" })));

        (await AwaitHealthAsync(relay, HealthStatus.Unhealthy)).ShouldContain("invoices");
        (await Eventually.ValueAsync(() => admin.ReadOrdersAsync(), read => read.Count > 0)).ShouldBe([order]);
    }

    // Starts a relay, and returns when a message of this type has begun the action. The message waits for its end.
    private async Task StartAndMeetAsync<TMessage>(Func<Task> action, int skipped = 0)
    {
        await StartAsync(more: services => services.AddSingleton(_ => HookedTransport.Connect(
            Server.GrpcAddress, message => message is TMessage && Interlocked.Decrement(ref skipped) == -1 ? action() : Task.CompletedTask)));
        await Eventually.TrueAsync(() => skipped < 0, explain: Explain);
    }

    // Publishes the first row as a relay does that dies before it deletes the row.
    private async Task RelayByHandAsync(Order order)
    {
        OutboxRecord row = await Open(Writer).Set<OutboxRecord>().SingleAsync(saved => saved.Number == 1);
        await using Producer producer = Client.CreateProducer(new() { TransactionalId = PositionTopic });
        ProducerTransaction transaction = await producer.BeginTransactionAsync();
        await producer.EnqueueAsync("orders", order.Customer, order);
        await producer.EnqueueAsync(PositionTopic, "position", Position.Start.After([row]).Write());
        await transaction.CommitAsync();
    }

    private MeterListener Listen(ConcurrentDictionary<string, long> metrics)
    {
        MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name.StartsWith("streamhouse.outbox.", StringComparison.Ordinal))
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) =>
        {
            if (Name.Equals(tags[0].Value))
            {
                metrics.AddOrUpdate(instrument.Name, value, (_, sum) => instrument.IsObservable ? value : sum + value);
            }
        });
        listener.Start();
        return listener;
    }
}
