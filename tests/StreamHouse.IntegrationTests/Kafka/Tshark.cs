using System.Globalization;

namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>Wireshark's dissector checks the traffic independently.</summary>
internal static class Tshark
{
    /// <summary>
    /// The first version of each API whose byte strings this dissector can read. In earlier versions, Debian's tshark 4.0 reads their length as 16
    /// bits. It then reports valid subscriptions and assignments as malformed.
    /// </summary>
    private static readonly Dictionary<int, int> ReadableFrom = new() { [11] = 6, [14] = 4, [15] = 5 };

    /// <summary>A frame that holds Kafka messages or is malformed.</summary>
    /// <param name="Number">The frame's number in the capture.</param>
    /// <param name="IsMalformed">Whether the frame is malformed.</param>
    /// <param name="Requests">API keys and versions of the requests in the frame.</param>
    /// <param name="Answered">The frames of the requests that are answered in this frame.</param>
    internal sealed record KafkaFrame(int Number, bool IsMalformed, IReadOnlyList<(int Api, int Version)> Requests, IReadOnlyList<int> Answered);

    /// <summary>Returns all frames that hold Kafka messages, and all malformed frames.</summary>
    public static async Task<List<KafkaFrame>> DissectAsync(string capture, int port)
    {
        string output = await Tool.OutputAsync(
            "tshark",
            [
                "-n", "-r", capture, "-d", $"tcp.port=={port},kafka", "-Y", "kafka || _ws.malformed", "-T", "fields", "-E", "separator=|",
                "-e", "frame.number", "-e", "_ws.malformed", "-e", "kafka.api_key", "-e", "kafka.api_version", "-e", "kafka.request_frame",
            ],
            patience: TimeSpan.FromMinutes(10));
        return [.. output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(Parse)];
    }

    /// <summary>Selects malformed frames, without the known errors of this dissector.</summary>
    public static IEnumerable<string> Malformed(IReadOnlyList<KafkaFrame> frames)
    {
        var requests = frames.ToDictionary(f => f.Number, f => f.Requests);
        foreach (KafkaFrame frame in frames.Where(f => f.IsMalformed))
        {
            (int Api, int Version)[] messages = [.. frame.Requests, .. frame.Answered.SelectMany(a => requests.GetValueOrDefault(a) ?? [])];
            if (!messages.Any(m => ReadableFrom.TryGetValue(m.Api, out int version) && m.Version < version))
            {
                yield return $"frame {frame.Number}: {string.Join(' ', messages)}";
            }
        }
    }

    private static KafkaFrame Parse(string line)
    {
        string[] fields = line.Split('|');
        return new KafkaFrame(Numbers(fields[0]).Single(), fields[1].Length > 0, [.. Numbers(fields[2]).Zip(Numbers(fields[3]))], [.. Numbers(fields[4])]);
    }

    private static IEnumerable<int> Numbers(string text) =>
        text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(n => int.Parse(n, CultureInfo.InvariantCulture));
}
