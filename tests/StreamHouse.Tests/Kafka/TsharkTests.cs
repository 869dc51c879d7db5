using StreamHouse.Kafka;
using StreamHouse.KafkaCodec;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Kafka;

/// <summary>Lets Wireshark's dissector read our messages. It is an independent implementation of the flexible versions.</summary>
public sealed class TsharkTests
{
    private const int Rounds = 10;

    /// <summary>
    /// Messages and their versions that tshark 4.0 knows. It reads ListPartitionReassignments wrongly (it expects long strings). It also looks into
    /// batches and consumer metadata, where random values are not good enough. Those messages are missing here.
    /// </summary>
    private static readonly Dictionary<string, VersionRange> Known = new()
    {
        ["AlterConfigs"] = new(0, 1),
        ["ApiVersions"] = new(0, 3),
        ["DeleteGroups"] = new(0, 2),
        ["DeleteRecords"] = new(0, 1),
        ["DeleteTopics"] = new(3, 4),
        ["DescribeConfigs"] = new(1, 2),
        ["DescribeGroups"] = new(5, 5),
        ["DescribeLogDirs"] = new(1, 1),
        ["FindCoordinator"] = new(0, 3),
        ["Heartbeat"] = new(0, 4),
        ["IncrementalAlterConfigs"] = new(0, 1),
        ["InitProducerId"] = new(0, 3),
        ["JoinGroup"] = new(6, 7),
        ["LeaveGroup"] = new(0, 4),
        ["ListGroups"] = new(0, 3),
        ["ListOffsets"] = new(1, 5),
        ["Metadata"] = new(0, 9),
        ["OffsetCommit"] = new(1, 8),
        ["OffsetDelete"] = new(0, 0),
        ["OffsetFetch"] = new(1, 7),
        ["OffsetForLeaderEpoch"] = new(2, 3),
        ["SyncGroup"] = new(4, 5),
    };

    [Full]
    [Fact]
    public async Task No_message_is_malformed()
    {
        RequiredTools.Require("tshark");
        PcapFile capture = new();
        List<string> frames = [];
        foreach (ApiSchema api in KafkaSchemas.All.Where(a => Known.ContainsKey(a.Name)))
        {
            for (int version = Known[api.Name].Min; version <= Known[api.Name].Max; version++)
            {
                for (int round = 0; round < Rounds; round++)
                {
                    AddExchange(capture, frames, api, version, round);
                }
            }
        }

        string[] lines = await DissectAsync(capture.Bytes);

        lines.Length.ShouldBe(frames.Count, "A line for each frame.");
        string[] wrong = [.. lines.Select((line, i) => (Line: line.Split('\t'), Frame: frames[i]))
            .Where(f => IsWrong(f.Frame.Split(' '), f.Line))
            .Select(f => $"{f.Frame}: {string.Join(' ', f.Line)}")];
        wrong.ShouldBeEmpty();
    }

    // Only requests contain a version. Ignore complaints about unknown API keys, because random ApiVersions responses are full of them.
    private static bool IsWrong(string[] frame, string[] line) =>
        line[1].Length > 0
        || (frame[2] == "request" && line[0] != frame[1])
        || (frame is not ["ApiVersions", _, "response"] && line[2].Length > 0);

    /// <summary>Returns for each frame the version that tshark detected and its complaints.</summary>
    private static async Task<string[]> DissectAsync(byte[] capture)
    {
        using TempFile file = new();
        await File.WriteAllBytesAsync(file.Path, capture);
        string[] arguments =
        [
            "-n", "-r", file.Path, "-d", "tcp.port==9092,kafka", "-T", "fields",
            "-e", "kafka.api_version", "-e", "_ws.malformed", "-e", "_ws.expert.message",
        ];
        string output = await Tool.OutputAsync("tshark", arguments);
        return output.TrimEnd('\n').Split('\n');
    }

    private static void AddExchange(PcapFile capture, List<string> frames, ApiSchema api, int version, int round)
    {
        int correlationId = frames.Count;
        using KafkaBuffer request = new();
        KafkaWriter writer = new(request);
        writer.WriteInt32(0);
        new RequestHeader((ApiKey)api.Key, (short)version, correlationId, "tshark").Write(ref writer);
        writer.WriteRaw(Body(api, api.Request, version, round));
        KafkaFrame.End(ref writer, 0);
        capture.Add(fromClient: true, request.WrittenSpan);
        frames.Add($"{api.Name} {version} request");

        using KafkaBuffer response = new();
        writer = new(response);
        int start = KafkaFrame.BeginResponse(ref writer, (ApiKey)api.Key, (short)version, correlationId);
        writer.WriteRaw(Body(api, api.Response, version, round));
        KafkaFrame.End(ref writer, start);
        capture.Add(fromClient: false, response.WrittenSpan);
        frames.Add($"{api.Name} {version} response");
    }

    private static byte[] Body(ApiSchema api, StructSchema schema, int version, int round)
    {
        var codec = MessageCodec.Of(schema.Name);
        return codec.Write(new RandomMessages(round) { WritesRecords = false }.Create(codec.Type, api, schema, version), version);
    }
}
