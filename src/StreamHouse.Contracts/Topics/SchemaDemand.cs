namespace StreamHouse.Contracts.Topics;

/// <summary>How the subject of a key or a value is named.</summary>
public enum SubjectStrategy
{
    /// <summary>The topic, and <c>-key</c> or <c>-value</c>.</summary>
    TopicName,

    /// <summary>The full name of the record's type.</summary>
    RecordName,

    /// <summary>The topic, a hyphen, and the full name of the record's type.</summary>
    TopicRecordName,
}

/// <summary>What a topic demands of its keys, or of its values.</summary>
/// <param name="NeedsId">Whether each must name a schema of its subject.</param>
/// <param name="NeedsPayload">Whether each must also decode by that schema.</param>
/// <param name="Strategy">The name of the subject.</param>
public readonly record struct SchemaDemand(bool NeedsId, bool NeedsPayload, SubjectStrategy Strategy)
{
    private const string JavaPackage = "io.confluent.kafka.serializers.subject.";

    /// <summary>Whether the check must parse schemas, which can take long.</summary>
    public bool NeedsParsing => NeedsPayload || (NeedsId && Strategy != SubjectStrategy.TopicName);

    internal static SchemaDemand Of(TopicConfig config, string part)
    {
        bool needsPayload = config[$"streamhouse.{part}.payload.validation"] == "true";
        string strategy = config[$"confluent.{part}.subject.name.strategy"];
        return new(
            needsPayload || config[$"confluent.{part}.schema.validation"] == "true", needsPayload,
            strategy.EndsWith("TopicRecordNameStrategy", StringComparison.Ordinal) ? SubjectStrategy.TopicRecordName
            : strategy.EndsWith("RecordNameStrategy", StringComparison.Ordinal) ? SubjectStrategy.RecordName
            : SubjectStrategy.TopicName);
    }

    internal static TopicSetting IdSetting(string part) =>
        new($"confluent.{part}.schema.validation", TopicSettingKind.Flag, "false", $"Each {part} must name a registered schema of its subject.");

    internal static TopicSetting PayloadSetting(string part) =>
        new($"streamhouse.{part}.payload.validation", TopicSettingKind.Flag, "false", $"Each {part} must name a registered schema, and decode by it.");

    internal static TopicSetting StrategySetting(string part) => new(
        $"confluent.{part}.subject.name.strategy", TopicSettingKind.Text, JavaPackage + "TopicNameStrategy",
        $"Names the subject in which the schema of a {part} must be.")
    {
        Choices =
        [
            "TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy",
            JavaPackage + "TopicNameStrategy", JavaPackage + "RecordNameStrategy", JavaPackage + "TopicRecordNameStrategy",
        ],
    };
}
