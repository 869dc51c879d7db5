using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Cluster;
using StreamHouse.Broker.Health;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.Witnesses;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Storage.Files;
using StreamHouse.Storage.Metadata;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Objects;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Cluster;

/// <summary>A process has not renewed its session for too long, and asks another one. The store returns at the worst moments.</summary>
public sealed class MetadataLossTests : IAsyncLifetime, IWitnessCalls, ILeasedPartitions
{
    private static readonly ClusterMembership Mine = new() { AgentId = "me" };
    private static readonly ClusterMembership Others = new() { AgentId = "other" };

    private readonly ManualTimeProvider _time = new();
    private readonly Leadership _leadership = new(Guid.NewGuid());
    private SqlMetadataStore _store = null!;
    private FaultyMetadata _metadata = null!;
    private FaultyMetadata _otherMetadata = null!;
    private ProcessSession _session = null!;
    private ProcessSession _otherSession = null!;
    private Witness _witness = null!;
    private MetadataLoss _loss = null!;
    private Predicate<WitnessQuestion> _renewsBefore = static _ => false;

    public async ValueTask InitializeAsync()
    {
        _store = await SqlMetadataStore.OpenInMemoryAsync(_time, Ct);
        _metadata = FaultyMetadata.Over(_store);
        _session = await RegisterAsync((IMetadataStore)(object)_metadata, Mine, _leadership);
        _otherSession = await RegisterAsync(_store, Others, new Leadership(Guid.NewGuid()));
        ClusterFollower cluster = new(_store, _time);
        await cluster.ReadAsync();
        AbsentServers absent = new(Mine.SessionTimeToLive, _time);
        StoreHealth health = new("The object store", "uploads", _time, NullLogger.Instance);
        BucketWatch bucket = new(health, new WatchedReads(new HookedObjectStore(), _time), "marker", write: null, _time);
        _otherMetadata = FaultyMetadata.Over(_store);
        _witness = new Witness(
            (IMetadataStore)(object)_otherMetadata, _otherSession, cluster, bucket, findAgentFault: null, absent, Others, _time, NullLogger.Instance);
        _loss = new MetadataLoss(
            _session, _leadership, this, cluster, static () => Task.CompletedTask, new Survey(this, cluster, Mine), absent, Mine, _time,
            NullLogger.Instance);
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task Another_process_ends_the_session_on_request()
    {
        await PassAsync(seconds: 14, otherRenews: true);

        _loss.HasSteppedAside.ShouldBeTrue();
        (await HasSessionAsync()).ShouldBeFalse();
    }

    [Fact]
    public async Task A_request_that_arrives_after_a_renewal_ends_no_session_that_the_process_trusts()
    {
        _renewsBefore = static question => question.EndsSession is not null;

        await PassAsync(seconds: 14, otherRenews: true);

        (_session.IsSure, await HasSessionAsync()).ShouldBe((true, true));
    }

    [Fact]
    public async Task A_renewal_during_the_first_question_saves_the_session()
    {
        Guid first = _leadership.Incarnation;
        await PassAsync(seconds: 13, otherRenews: true);
        _renewsBefore = static _ => true;

        await PassAsync(seconds: 1, otherRenews: true);

        (_leadership.Incarnation, _session.IsSure, await HasSessionAsync()).ShouldBe((first, true, true));
    }

    [Fact]
    public async Task A_renewal_in_flight_does_not_restore_trust_in_a_session_that_is_given_up()
    {
        Guid first = _leadership.Incarnation;
        _time.Advance(Mine.SessionTimeToLive);
        _metadata.OnCall = _ => _session.TryGiveUp(first).ShouldBeTrue();

        await _session.RenewAsync(SessionReport.None, this, Ct);
        _session.IsSure.ShouldBeFalse();

        _metadata.OnCall = null;
        await _session.RenewAsync(SessionReport.None, this, Ct);
        (_leadership.Incarnation == first, _session.IsSure).ShouldBe((false, true));
    }

    [Fact]
    public async Task The_session_survives_an_outage_for_all_although_the_other_process_recovers_first()
    {
        Guid first = _leadership.Incarnation;
        await PassAsync(seconds: 30, otherRenews: false);
        await PassAsync(seconds: 5, otherRenews: true);

        await _session.RenewAsync(SessionReport.None, this, Ct);

        (_leadership.Incarnation, _session.IsSure).ShouldBe((first, true));
    }

    [Fact]
    public async Task The_other_process_is_steady_only_a_whole_time_to_live_after_its_own_gap()
    {
        await PassAsync(seconds: 30, otherRenews: false);
        await PassAsync(seconds: 1, otherRenews: true);

        await PassAsync(seconds: 10, otherRenews: true);
        (await _witness.AnswerAsync(new WitnessQuestion(Abilities.None), Ct)).IsSteady.ShouldBeFalse();

        await PassAsync(seconds: 1, otherRenews: true);
        (await _witness.AnswerAsync(new WitnessQuestion(Abilities.None), Ct)).IsSteady.ShouldBeTrue();
    }

    [Fact]
    public async Task A_process_with_a_fresh_session_does_not_vouch_for_a_store_that_refuses_it()
    {
        WitnessQuestion question = new(Abilities.Metadata);
        (await _witness.AnswerAsync(question, Ct)).Has.ShouldBe(Abilities.Metadata);

        _otherMetadata.OnCall = static _ => throw new MetadataUnavailableException("The store refuses.");

        (await _witness.AnswerAsync(question, Ct)).Has.ShouldBe(Abilities.None);
    }

    async Task<WitnessAnswer?> IWitnessCalls.AskWitnessAsync(ClusterNode witness, WitnessQuestion question)
    {
        if (_renewsBefore(question))
        {
            await _session.RenewAsync(SessionReport.None, this, Ct);
        }
        return await _witness.AnswerAsync(question, Ct);
    }

    void ILeasedPartitions.CloseAllBut(IReadOnlyList<Lease> held)
    {
        // The process leads nothing.
    }

    private async Task<ProcessSession> RegisterAsync(ISessionStore store, ClusterMembership options, Leadership leadership)
    {
        ProcessSession session = new(store, options, leadership, new SystemRandomSource(), _time, NullLogger.Instance);
        await session.RegisterAsync(new Dictionary<string, string>(), Ct);
        return session;
    }

    private async Task PassAsync(int seconds, bool otherRenews)
    {
        for (int second = 0; second < seconds; second++)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            if (otherRenews)
            {
                await _otherSession.RenewAsync(SessionReport.None, this, Ct);
            }
            _witness.Check();
            await _loss.CheckAsync(Ct);
        }
    }

    private async Task<bool> HasSessionAsync() => (await _store.ListNodesAsync(Ct)).Any(n => n.Incarnation == _leadership.Incarnation);
}
