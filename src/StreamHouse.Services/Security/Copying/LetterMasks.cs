using StreamHouse.Contracts.Groups;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Security.Copying;

/// <summary>
/// Notes the masked origins of a topic for dead letters. A search finds them in each letter's headers, but a mirror in another cluster needs
/// them before its first record. Thread-safe.
/// </summary>
internal sealed class LetterMasks(AccessControl access) : ILetterMasks
{
    public async Task<bool> TryPrepareAsync(string source, string target, bool hasOlderServers, CancellationToken ct)
    {
        AccessRules present = await access.Rules.ReadAsync(ct);
        if (hasOlderServers)
        {
            return RecordRules.MayCopy(present, source, target);
        }
        if (ListMasked(present, source).Except(OriginsOf(present, target)).Any())
        {
            await access.Rules.ChangeAsync(Note, ct);
        }
        return true;

        void Note(AccessRules rules, RuleChanges changes)
        {
            string[] origins = [.. OriginsOf(rules, target).Where(rules.MaskedTopics.Contains).Union(ListMasked(rules, source))];
            RecordRules own = rules.Records.GetValueOrDefault(target) ?? new RecordRules(target);
            changes.Put(own with { Origins = origins.Length > 0 ? origins : null });
        }
    }

    // The source can hold letters itself.
    private static IEnumerable<string> ListMasked(AccessRules rules, string source) =>
        OriginsOf(rules, source).Append(source).Where(rules.MaskedTopics.Contains);

    private static IReadOnlyList<string> OriginsOf(AccessRules rules, string topic) => rules.Records.GetValueOrDefault(topic)?.Origins ?? [];
}
