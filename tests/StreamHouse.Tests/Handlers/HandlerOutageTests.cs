using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StreamHouse.Client;
using StreamHouse.Client.Handlers;
using StreamHouse.Testing;

namespace StreamHouse.Tests.Handlers;

public sealed class HandlerOutageTests : PipelineRig
{
    private readonly ConcurrentQueue<ConsumedRecord<Order>> _failed = new();
    private volatile bool _isDown = true;

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    [InlineData(true, 1)]
    public async Task Outage_of_an_hour_kills_no_job_and_degrades_the_health(bool isQueue, int jobs)
    {
        await SendAsync(jobs, keys: jobs);
        IHost host = await StartAsync(isQueue, CallProviderAsync, o => o.IsOutage = jobs == 1 ? e => e is HttpRequestException : null);
        (await DegradedAsync(host)).ShouldBe("Nearly all records fail. HttpRequestException: 503");

        Time.Advance(TimeSpan.FromHours(1));
        int before = _failed.Count;
        await Eventually.TrueAsync(() =>
        {
            // An old outage retries every 30 s.
            (isQueue ? Server.Clock : Time).Advance(TimeSpan.FromSeconds(isQueue ? 30 : 10));
            Time.Advance(TimeSpan.FromSeconds(isQueue ? 5 : 0));
            return _failed.Count > before && _failed.Any(record => record.Attempt > 5);
        });
        _isDown = false;

        await AdvanceUntilAsync(isQueue, () => Done.Count == jobs);
        (await CountLettersAsync()).ShouldBe(0);
        await Eventually.TrueAsync(
            async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Ct)).Status == HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Worker_pauses_and_probes_while_everything_fails(bool isQueue)
    {
        const int InFlight = 8;
        await SendAsync(200, keys: 200);
        long began = Time.GetTimestamp();

        await StartAsync(isQueue, CallProviderAsync);
        await Eventually.TrueAsync(() => _failed.Count > Outage.PauseAfter + 2);

        // Four probes a second go to new records, and four to failed ones.
        _failed.Count.ShouldBeLessThanOrEqualTo(Outage.PauseAfter + InFlight + 2 + (int)(8 * Time.GetElapsedTime(began).TotalSeconds));
        _isDown = false;
        await AdvanceUntilAsync(isQueue, () => Done.Count == 200);
        (await CountLettersAsync()).ShouldBe(0);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Poison_records_among_healthy_ones_hold_up_no_other_key_and_die(bool isQueue)
    {
        await SendAsync(100, keys: 1000);
        await StartAsync(isQueue, record => record.Value.Id is < 100 and var id && id % 8 == 0 ? CallProviderAsync(record) : Task.CompletedTask);
        await Eventually.TrueAsync(() => Done.Count == 87 && _failed.DistinctBy(record => record.Key).Count() == 13);
        await SendAsync(4, keys: 1000, first: 100);
        await Eventually.TrueAsync(() => Done.Count == 91);

        await AdvanceUntilAsync(isQueue, async () => await CountLettersAsync() == 13);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_whose_service_is_down_waits_although_others_succeed(bool isQueue)
    {
        await SendAsync(20, keys: 20);
        IHost host = await StartAsync(isQueue, record => record.Value.Id == 0 ? ConnectAsync(record) : Task.CompletedTask);

        await AdvanceUntilAsync(isQueue, () => Done.Count == 19 && _failed.Count > 6);
        (await DegradedAsync(host)).ShouldBe("Some records wait for a service. HttpRequestException: refused");
        _isDown = false;

        await AdvanceUntilAsync(isQueue, () => Done.Count == 20);
        (await CountLettersAsync()).ShouldBe(0);
        await Eventually.TrueAsync(
            async () => (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Ct)).Status == HealthStatus.Healthy);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Record_whose_service_never_returns_dies_after_the_longest_outage(bool isQueue)
    {
        await SendAsync(1, keys: 1);
        await StartAsync(isQueue, ConnectAsync, o => o.OutageMax = TimeSpan.FromMinutes(2));

        await AdvanceUntilAsync(isQueue, async () => await CountLettersAsync() == 1);

        _failed.Count.ShouldBeGreaterThan(5);
    }

    [Fact]
    public async Task Failures_count_again_after_the_longest_outage()
    {
        await SendAsync(2, keys: 2);
        await DegradedAsync(await StartAsync(isQueue: false, CallProviderAsync, o => o.OutageMax = TimeSpan.FromMinutes(5)));

        Time.Advance(TimeSpan.FromMinutes(5));

        await AdvanceUntilAsync(isQueue: false, async () => await CountLettersAsync() == 2);
    }

    [Fact]
    public async Task Two_poison_records_that_nothing_can_pass_die_within_minutes()
    {
        await SendAsync(2, keys: 2);
        await DegradedAsync(await StartAsync(isQueue: false, _ => throw new FormatException()));

        Time.Advance(TimeSpan.FromMinutes(2));

        DateTimeOffset began = Time.GetUtcNow();
        await AdvanceUntilAsync(isQueue: false, async () => await CountLettersAsync() == 2 || Time.GetUtcNow() - began > TimeSpan.FromMinutes(100));
        (await CountLettersAsync()).ShouldBe(2);
    }

    private Task ConnectAsync(ConsumedRecord<Order> record)
    {
        _failed.Enqueue(record);
        return _isDown ? throw new HttpRequestException("refused", new SocketException((int)SocketError.ConnectionRefused)) : Task.CompletedTask;
    }

    private Task CallProviderAsync(ConsumedRecord<Order> record)
    {
        if (!_isDown)
        {
            return Task.CompletedTask;
        }
        _failed.Enqueue(record);
        throw new HttpRequestException("503");
    }

    /// <summary>The rules, without a server.</summary>
    public sealed class Rules
    {
        private readonly TestClock _clock = new();

        // F is the first failure of a record, f a further one, R the first one after its redrive, and s a success.
        [Theory]
        [InlineData("Fffff", false)]
        [InlineData("FfRf", false)]
        [InlineData("FF", true)]
        [InlineData("ssssFfffFf", true)]
        [InlineData("FFsff", false)]
        [InlineData("FsFsFsFsFsFsFsFsffffffffffffffffffff", false)]
        [InlineData("FFFFFFFFsFFFFFFFFsf", true)]
        [InlineData("FFFFFFFFFFFFFFFFs", false)]
        [InlineData("FFFFFFFFFFFFFFFFssssf", false)]
        public void Outage_needs_first_failures_of_nearly_all_records(string events, bool isOutage) => After(events).IsOn.ShouldBe(isOutage);

        [Fact]
        public void Failed_records_take_no_probe_from_new_ones_and_a_success_ends_the_pause()
        {
            Outage outage = After(new string('F', Outage.PauseAfter));
            _clock.Advance(TimeSpan.FromMinutes(1));

            outage.PauseOf(hasFailed: true).ShouldBeNull();
            outage.PauseOf(hasFailed: false).ShouldBeNull();
            outage.Succeeded();

            outage.PauseOf(hasFailed: false).ShouldBeNull();
        }

        [Fact]
        public void Record_that_calls_no_handler_uses_up_no_probe()
        {
            Outage outage = After(new string('F', Outage.PauseAfter));
            _clock.Advance(TimeSpan.FromMinutes(1));
            outage.PauseOf(hasFailed: false).ShouldBeNull();

            outage.ReturnProbe();

            outage.PauseOf(hasFailed: false).ShouldBeNull();
        }

        [Fact]
        public void Outage_whose_records_have_gone_is_no_trouble_and_does_not_age_the_next_one()
        {
            Outage outage = After("FF");

            _clock.Advance(TimeSpan.FromDays(1));

            outage.Trouble.ShouldBeNull();
            outage.Failed(JobAt(7, failures: 0), isCertain: false, "down", TimeSpan.FromHours(2)).ShouldNotBeNull();
        }

        private static Job JobAt(long offset, int failures) => new(default, new("orders", 0, offset, null, null)) { Failures = failures };

        private Outage After(string events)
        {
            (Outage outage, long offset) = (new(_clock), 0);
            foreach (char next in events)
            {
                if (next == 's')
                {
                    outage.Succeeded();
                    continue;
                }
                outage.Failed(JobAt(offset += next == 'F' ? 1 : 0, next == 'f' ? 1 : 0), isCertain: false, "down", TimeSpan.FromHours(2));
            }
            return outage;
        }
    }
}
