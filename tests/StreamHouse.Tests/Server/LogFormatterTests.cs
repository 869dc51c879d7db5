using System.Diagnostics;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Logging.Console;
using StreamHouse.Server.Logs;

namespace StreamHouse.Tests.Server;

public sealed class LogFormatterTests
{
    private static readonly KeyValuePair<string, object?>[] State =
        [new("Topic", "a+b <é>"), new("Records", 3L), new("Durable", true), new("{OriginalFormat}", "Stored {Records} records of {Topic}")];

    [Fact]
    public void JSON_has_each_value_once_and_leaves_characters_readable()
    {
        string line = Write(new JsonLogFormatter(), new InvalidOperationException("why"));

        line.ShouldContain("a+b <é>");
        line.ShouldNotContain("OriginalFormat");
        line.TrimEnd('\n').ShouldNotContain('\n');
        JsonObject json = JsonNode.Parse(line)!.AsObject();
        json.Select(p => p.Key).ShouldBe(["time", "level", "category", "event", "message", "fields", "exception"]);
        json["fields"]!.ToJsonString().ShouldBe("""{"Topic":"a\u002Bb \u003C\u00E9\u003E","Records":3,"Durable":true}""");
        ((string?)json["event"]).ShouldBe("Stored");
        ((string?)json["exception"]).ShouldNotBeNull().ShouldContain("why");
    }

    [Fact]
    public void JSON_has_the_trace_of_the_request()
    {
        using Activity request = new Activity("request").SetIdFormat(ActivityIdFormat.W3C).Start();

        ((string?)JsonNode.Parse(Write(new JsonLogFormatter(), null))!["traceId"]).ShouldBe(request.TraceId.ToHexString());
    }

    [Fact]
    public void Text_is_a_line_with_the_exception_below()
    {
        string[] lines = Write(new TextLogFormatter(), new InvalidOperationException("why")).Split('\n');

        lines[0].ShouldMatch(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z WARN  StreamHouse\.Test: Stored 3 records\\nof a\+b <é>$");
        lines[1].ShouldBe("  System.InvalidOperationException: why");
    }

    private static string Write(ConsoleFormatter formatter, Exception? exception)
    {
        using StringWriter output = new() { NewLine = "\n" };
        formatter.Write(
            new LogEntry<KeyValuePair<string, object?>[]>(
                LogLevel.Warning, "StreamHouse.Test", new EventId(-1830, "Stored"), State, exception, static (_, _) => "Stored 3 records\nof a+b <é>"),
            null,
            output);
        return output.ToString();
    }
}
