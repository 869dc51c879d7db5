using System.Text.Json;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Security.Copying;

/// <summary>The value of <see cref="LinkFacts.Masks"/>: a topic's stored document, or nothing if the topic has no masks.</summary>
internal static class MaskFact
{
    private const string LettersSuffix = ".dead-letters";

    /// <summary>A topic for dead letters also gets the masks of their origins, because the other cluster may mirror none of those.</summary>
    public static string Format(AccessRules rules, TopicDescription topic)
    {
        IReadOnlyList<string> noted = rules.Records.GetValueOrDefault(topic.Name)?.Origins ?? [];
        string[] origins = [.. ListNamedOrigins(topic.Name).Union(noted).Where(rules.MaskedTopics.Contains)];
        RecordRules shown = rules.Combine(topic.Name, origins);
        return shown.Masks is null ? "" : new Rule(Records: new RecordRules(topic.Name, shown.Schema, shown.Masks)).Format();
    }

    /// <exception cref="BrokerException">The text is no such document.</exception>
    public static RecordRules Parse(string fact)
    {
        try
        {
            RecordRules? rules = fact.Length == 0 ? new RecordRules("") : JsonSerializer.Deserialize(fact, RuleJson.Default.Rule)?.Records;
            return rules is not null && IsComplete(rules) ? new RecordRules(rules.Topic, rules.Schema, rules.Masks) : throw new JsonException();
        }
        catch (JsonException e)
        {
            throw new BrokerException(BrokerErrorCode.LinkFailed, "The source describes the masks in a form that this server cannot read.", e);
        }
    }

    // The .NET client names the topic TOPIC.GROUP.dead-letters, and both parts may have dots.
    private static IEnumerable<string> ListNamedOrigins(string name) => !name.EndsWith(LettersSuffix, StringComparison.Ordinal) ? []
        : Enumerable.Range(0, name.Length - LettersSuffix.Length).Where(at => name[at] == '.').Select(at => name[..at]);

    private static bool IsComplete(RecordRules rules)
    {
        bool hasSoundSchema = rules.Schema is null or { Type: not null, Text: not null, Message: not null };
        return hasSoundSchema && (rules.Masks is not { } masks || (HasTexts(masks.Paths) && HasTexts(masks.Headers) && HasTexts(masks.Patterns)));

        static bool HasTexts(IReadOnlyList<string?>? texts) => texts is not null && !texts.Contains(null);
    }
}
