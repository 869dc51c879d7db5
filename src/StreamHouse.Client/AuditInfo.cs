namespace StreamHouse.Client;

/// <summary>Which audit events to list. An event must match all properties that are set.</summary>
public sealed record AuditQuery
{
    /// <summary>The value of <see cref="Action"/> for all actions except logins and denied requests.</summary>
    public const string Changes = "changes";

    /// <summary>The user's name.</summary>
    public string? User { get; init; }

    /// <summary>Such as <c>create_topic</c>, or <see cref="Changes"/>.</summary>
    public string? Action { get; init; }

    /// <summary><c>succeeded</c>, <c>failed</c>, <c>denied</c> or <c>unknown</c>.</summary>
    public string? Outcome { get; init; }

    /// <summary>A part of the resource, the details, the address or the client id. Case does not matter.</summary>
    public string? Text { get; init; }

    /// <summary>The earliest time.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The latest time.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>The <see cref="AuditEvents.Next"/> of the previous page.</summary>
    public long? Before { get; init; }

    /// <summary>The most events to return, 1 to 500. Default 100.</summary>
    public int Limit { get; init; } = 100;
}

/// <summary>A page of the audit log.</summary>
/// <param name="Events">The events, the newest first. A call examines at most 20,000, so it can return none although older ones match.</param>
/// <param name="Next">Where older events continue. Null at the end.</param>
/// <param name="IsRecorded">False if the server writes no audit topic.</param>
public sealed record AuditEvents(IReadOnlyList<AuditEventInfo> Events, long? Next, bool IsRecorded);

/// <summary>Who did what, when and from where.</summary>
/// <param name="Offset">The event's offset in the audit topic.</param>
/// <param name="Time">When the server recorded it.</param>
/// <param name="User">Who did it. Empty if the server did it at its start.</param>
/// <param name="Action">Such as <c>create_topic</c>.</param>
/// <param name="Resource">What it was done to.</param>
/// <param name="Details">What exactly was changed, or why it failed.</param>
/// <param name="Outcome"><c>succeeded</c>, <c>failed</c>, <c>denied</c> or <c>unknown</c>.</param>
/// <param name="Address">The client's IP address.</param>
/// <param name="Protocol"><c>kafka</c>, <c>grpc</c> or <c>http</c>.</param>
/// <param name="ClientId">What the client called itself.</param>
/// <param name="Server">The server that recorded it.</param>
/// <param name="Count">The number of events that this one stands for.</param>
public sealed record AuditEventInfo(
    long Offset, DateTimeOffset Time, string User, string Action, string Resource, string Details, string Outcome, string Address, string Protocol,
    string ClientId, string Server, int Count);
