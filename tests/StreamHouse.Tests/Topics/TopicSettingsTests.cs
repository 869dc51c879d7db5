using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Topics;

public sealed class TopicSettingsTests
{
    // The topic settings that Kafka 4.4 describes, with their defaults, then those that only Kafka 3 has.
    private const string KafkasDefaults =
        """
        cleanup.policy=delete compression.gzip.level=-1 compression.lz4.level=9 compression.type=producer compression.zstd.level=3
        delete.retention.ms=86400000 errors.deadletterqueue.group.enable=false file.delete.delay.ms=60000 flush.messages=9223372036854775807
        flush.ms=9223372036854775807 follower.replication.throttled.replicas= index.interval.bytes=4096 leader.replication.throttled.replicas=
        local.retention.bytes=-2 local.retention.ms=-2 max.compaction.lag.ms=9223372036854775807 max.decompressed.message.bytes=2147483639
        max.message.bytes=1048588 message.timestamp.after.max.ms=3600000 message.timestamp.before.max.ms=9223372036854775807
        message.timestamp.type=CreateTime min.cleanable.dirty.ratio=0.5 min.compaction.lag.ms=0 min.insync.replicas=1 preallocate=false
        remote.copy.lag.bytes=-1 remote.copy.lag.ms=0 remote.log.copy.disable=false remote.log.delete.on.disable=false remote.storage.enable=false
        retention.bytes=-1 retention.ms=604800000 segment.bytes=1073741824 segment.index.bytes=10485760 segment.jitter.ms=0 segment.ms=604800000
        unclean.leader.election.enable=false
        message.downconversion.enable=true message.format.version=3.0-IV1 message.timestamp.difference.max.ms=9223372036854775807
        """;

    [Fact]
    public void Settings_and_defaults_are_those_of_Kafka_and_can_be_set()
    {
        KeyValuePair<string, string>[] kafka =
            [.. KafkasDefaults.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(s => s.Split('='))
                .Select(s => KeyValuePair.Create(s[0], s[1]))];

        TopicConfig.Default.Effective().Where(s => s.Key.Split('.')[0] is not ("streamhouse" or "confluent"))
            .ShouldBe(kafka.OrderBy(s => s.Key, StringComparer.Ordinal));
        TopicConfig.Parse(kafka).Effective().ShouldBe(TopicConfig.Default.Effective());
        TopicConfig.Parse(kafka).Overrides.Count.ShouldBe(kafka.Length);
    }

    [Theory]
    [InlineData("retention.ms", " 1000 ", "1000")]
    [InlineData("retention.bytes", "-2", "-2")]
    [InlineData("max.message.bytes", "2147483647", "2147483647")]
    [InlineData("max.message.bytes", "500", "500")]
    [InlineData("cleanup.policy", "compact , delete", "compact,delete")]
    [InlineData("cleanup.policy", "", "")]
    [InlineData("preallocate", "TRUE", "true")]
    [InlineData("min.cleanable.dirty.ratio", "0.000001", "0.000001")]
    [InlineData("min.cleanable.dirty.ratio", "1e-6", "1e-6")]
    [InlineData("compression.zstd.level", "-7", "-7")]
    [InlineData("leader.replication.throttled.replicas", "0:1, 1:2", "0:1,1:2")]
    [InlineData("leader.replication.throttled.replicas", "*", "*")]
    public void Accepted_values_are_kept_in_Kafkas_form(string name, string value, string kept) =>
        TopicConfig.Default.With(name, value).Overrides.ShouldHaveSingleItem().ShouldBe(KeyValuePair.Create(name, kept));

    [Theory]
    [InlineData("retention.ms", "", "a whole number, -1 or more")]
    [InlineData("max.message.bytes", "2147483648", "from 0 to 2147483647")]
    [InlineData("cleanup.policy", "delete,,compact", "a list of compact, delete")]
    [InlineData("compression.type", "GZIP", "one of producer, uncompressed, gzip, snappy, lz4, zstd")]
    [InlineData("preallocate", "1", "true or false")]
    [InlineData("min.cleanable.dirty.ratio", "1.1", "from 0 to 1")]
    [InlineData("min.cleanable.dirty.ratio", "NaN", "from 0 to 1")]
    [InlineData("follower.replication.throttled.replicas", "all", "partition:broker")]
    public void Refusal_names_the_setting_and_what_it_accepts(string name, string value, string accepted)
    {
        BrokerException refused = Should.Throw<BrokerException>(() => TopicConfig.Default.With(name, value));

        refused.Code.ShouldBe(BrokerErrorCode.InvalidConfig);
        refused.Message.ShouldContain(name);
        refused.Message.ShouldContain(accepted);
    }

    [Theory]
    [InlineData("retention", "Did you mean 'retention.ms'?")]
    [InlineData("clean.policy", "Did you mean 'cleanup.policy'?")]
    [InlineData("max.messages.bytes", "Did you mean 'max.message.bytes'?")]
    [InlineData("x", "streamctl topic describe")]
    [InlineData("", "streamctl topic describe")]
    public void Unknown_setting_is_refused_with_a_suggestion(string name, string suggestion) =>
        Should.Throw<BrokerException>(() => TopicConfig.Default.With(name, "1")).Message.ShouldContain(suggestion);

    [Fact]
    public void Contradictory_settings_are_refused_together_but_not_on_the_way()
    {
        TopicConfig config = TopicConfig.Parse([new("max.compaction.lag.ms", "10"), new("min.compaction.lag.ms", "5")]);

        config.Apply([new("min.compaction.lag.ms", TopicConfigOperation.Set, "20"), new("max.compaction.lag.ms", TopicConfigOperation.Set, "30")])
            ["min.compaction.lag.ms"].ShouldBe("20");
        Should.Throw<BrokerException>(() => config.With("min.compaction.lag.ms", "11")).Message.ShouldContain("max.compaction.lag.ms");
    }

    [Fact]
    public void Compression_has_the_level_of_its_codec()
    {
        TopicConfig config = TopicConfig.Parse([new("compression.gzip.level", "4"), new("compression.zstd.level", "19")]);

        (config.Compression, config.CompressionLevel).ShouldBe(((CompressionCodec?)null, 0));
        config = config.With("compression.type", "zstd");
        (config.Compression, config.CompressionLevel).ShouldBe((CompressionCodec.Zstd, 19));
        config = config.With("compression.type", "uncompressed");
        (config.Compression, config.CompressionLevel).ShouldBe((CompressionCodec.None, 0));
    }

    [Fact]
    public void Configs_with_the_same_settings_are_equal()
    {
        TopicConfig config = TopicConfig.Default.With("retention.ms", "5");

        config.ShouldBe(TopicConfig.Default.With("retention.ms", "5"));
        config.GetHashCode().ShouldBe(TopicConfig.Default.With("retention.ms", "5").GetHashCode());
        config.ShouldNotBe(TopicConfig.Default);
        config.Without("retention.ms").ShouldBeSameAs(TopicConfig.Default);
    }
}
