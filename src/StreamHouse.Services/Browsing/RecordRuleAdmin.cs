using System.Security.Cryptography;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Browsing.Showing;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;
using StreamHouse.Services.Security.Rules;

namespace StreamHouse.Services.Browsing;

/// <summary>Reads and changes the schema and the masks of a topic. Both need the same right, because another schema can bypass a mask.</summary>
internal sealed class RecordRuleAdmin(IBroker broker, BrowsingTurns turns)
{
    public static RecordRulesResponse Get(Caller caller, string topic) =>
        Describe(caller.Access.Rules.Current.Records.GetValueOrDefault(topic) ?? new RecordRules(topic));

    public Task<RecordRulesResponse> SetSchemaAsync(Caller caller, string topic, ValueSchema? schema, CancellationToken ct)
    {
        StoredSchema? stored = schema is null ? null : new(schema.Type, schema.Text, schema.Message);
        string details = stored is null ? "removed"
            : $"{stored.Type} {stored.Message}".TrimEnd()
                + $", SHA-256 {Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(stored.Text)))}";
        return ChangeAsync(caller, caller.Describe(AuditAction.ChangeSchema, topic, details), rules => rules with { Schema = stored }, ct);
    }

    public Task<RecordRulesResponse> SetMasksAsync(Caller caller, string topic, MaskRules? masks, CancellationToken ct)
    {
        StoredMasks? stored = masks?.CalculateSize() > 0 ? new([.. masks.Paths], [.. masks.Headers], [.. masks.Patterns], masks.Key) : null;
        string details = stored is null ? "removed" : $"{masks}";
        return ChangeAsync(caller, caller.Describe(AuditAction.ChangeMasks, topic, details), rules => rules with { Masks = stored }, ct);
    }

    private static RecordRulesResponse Describe(RecordRules rules) => new()
    {
        Schema = rules.Schema is { } schema ? new ValueSchema { Type = schema.Type, Text = schema.Text, Message = schema.Message } : null,
        Masks = rules.Masks is not { } masks ? new MaskRules()
            : new MaskRules { Paths = { masks.Paths }, Headers = { masks.Headers }, Patterns = { masks.Patterns }, Key = masks.Key },
    };

    private Task<RecordRulesResponse> ChangeAsync(Caller caller, AuditEvent change, Func<RecordRules, RecordRules> apply, CancellationToken ct) =>
        BrowsingServices.RefusingMistakesAsync(async () =>
        {
            // The rules of a deleted topic can still be removed.
            if (apply(new RecordRules(change.Resource)) is { } added and not { Schema: null, Masks: null })
            {
                await broker.RequireBrowsedAsync(change.Resource);
                using BrowsingTurns.Turn turn = await turns.TakeAsync(isSearch: true, ct);
                CompiledRules.Of(added);
            }
            bool isDeleted = broker.Topics.Find(change.Resource) is null;
            return Describe(await new CheckedRules(caller).ChangeRecordRulesAsync(
                change, rules => apply(isDeleted ? rules with { Followed = null, Origins = null } : rules), ct));
        });
}
