namespace StreamHouse.Services.Security.Audit;

/// <summary>A place that stores audit events.</summary>
internal interface IAuditTarget
{
    /// <summary>The name for the server's log.</summary>
    string Name { get; }

    /// <summary>Stores events durably. After an exception, the same events come again.</summary>
    /// <param name="lines">One JSON document for each event.</param>
    /// <param name="ct">Cancels the wait.</param>
    Task WriteAsync(IReadOnlyList<byte[]> lines, CancellationToken ct);
}
