using StreamHouse.Broker.Topics;
using StreamHouse.Contracts.Topics;
using StreamHouse.FrontEnds.Kafka;
using StreamHouse.FrontEnds.Kafka.Groups;
using StreamHouse.Kafka;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Kafka.Handlers;

public sealed class TopicPatternsTests
{
    private readonly TopicCatalog _topics = new(TimeProvider.System);
    private readonly TopicPatterns _patterns;

    public TopicPatternsTests()
    {
        _patterns = new TopicPatterns(_topics, new ManualTimeProvider());
        Array.ForEach(["a.b", "axb", "orders", "orders-1", "Orders-eu"], name => Add(name));
    }

    [Theory]
    [InlineData("orders", "orders")]
    [InlineData("^orders", "orders")]
    [InlineData("rder", "")]
    [InlineData("orders|a", "orders")]
    [InlineData("(^orders-.*)|(^a\\.b$)", "a.b orders-1")]
    [InlineData("(?i)ORDERS-\\w+", "Orders-eu orders-1")]
    [InlineData("(?P<kind>orders)\\-[[:digit:]]", "orders-1")]
    [InlineData("a[[:^alpha:]]b", "a.b")]
    [InlineData("\\Qa.b\\E", "a.b")]
    [InlineData("(?U)\\p{Lu}\\pL+-e\\x{75}", "Orders-eu")]
    [InlineData("a[]x(]b|\\_", "axb")]
    [InlineData("\\p{Latin}+", "axb orders")]
    [InlineData("[\\p{Latin}-_]+\\p{Nd}", "orders-1")]
    [InlineData("[[:alpha:]-.]{3}", "a.b axb")]
    [InlineData("a\\p{Common}b|\\p{Greek}+", "a.b")]
    [InlineData("a\\p{^Latin}b", "a.b")]
    [InlineData("a\\P{^Latin}b", "axb")]
    [InlineData("a[^\\P{L}]b", "axb")]
    [InlineData("(?i)a\\P{Lu}b", "a.b")]
    [InlineData("\\P{Han}\\p{Any}b", "a.b axb")]
    [InlineData("a\\056b|\\141xb|\\x{1F600}", "a.b axb")]
    public async Task A_pattern_in_RE2_matches_whole_names(string pattern, string expected) =>
        string.Join(' ', await _patterns.MatchAsync(pattern, default)).ShouldBe(expected);

    [Theory]
    [InlineData("(")]
    [InlineData("a)|(b")]
    [InlineData("[a")]
    [InlineData("*")]
    [InlineData("a\\")]
    [InlineData("(a)\\1")]
    [InlineData("(?=a)a")]
    [InlineData("(?x)a#")]
    [InlineData("[[:nothing:]]")]
    [InlineData("\\p{Nothing}")]
    [InlineData("\\p{latin}")]
    [InlineData("\\x{110000}")]
    [InlineData("((a{1000}){1000}){1000}")]
    public async Task An_invalid_or_huge_pattern_is_refused(string pattern) =>
        (await Should.ThrowAsync<PartRefusedException>(() => _patterns.MatchAsync(pattern, default))).Code
            .ShouldBe(KafkaErrorCode.InvalidRegularExpression);

    [Fact]
    public async Task A_pattern_that_would_backtrack_for_years_is_answered()
    {
        Add(new string('a', 249));
        (await _patterns.MatchAsync("(a|aa)+(a*)*c", default)).ShouldBeEmpty();
        await Should.ThrowAsync<PartRefusedException>(() => _patterns.MatchAsync(new string('a', 5000), default));
    }

    [Fact]
    public async Task A_result_is_shared_until_the_topics_change()
    {
        IReadOnlyList<string> first = await _patterns.MatchAsync("orders.*", default);
        (await _patterns.MatchAsync("orders.*", default)).ShouldBeSameAs(first);

        TopicDescription added = Add("orders-2");
        (await _patterns.MatchAsync("orders.*", default)).ShouldContain("orders-2");
        _topics.Remove(added);
        (await _patterns.MatchAsync("orders.*", default)).ShouldBe(first);
    }

    [Fact]
    public async Task A_search_that_takes_too_long_ends_and_may_be_repeated()
    {
        RacingClock clock = new() { Step = TimeSpan.FromSeconds(1) };
        TopicPatterns patterns = new(_topics, clock);

        (await Should.ThrowAsync<PartRefusedException>(() => patterns.MatchAsync("orders", default))).Code
            .ShouldBe(KafkaErrorCode.CoordinatorLoadInProgress);

        (await patterns.TryMatchSoonAsync("orders", default)).ShouldBeNull();
        await Should.ThrowAsync<PartRefusedException>(() => _patterns.TryMatchSoonAsync("(", default));

        clock.Step = TimeSpan.Zero;
        (await patterns.MatchAsync("orders", default)).ShouldBe(["orders"]);
    }

    private TopicDescription Add(string name)
    {
        TopicDescription topic = new(new TopicId(Guid.NewGuid()), name, 1, Durability.Local, TopicConfig.Default, DateTimeOffset.UnixEpoch);
        _topics.Put(topic);
        return topic;
    }

    private sealed class RacingClock : TimeProvider
    {
        private long _now;

        public TimeSpan Step { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => _now += Step.Ticks;
    }
}
