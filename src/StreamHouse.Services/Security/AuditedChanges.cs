using StreamHouse.Contracts;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Services.Security;

/// <summary>Records the changes that callers make.</summary>
internal static class AuditedChanges
{
    /// <summary>Makes a change, and records its outcome.</summary>
    public static async Task<T> AuditAsync<T>(this Caller caller, AuditEvent change, Func<Task<T>> work)
    {
        T result;
        try
        {
            caller.Admit(change);
            result = await work();
        }
        catch (Exception e)
        {
            await caller.RecordAsync(change, (e as BrokerException)?.Code ?? BrokerErrorCode.TimedOut);
            throw;
        }
        await caller.Access.Audit.RecordAsync(change);
        return result;
    }

    /// <summary>Makes a change, and records its outcome.</summary>
    public static Task AuditAsync(this Caller caller, AuditEvent change, Func<Task> work) => caller.AuditAsync(change, async () =>
    {
        await work();
        return true;
    });

    /// <summary>Refuses a change if the caller floods the audit log. Otherwise returns its event.</summary>
    public static AuditEvent Admit(this Caller caller, AuditEvent change)
    {
        if (!caller.IsSuper)
        {
            caller.Access.Audit.Admit(change);
        }
        return change;
    }

    /// <summary>Records the outcome of a change. Refusals count as frequent events, because clients repeat them.</summary>
    public static Task RecordAsync(this Caller caller, AuditEvent change, BrokerErrorCode error)
    {
        change = change.After(error);
        if (change.Outcome != AuditOutcome.Failed)
        {
            return caller.Access.Audit.RecordAsync(change);
        }
        caller.Access.Audit.RecordFrequent(change);
        return Task.CompletedTask;
    }

    /// <summary>Returns the event with the outcome that an error code stands for.</summary>
    public static AuditEvent After(this AuditEvent change, BrokerErrorCode error) => error == BrokerErrorCode.None ? change : change with
    {
        Outcome = error is BrokerErrorCode.TimedOut or BrokerErrorCode.Fenced or BrokerErrorCode.StorageFailed or BrokerErrorCode.ShuttingDown
            ? AuditOutcome.Unknown : AuditOutcome.Failed,
        Details = $"{error}: {change.Details}".TrimEnd(' ', ':'),
    };
}
