using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>Requests with the responses that Apache Kafka gave. It creates its own topics and groups, so it runs beside other sequences.</summary>
internal sealed partial record RecordedSequence(string Name, IReadOnlyList<RecordedStep> Steps)
{
    /// <summary>In other sequences a difference may follow from an earlier one. Here each step stands alone.</summary>
    public bool HasIndependentSteps => Name.StartsWith("api ", StringComparison.Ordinal);

    /// <summary>Whether a slow machine could change a response: by the order of two connections, or by the end of a session or a wait.</summary>
    public bool NeedsRealTime => Steps.Where((step, i) => step.NeedsHeadStart(Steps.ElementAtOrDefault(i + 1))).Any()
        || Steps.Any(step => ShortTimer().IsMatch($"{step.Body}"));

    /// <summary>Reads a file with one sequence per line.</summary>
    public static IReadOnlyList<RecordedSequence> ReadFile(string path) => [.. File.ReadLines(path).Where(l => l.Length > 0).Select(Parse)];

    public static RecordedSequence Parse(string line)
    {
        JsonElement json = JsonElement.Parse(RequestTimeout().Replace(line, $"{Eventually.Limit.TotalMilliseconds}"));
        return new RecordedSequence(json.GetProperty("name").GetString()!, [.. json.GetProperty("steps").EnumerateArray().Select(RecordedStep.Of)]);
    }

    // In the recordings, these only guard against a hang.
    [GeneratedRegex("""(?<="timeout_ms": ?)(5000|10000)\b""")]
    private static partial Regex RequestTimeout();

    [GeneratedRegex("""(_timeout_ms|max_wait_ms)": ?[1-5]?\d{4}\b""")]
    private static partial Regex ShortTimer();
}

/// <summary>How to treat the response of a step.</summary>
internal enum ResponseKind
{
    /// <summary>Read it and compare it with the recorded one.</summary>
    Compare,

    /// <summary>Read it. The step only prepares later ones.</summary>
    Ignore,

    /// <summary>A later step without a request reads it.</summary>
    Later,

    /// <summary>The server sends none.</summary>
    None,

    /// <summary>The server closes the connection.</summary>
    Closed,
}

/// <summary>One request and its response.</summary>
/// <param name="Api">Name of the API.</param>
/// <param name="Version">Version of the request and its response.</param>
/// <param name="Connection">Name of the connection.</param>
/// <param name="Body">The request, or null to read the response of an earlier one.</param>
/// <param name="Kind">How to treat the response.</param>
/// <param name="Expected">The recorded response if <paramref name="Kind"/> is <see cref="ResponseKind.Compare"/>.</param>
/// <param name="Saved">Fields of the response that later steps use, by their symbol.</param>
/// <param name="IsRepeated">Whether to send the request again while the server is still ending a transaction.</param>
internal sealed record RecordedStep(
    string Api,
    short Version,
    string Connection,
    JsonElement? Body,
    ResponseKind Kind,
    JsonElement Expected,
    IReadOnlyList<KeyValuePair<string, string>> Saved,
    bool IsRepeated)
{
    /// <summary>The user who logs in before the step, if the connection is new.</summary>
    public string? User { get; init; }

    /// <summary>The mechanism of that login.</summary>
    public string Mechanism { get; init; } = "PLAIN";

    /// <summary>A message to send without a header, in place of a request.</summary>
    public string? Raw { get; init; }

    /// <summary>Whether to send the request again until its response matches.</summary>
    public bool IsPolled { get; init; }

    /// <summary>A time to wait, in place of a request.</summary>
    public int? PauseMs { get; init; }

    /// <summary>Whether the step closes its connection, in place of a request.</summary>
    public bool Closes { get; init; }

    /// <summary>Whether the server must have seen this request before the next one, on another connection.</summary>
    public bool NeedsHeadStart(RecordedStep? next) => Kind == ResponseKind.Later && next?.Connection != Connection;

    public static RecordedStep Of(JsonElement json)
    {
        string? Text(string name) => json.TryGetProperty(name, out JsonElement value) ? value.GetString() : null;
        bool isCompared = json.TryGetProperty("expect", out JsonElement expected);
        ResponseKind kind = (isCompared, expected.ValueKind == JsonValueKind.String ? expected.GetString() : null) switch
        {
            (false, _) => ResponseKind.Ignore,
            (_, null) => ResponseKind.Compare,
            (_, "later") => ResponseKind.Later,
            (_, "none") => ResponseKind.None,
            (_, "closed") => ResponseKind.Closed,
            (_, string other) => throw new InvalidDataException($"Unknown expectation {other}."),
        };
        return new RecordedStep(
            Text("api") ?? "raw",
            json.TryGetProperty("v", out JsonElement version) ? version.GetInt16() : (short)0,
            Text("on") ?? "main",
            json.TryGetProperty("body", out JsonElement body) ? body : null,
            kind,
            expected,
            json.TryGetProperty("save", out JsonElement saved) ? [.. saved.EnumerateObject().Select(s => KeyValuePair.Create(s.Name, s.Value.GetString()!))] : [],
            json.TryGetProperty("again", out JsonElement again) && again.GetBoolean())
        {
            User = Text("as"), Mechanism = Text("by") ?? "PLAIN", Raw = Text("raw"),
            IsPolled = json.TryGetProperty("until", out _), Closes = json.TryGetProperty("close", out _),
            PauseMs = json.TryGetProperty("pause", out JsonElement pause) ? pause.GetInt32() : null,
        };
    }
}
