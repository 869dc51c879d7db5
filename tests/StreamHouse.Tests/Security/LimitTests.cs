using System.Diagnostics.Metrics;
using System.Net;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Security;

/// <summary>The arithmetic of quotas and brakes, in virtual time.</summary>
public sealed class LimitTests
{
    private static readonly IPAddress Attacker = IPAddress.Parse("10.0.0.1");
    private static readonly IPAddress Other = IPAddress.Parse("10.0.0.2");

    private readonly ManualTimeProvider _clock = new();
    private readonly SecurityMetrics _metrics = new(new Meter("test"));

    [Fact]
    public void Client_that_waits_as_told_gets_its_rate_and_one_burst()
    {
        ClientLimits limits = Limits(new Quota(new(User: "alice"), Rate(1000)));
        long began = _clock.GetTimestamp();

        for (int i = 0; i < 110; i++)
        {
            _clock.Advance(limits.Charge(QuotaKind.ProducedBytes, "alice", $"client-{i}", 100));
        }

        _clock.GetElapsedTime(began).TotalSeconds.ShouldBe(10, tolerance: 0.001);
        limits.Charge(QuotaKind.ProducedBytes, "bob", "", 1e9).ShouldBe(TimeSpan.Zero);
        limits.Charge(QuotaKind.FetchedBytes, "alice", "", 1e9).ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public void Most_specific_quota_counts_in_the_order_of_Kafka()
    {
        QuotaEntity[] order = [new("u", "c"), new("u", ""), new("u"), new("", "c"), new("", ""), new(""), new(null, "c"), new(null, "")];

        for (int i = 0; i < order.Length; i++)
        {
            QuotaIndex index = new([.. order.Index().Skip(i).Select(e => new Quota(e.Item, Rate(e.Index + 1)))]);

            index.Find(QuotaKind.ProducedBytes, "u", "c")
                .ShouldBe(new QuotaBucket("producer_byte_rate", order[i].User is null ? null : "u", order[i].ClientId is null ? null : "c", i + 1));
        }
    }

    [Fact]
    public void Invented_keys_share_one_bucket_when_the_table_is_full_and_old_debt_stays()
    {
        RateTable<int> table = new(_clock, keysMax: 10);
        table.Charge(-1, 100, 0);

        TimeSpan last = Enumerable.Range(0, 1009).Select(key => table.Charge(key, 0.01, 0)).ToList()[^1];

        last.TotalSeconds.ShouldBe(10, tolerance: 0.001);
        _clock.Advance(TimeSpan.FromSeconds(1));
        table.DebtOf(5000, 0).ShouldBe(TimeSpan.Zero, "keys without debt have made room");
        table.DebtOf(-1, 0).TotalSeconds.ShouldBe(99, tolerance: 0.001);
    }

    [Fact]
    public void Failures_in_a_loop_are_slowed_to_the_limit_and_none_waits_longer_than_a_second()
    {
        FailureBrake brake = Limits().CreateBrake(IPAddress.Loopback);
        long began = _clock.GetTimestamp();

        Enumerable.Range(0, 1500).ToList().ForEach(_ => _clock.Advance(brake.NoteFailure()));

        _clock.GetElapsedTime(began).TotalSeconds.ShouldBe(5, tolerance: 0.02);
        Enumerable.Range(0, 10_000).Max(_ => brake.NoteFailure()).TotalSeconds.ShouldBe(1, tolerance: 0.001);
    }

    [Fact]
    public void New_connections_do_not_escape_the_brake_and_a_neighbour_with_rare_failures_does_not_wait()
    {
        ClientLimits limits = Limits();

        bool[] waits = [.. Enumerable.Range(0, 20).Select(_ => limits.CreateBrake(IPAddress.Loopback))
            .Select(brake => Enumerable.Range(0, 900).Max(_ => brake.NoteFailure()) > TimeSpan.Zero)];

        (waits[0], waits[^1]).ShouldBe((false, true));
        limits.CreateBrake(IPAddress.Loopback).NoteFailure().ShouldBe(TimeSpan.Zero);
    }

    [Fact]
    public async Task Address_that_opens_connections_too_fast_waits_and_is_then_refused()
    {
        ClientLimits limits = Limits(new Quota(new(Ip: "10.0.0.1"), new Dictionary<string, double> { ["connection_creation_rate"] = 10 }));

        Task<bool>[] flood = [.. Enumerable.Range(0, 100).Select(_ => limits.AdmitConnectionAsync(Attacker).AsTask())];

        flood.Count(c => c.IsCompleted).ShouldBeInRange(9, 10);
        limits.AdmitConnectionAsync(Other).AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        _clock.Advance(TimeSpan.FromSeconds(1));
        (await Task.WhenAll(flood)).Count(isAdmitted => isAdmitted).ShouldBeInRange(20, 21);
    }

    [Fact]
    public void One_machine_cannot_take_the_last_connections()
    {
        ConnectionShares shares = new(1000, 1000);

        Enumerable.Range(1, 2000).Count(i => shares.TryOpen(IPAddress.Parse($"2001:db8::{i:x}")) == ConnectionRefusal.None).ShouldBe(900);

        shares.TryOpen(Other).ShouldBe(ConnectionRefusal.None);
    }

    [Fact]
    public async Task Guesses_are_not_even_checked_beyond_the_limit_however_many_wait()
    {
        using GuessingBrake brake = new(new LimitOptions(), _metrics, _clock);
        int checks = 0;

        Task<bool>[] guesses = [.. Enumerable.Range(0, 500).Select(_ => Try(brake, Attacker, "alice", () => Interlocked.Increment(ref checks) < 0))];

        checks.ShouldBe(11);
        (await Try(brake, Other, "alice", () => true)).ShouldBeTrue();
        (await Try(brake, Attacker, "bob", () => true)).ShouldBeTrue();
        guesses.Count(guess => !guess.IsCompleted).ShouldBe(16, "more must not hold memory");

        // A few of the waiting guesses may get their turn while the clock advances.
        await Eventually.TrueAsync(() =>
        {
            _clock.Advance(TimeSpan.FromSeconds(6));
            return Array.TrueForAll(guesses, guess => guess.IsCompleted);
        });
        checks.ShouldBeLessThan(20);
        guesses.Count(guess => guess.Exception?.InnerException is BrokerException { Code: BrokerErrorCode.Overloaded }).ShouldBe(500 - checks);
    }

    [Fact]
    public async Task Guessing_for_many_users_or_from_many_addresses_does_not_lock_out_a_user_at_its_usual_address()
    {
        using GuessingBrake brake = new(new LimitOptions(), _metrics, _clock);
        await Try(brake, Attacker, "alice", () => true);

        Enumerable.Range(0, 200).Count(i => Try(brake, Attacker, $"user-{i}", () => false).IsCompletedSuccessfully).ShouldBeInRange(100, 101);
        Enumerable.Range(0, 200).Count(i => Try(brake, new IPAddress(i / 10), "alice", () => false).IsCompletedSuccessfully)
            .ShouldBeInRange(100, 111);

        Try(brake, Attacker, "alice", () => true).IsCompletedSuccessfully.ShouldBeTrue();
        Try(brake, Other, "alice", () => true).IsCompletedSuccessfully.ShouldBeTrue("this address has had no failure");
    }

    [Fact]
    public void Tokens_from_an_address_are_not_checked_after_thousands_of_wrong_ones()
    {
        using GuessingBrake brake = new(new LimitOptions(), _metrics, _clock);

        Enumerable.Range(0, 5100).ToList().ForEach(_ => brake.NoteWrongToken(Attacker));

        Should.Throw<BrokerException>(() => brake.AdmitToken(Attacker));
        brake.AdmitToken(Other);
        _clock.Advance(TimeSpan.FromSeconds(1));
        brake.AdmitToken(Attacker);
    }

    private static Task<bool> Try(GuessingBrake brake, IPAddress address, string user, Func<bool> check) =>
        brake.CheckAsync(address, user, check, CancellationToken.None).AsTask();

    private static Dictionary<string, double> Rate(double rate) => new() { ["producer_byte_rate"] = rate };

    private ClientLimits Limits(params Quota[] quotas)
    {
        QuotaIndex index = new(quotas);
        return new ClientLimits(() => index, new LimitOptions(), _metrics, _clock);
    }
}
