using System.Collections.Concurrent;
using StreamHouse.Broker.Mirroring.Links;
using StreamHouse.Broker.Topics;
using StreamHouse.Client;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Tests.Regions;

/// <summary>The mirrors "t" and "south" have one source, which has no final offset until a test gives it one.</summary>
public sealed class SealOwnerTests : MirrorRig
{
    private readonly Lock _lock = new();
    private readonly ConcurrentQueue<(string Name, string? Value)> _requests = [];
    private TopicConfig _config = TopicConfig.Default.With("retention.ms", "-1");
    private string _final = "";

    [Fact]
    public async Task Cancellation_leaves_a_seal_that_another_mirror_holds_and_only_one_takes_over()
    {
        await StartAsync();
        await Mirrors.CreateAsync(new MirrorRequest("east") { Topic = "south", Source = "t" }, Ct);
        await Mirrors.PauseAsync("south", Ct);
        await BeginAsync("south");
        await BeginAsync("t");
        await CancelAsync("south");
        _config.IsSealed.ShouldBeTrue();

        Finish();
        await PromoteAsync();
        await Mirrors.PromoteAsync("south", Promotion.Planned, Ct);
        await UntilProblemAsync("Another mirror of this topic is promoted", "south");
        await CancelAsync("south");

        _config.IsSealed.ShouldBeTrue();
    }

    [Fact]
    public async Task Late_requests_neither_remove_nor_set_a_seal()
    {
        await StartAsync();
        await BeginAsync("t");
        await CancelAsync("t");
        (string Name, string? Value)[] late = [.. _requests];
        Apply(late[0].Name, late[0].Value);
        _config.IsSealed.ShouldBeFalse();

        Finish();
        await PromoteAsync();
        Apply(late[^1].Name, late[^1].Value);

        _config.IsSealed.ShouldBeTrue();
    }

    [Fact]
    public async Task Seal_of_an_operator_outlasts_a_cancellation_and_a_promotion_seals_again_after_its_removal()
    {
        await StartAsync();
        Apply(TopicConfig.SealedName, "true");
        await BeginAsync("t");
        await CancelAsync("t");
        _config.IsSealed.ShouldBeTrue();

        await BeginAsync("t");
        Apply(TopicConfig.SealedName, null);
        Finish();
        await PromoteAsync();

        _config.IsSealed.ShouldBeTrue();
    }

    [Fact]
    public async Task Promoted_mirror_seals_a_source_again_that_has_come_back_from_a_copy()
    {
        TopicConfig copy = _config;
        await StartAsync();
        Finish();
        await PromoteAsync();
        SealClaims.IsTakenOver(_config, $"{Topic.Id}").ShouldBeTrue();

        lock (_lock)
        {
            _config = copy;
            Finish();
        }

        await Eventually.TrueAsync(() => _config.IsSealed);
        SealClaims.IsTakenOver(_config, $"{Topic.Id}").ShouldBeFalse("A renewed seal proves nothing about the records.");
    }

    [Theory]
    [InlineData(Promotion.Planned)]
    [InlineData(Promotion.Forced)]
    public async Task Promoted_mirror_leaves_a_source_open_that_an_operator_wants_open(Promotion promotion)
    {
        await StartAsync();
        Finish();
        await PromoteAsync(promotion);

        Apply(TopicConfig.SealedName, null);
        int rounds = Source.AskedSettings.Count;

        await Eventually.TrueAsync(() => Source.AskedSettings.Count >= rounds + 3);
        _config.IsSealed.ShouldBeFalse();
    }

    [Fact]
    public async Task Mirror_refuses_a_claim_on_its_own_seal()
    {
        await CreateAsync();

        Task claim = Rig.Broker.TopicAdmin.ChangeConfigAsync(Topic.Id, [new(SealClaims.Name, TopicConfigOperation.Set, "other:4")], Ct);

        (await claim.ShouldThrowAsync<BrokerException>()).Message.ShouldContain("is a mirror");
        Topic.Config.IsSealed.ShouldBeFalse();
    }

    private Task StartAsync()
    {
        Source.Change = Apply;
        Apply(TopicConfig.SealedName, null);
        _requests.Clear();
        return CreateAsync();
    }

    private async Task BeginAsync(string topic)
    {
        await Mirrors.PromoteAsync(topic, Promotion.Planned, Ct);
        await UntilProblemAsync("no final offset", topic);
    }

    private async Task CancelAsync(string topic)
    {
        await Mirrors.PromoteAsync(topic, Promotion.Cancel, Ct);
        await UntilAsync(m => m is { State: MirroringState.Copying, Problem: null }, topic);
    }

    private void Finish()
    {
        _final = "0:10";
        Apply("segment.ms", null);
    }

    private void Apply(string name, string? value)
    {
        lock (_lock)
        {
            _requests.Enqueue((name, value));
            try
            {
                _config = SealClaims.Merge(_config, value is null ? _config.Without(name) : _config.With(name, value));
            }
            catch (BrokerException e)
            {
                throw new LinkException(e.Message);
            }
            Source.Settings = new Dictionary<string, string>(_config.Effective()) { [LinkFacts.FinalOffsets] = _final };
        }
    }
}
