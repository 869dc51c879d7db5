using StreamHouse.Contracts.Mirrors;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Security.Copying;

/// <summary>
/// Copies the masks of a source, with the schema that their paths rely on. It never removes a mask, because a source may only have lost it in a
/// restore. It adds each one once, so that regions which follow each other can remove it. Every server of a cluster may run this at once.
/// </summary>
internal sealed class MaskFollower(AccessControl access) : ILinkedMasks
{
    public async Task FollowAsync(string topic, string link, string fact, bool isNew, CancellationToken ct)
    {
        RecordRules theirs = MaskFact.Parse(fact);
        FollowedRules? shown = theirs.Masks is null ? null : new(theirs.Masks, theirs.Schema?.Digest());
        string key = link.ToLowerInvariant();
        FollowedRules? known = access.Rules.Current.Records.GetValueOrDefault(topic)?.Followed?.GetValueOrDefault(key);
        bool isKnown = shown is null ? known is null : !isNew && shown.IsSameAs(known);
        if (isKnown)
        {
            return;
        }
        bool hasChanged = false;
        await access.Rules.ChangeAsync(Apply, ct);
        if (hasChanged)
        {
            AuditEvent change = new(AuditAction.ChangeMasks, "", Origin: null, topic) { Details = $"following the link {link}" };
            await access.Audit.RecordAsync([change]);
        }

        void Apply(AccessRules rules, RuleChanges changes)
        {
            RecordRules own = rules.Records.GetValueOrDefault(topic) ?? new RecordRules(topic);
            RecordRules changed = isNew ? own.Inherit(theirs) : Follow(own, theirs, own.Followed?.GetValueOrDefault(key));
            hasChanged = changed.Schema != own.Schema || (changed.Masks is not null && own.Masks?.Covers(changed.Masks) != true);
            changes.Put(rules.RequireRoom(changed.WithFollowed(key, shown)));
        }
    }

    // A schema that a user has uploaded here stays.
    private static RecordRules Follow(RecordRules own, RecordRules theirs, FollowedRules? known)
    {
        if (theirs.Masks is null)
        {
            return own;
        }
        StoredMasks? gained = theirs.Masks.Without(known?.Masks);
        bool hasTheirSchema = own.Schema?.Digest() == known?.SchemaDigest;
        return own with { Masks = gained?.With(own.Masks) ?? own.Masks, Schema = hasTheirSchema ? theirs.Schema : own.Schema };
    }
}
