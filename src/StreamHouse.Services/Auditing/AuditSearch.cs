using System.Text.Json;
using System.Text.Json.Serialization;
using StreamHouse.Contracts;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Services.Auditing;

/// <summary>Which audit events to list. Null matches everything. The fields are described in <c>audit.proto</c>.</summary>
internal sealed record AuditSearch(string? User, string? Action, string? Outcome, string? Text, long? FromMs, long? ToMs, long? Before, int? Limit)
{
    public const int LimitDefault = 100;

    private const int LimitMax = 500;
    private const string Changes = "changes";

    private static readonly string[] Actions = [Changes, .. AuditAction.Names];
    private static readonly string[] Outcomes = [.. Enum.GetNames<AuditOutcome>().Select(JsonNamingPolicy.SnakeCaseLower.ConvertName)];

    // A reply cuts a long message, so the likely ones come first.
    private static string ListActionsLike(string text) =>
        string.Join(", ", Actions.OrderByDescending(action => action.Contains(text, StringComparison.OrdinalIgnoreCase)));

    /// <summary>Refuses a typo. Otherwise an empty list would suggest that nothing has happened.</summary>
    /// <exception cref="BrokerException"><see cref="BrokerErrorCode.InvalidRequest"/>.</exception>
    public void Validate()
    {
        string? problem = Action is not null && !Actions.Contains(Action) ? $"There is no action '{Action}'. Use {ListActionsLike(Action)}."
            : Outcome is not null && !Outcomes.Contains(Outcome) ? $"There is no outcome '{Outcome}'. Use {string.Join(", ", Outcomes)}."
            : Limit is < 1 or > LimitMax ? $"'limit' is {Limit}. It must be from 1 to {LimitMax}."
            : Before < 0 || FromMs < 0 ? "'before' and 'from' must not be negative."
            : null;
        if (problem is not null)
        {
            throw new BrokerException(BrokerErrorCode.InvalidRequest, problem);
        }
    }

    public bool Matches(AuditEntry entry) => (User is null || entry.User == User)
        && (Action is null || entry.Action == Action || (Action == Changes && entry.Action is not ("login" or "access")))
        && (Outcome is null || entry.Outcome == Outcome)
        && !(entry.Time.ToUnixTimeMilliseconds() < FromMs) && !(entry.Time.ToUnixTimeMilliseconds() > ToMs)
        && (Text is null || HasText(entry.Resource) || HasText(entry.Details) || HasText(entry.Address) || HasText(entry.ClientId));

    private bool HasText(string? field) => field?.Contains(Text!, StringComparison.OrdinalIgnoreCase) == true;
}

/// <summary>An event as <see cref="AuditEvent.ToJson"/> has written it, and its offset in the audit topic.</summary>
internal sealed record AuditEntry(
    DateTimeOffset Time, string User, string Action, string Resource, string Details, string Outcome, string? Address, string? Protocol,
    string? ClientId, string Server, int Count, Guid Id, long Offset = 0);

/// <summary>Audit events, the newest first.</summary>
/// <param name="Events">The events.</param>
/// <param name="Next">The value of <c>before</c> that continues with older events. Missing at the end.</param>
/// <param name="IsRecorded">False if the server writes no audit topic.</param>
internal sealed record AuditEntries(IReadOnlyList<AuditEntry> Events, long? Next, bool IsRecorded);

/// <summary>Reads stored events. It ignores fields of newer versions.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(AuditEntry))]
internal sealed partial class AuditJson : JsonSerializerContext;
