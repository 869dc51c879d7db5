using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace StreamHouse.Services.Security.Audit;

/// <summary>How an action ended.</summary>
internal enum AuditOutcome
{
    Succeeded,
    Failed,
    Denied,

    /// <summary>The server stopped waiting. The change may have been made.</summary>
    Unknown,
}

/// <summary>One entry of the audit log. It never contains a secret.</summary>
/// <param name="Action">What was done.</param>
/// <param name="User">Who did it.</param>
/// <param name="Origin">From where. Null if the server did it at its start.</param>
/// <param name="Resource">The topic, group, user or other thing that it was done to. For a login, its method.</param>
internal sealed record AuditEvent(AuditAction Action, string User, Origin? Origin, string Resource)
{
    private const int TextCharsMax = 4000;

    public AuditOutcome Outcome { get; init; }

    /// <summary>What exactly was changed, or why it failed.</summary>
    public string Details { get; init; } = "";

    /// <summary>The number of events that this one stands for.</summary>
    public int Count { get; init; } = 1;

    /// <summary>Whether anyone can cause the event, with any name as its user.</summary>
    public bool IsFailedLogin => Action == AuditAction.Login && Outcome == AuditOutcome.Failed;

    /// <summary>Cuts a text that a client can make long.</summary>
    public static string Shorten(string text, int charsMax = TextCharsMax) => text.Length <= charsMax ? text : $"{text.AsSpan(0, charsMax)}…";

    /// <summary>Writes the event as one line of JSON, without a line break.</summary>
    public byte[] ToJson(DateTimeOffset time, string server)
    {
        ArrayBufferWriter<byte> line = new(256);
        using (Utf8JsonWriter json = new(line, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartObject();
            json.WriteString("time", time.UtcDateTime);
            json.WriteString("action", Action.Name);
            json.WriteString("outcome", Outcome.ToString().ToLowerInvariant());
            json.WriteString("user", User);
            json.WriteString("resource", Shorten(Resource));
            json.WriteString("details", Shorten(Details));
            json.WriteString("address", Origin?.Address.ToString());
            json.WriteString("protocol", Origin?.FrontEnd.ToString().ToLowerInvariant());
            json.WriteString("clientId", Origin?.ClientId);
            json.WriteString("server", server);
            json.WriteNumber("count", Count);
            json.WriteString("id", Guid.CreateVersion7(time));
            json.WriteEndObject();
        }
        return line.WrittenSpan.ToArray();
    }
}
