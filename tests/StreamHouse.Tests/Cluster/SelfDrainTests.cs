using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

public sealed class SelfDrainTests : IAsyncLifetime
{
    private static readonly TimeSpan Ttl = TimeSpan.FromMinutes(10);

    private readonly ManualTimeProvider _time = new();
    private readonly StoreHealth _health;
    private SqlMetadataStore _store = null!;
    private FaultyMetadata _metadata = null!;
    private SelfDrain _drain = null!;
    private bool? _othersSucceed;

    public SelfDrainTests() => _health = new StoreHealth("The object store", "uploads", _time, NullLogger.Instance);

    public async ValueTask InitializeAsync()
    {
        _store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);
        _metadata = FaultyMetadata.Over(_store);
        _drain = new SelfDrain((IMetadataStore)(object)_metadata, _health, new ClusterMembership { AgentId = "me" }, _time, NullLogger.Instance)
        {
            AskOthers = _ => Task.FromResult(_othersSucceed),
        };
        foreach (string agent in new[] { "me", "other" })
        {
            await RegisterAsync(agent);
        }
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_process_that_alone_cannot_write_objects_gives_up_its_partitions_until_a_write_succeeds()
    {
        await FailAloneAsync();
        for (int i = 0; i < 3; i++)
        {
            await _drain.CheckAsync(Ct);
            (await IsDrainingAsync()).ShouldBeTrue();
        }

        _health.WriteSucceeded();
        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task An_idle_process_notices_by_small_writes_that_it_cannot_write()
    {
        _health.SmallWriteFailed(new IOException("no route"), _time.GetTimestamp());
        _time.Advance(TimeSpan.FromSeconds(11));
        await WriteElsewhereAsync();
        await _drain.CheckAsync(Ct);
        (await IsDrainingAsync()).ShouldBeTrue();

        _health.SmallWriteSucceeded();
        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task A_small_write_does_not_prove_that_uploads_work()
    {
        await FailAloneAsync();

        _health.SmallWriteSucceeded();
        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeTrue();
        _health.SinceLastWrite.ShouldBeNull();
    }

    [Fact]
    public async Task A_lost_reply_does_not_leave_the_process_without_partitions()
    {
        await FailAloneAsync();
        _metadata.LosesReplyOf = nameof(ISessionStore.SetImpairedAsync);
        await Should.ThrowAsync<MetadataUnavailableException>(() => _drain.CheckAsync(Ct));

        _health.WriteSucceeded();
        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task A_new_session_drains_too()
    {
        await FailAloneAsync();
        await _drain.CheckAsync(Ct);
        await RegisterAsync("me");

        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeTrue();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_process_that_an_operator_drains_stays_so(bool operatorIsFirst)
    {
        await FailAloneAsync();
        if (!operatorIsFirst)
        {
            await _drain.CheckAsync(Ct);
        }
        await _store.SetDrainingAsync("me", draining: true, Ct);
        await _drain.CheckAsync(Ct);

        _health.WriteSucceeded();
        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBeTrue();
    }

    /// <param name="writtenAfter">When another process wrote last, in seconds since the first failure here.</param>
    /// <param name="seconds">When this process checks.</param>
    /// <param name="drains">The expected result: whether it drains.</param>
    [Theory]
    [InlineData(0, 11, false)] // An outage for all: the last writes end at about the same time.
    [InlineData(4, 11, false)]
    [InlineData(4, 500, false)]
    [InlineData(6, 9, false)]
    [InlineData(6, 11, true)]
    [InlineData(40, 100, true)] // An idle process writes a milestone once a minute.
    [InlineData(40, 400, false)]
    public async Task Partitions_move_only_if_another_process_has_written_since(int writtenAfter, int seconds, bool drains)
    {
        _health.WriteFailed(new IOException("no route"));
        _time.Advance(TimeSpan.FromSeconds(writtenAfter));
        await WriteElsewhereAsync();
        _time.Advance(TimeSpan.FromSeconds(seconds - writtenAfter));

        await _drain.CheckAsync(Ct);

        (await IsDrainingAsync()).ShouldBe(drains);
    }

    /// <param name="stallsAfter">When an upload begins to stand still, in seconds since the end of the outage.</param>
    /// <param name="hasRecovered">Whether this process has had no fault for a moment before that upload is noticed.</param>
    /// <param name="drainsAfter">The expected result: how many seconds after the notice the process drains.</param>
    [Theory]
    [InlineData(-1, true, 31)]
    [InlineData(6, false, 21)]
    [InlineData(6, true, 4)]
    public async Task Uploads_get_time_to_recover_from_an_outage_for_all_but_later_faults_do_not(int stallsAfter, bool hasRecovered, int drainsAfter)
    {
        TimeoutException stall = new("no progress");
        _othersSucceed = false;
        _health.UploadStalls(stall, _time.GetTimestamp());
        await CheckForAsync(10);
        _othersSucceed = true;
        if (hasRecovered)
        {
            _health.NoUploadStalls();
        }
        await CheckForAsync(stallsAfter + 4);

        _health.UploadStalls(stall, _time.GetTimestamp() - (4 * _time.TimestampFrequency));

        await CheckForAsync(drainsAfter - 1);
        (await IsDrainingAsync()).ShouldBeFalse();
        await CheckForAsync(1);
        (await IsDrainingAsync()).ShouldBeTrue();
    }

    private async Task CheckForAsync(int seconds)
    {
        for (int i = 0; i < seconds; i++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await _drain.CheckAsync(Ct);
        }
    }

    private async Task FailAloneAsync()
    {
        _health.WriteFailed(new IOException("no route"));
        _time.Advance(TimeSpan.FromSeconds(11));
        await WriteElsewhereAsync();
    }

    private Task<int> RegisterAsync(string agent) =>
        _store.RegisterSessionAsync(new Session(Guid.NewGuid(), agent, new Dictionary<string, string>()), Ttl, Ct);

    private async Task WriteElsewhereAsync()
    {
        ClusterNode other = (await _store.ListNodesAsync(Ct)).Single(n => n.AgentId == "other");
        await _store.RenewSessionAsync(other.Incarnation, Ttl, new SessionReport(TimeSpan.Zero, []), Ct);
    }

    private async Task<bool> IsDrainingAsync() => (await _store.ListNodesAsync(Ct)).Single(n => n.AgentId == "me").IsDraining;
}
