using System.Collections.Concurrent;
using System.IO.Enumeration;
using System.Net;
using StreamHouse.Contracts;
using StreamHouse.IntegrationTests.Security;
using StreamHouse.KafkaCodec;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>
/// Replays recorded requests and compares the responses with those of Apache Kafka. README.md says how to play a single file or sequence.
/// </summary>
public sealed class GoldenTests
{
    private const int SequencesAtOnce = 8;

    internal static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Kafka", "Golden");

    private static readonly Dictionary<string, ApiSchema> Schemas =
        Generator.ReadSchemas(Path.Combine(AppContext.BaseDirectory, "Schemas")).ToDictionary(s => s.Name);

    [Theory]
    [InlineData(Platform.Native)]
    [InlineData(Platform.Portable, Traits = ["tier", "long"])]
    public async Task Responses_are_those_of_Apache_Kafka(Platform platform)
    {
        string? file = Environment.GetEnvironmentVariable("STREAMHOUSE_GOLDEN");
        string? name = Environment.GetEnvironmentVariable("STREAMHOUSE_GOLDEN_SEQUENCE");
        string[] files = file is null
            ? [.. Directory.GetFiles(Path.Combine(Folder, "Recorded")), Path.Combine(Folder, "derived.jsonl")]
            : [File.Exists(file) ? file : RecordedFile(file)];
        RecordedSequence[] sequences =
            [.. files.SelectMany(RecordedSequence.ReadFile).Where(s => name is null || FileSystemName.MatchesSimpleExpression(name, s.Name))];
        sequences.ShouldNotBeEmpty();
        AcceptedDifferences accepted = new(Path.Combine(Folder, "accepted.json"));

        List<StepDifference> differences = await PlayAsync(sequences, accepted, platform);

        if (file is not null || name is not null)
        {
            ShouldBeNone(differences, "different responses");
            return;
        }
        string[] notYet = [.. File.ReadLines(Path.Combine(Folder, "not-yet.txt")).Where(l => l.Length > 0 && l[0] != '#')];
        ShouldBeNone(differences.Where(d => !notYet.Contains(d.Sequence.Name) && !notYet.Contains($"~{d.Sequence.Name}")), "different responses");
        IEnumerable<string> passed = notYet.Where(n => n[0] != '~').Except(differences.Select(d => d.Sequence.Name));
        ShouldBeNone(passed, "sequences that pass now: remove them from not-yet.txt");
        ShouldBeNone(accepted.Unused, "accepted differences that no response shows any more: remove them from accepted.json");
    }

    [Fact]
    [Quick]
    public async Task Responses_that_need_no_real_time_are_those_of_Apache_Kafka()
    {
        RecordedSequence[] sequences =
            [.. Directory.GetFiles(Path.Combine(Folder, "Recorded")).SelectMany(RecordedSequence.ReadFile).Where(s => !s.NeedsRealTime)];
        sequences.Length.ShouldBeGreaterThan(500);

        ShouldBeNone(await PlayAsync(sequences, new(Path.Combine(Folder, "accepted.json")), Platform.Native), "different responses");
    }

    /// <summary>ACLs and quotas belong to the whole server, so the sequences run one after the other.</summary>
    [Theory]
    [InlineData(Platform.Native)]
    [InlineData(Platform.Portable)]
    public async Task Logins_rights_and_quotas_are_those_of_Apache_Kafka(Platform platform)
    {
        string? name = Environment.GetEnvironmentVariable("STREAMHOUSE_GOLDEN_SEQUENCE");
        AcceptedDifferences accepted = new(Path.Combine(Folder, "accepted-security.json"));
        List<StepDifference> differences = [];
        int played = 0;
        (string, string[])[] runs = [("0s", ["security", "share-rights", "quotas"]), ("1h", ["reauthentication"])];
        foreach ((string lifetime, string[] files) in runs)
        {
            await using SecuredServer server = await SecuredServer.StartAsync(TestSite.Quiet.With(
                $"Security:SessionLifetime={lifetime}", "Limits:WrongPasswordsPerSecondMax=100", $"Platform={platform}"));
            foreach (RecordedSequence sequence in files.SelectMany(
                f => RecordedSequence.ReadFile(Path.Combine(Folder, "RecordedSecurity", $"{f}.jsonl")))
                .Where(s => name is null || FileSystemName.MatchesSimpleExpression(name, s.Name)))
            {
                using SequencePlayer player = new(IPEndPoint.Parse(server.Running.Kafka), Schemas, accepted, $"gs-{played++}-");
                differences.AddRange(await player.PlayAsync(sequence));
            }
        }
        ShouldBeNone(differences, "different responses");
        if (name is null)
        {
            played.ShouldBe(195 + 4 + 20 + 17);
            ShouldBeNone(accepted.Unused, "accepted differences that no response shows any more: remove them from accepted-security.json");
        }
    }

    [Fact]
    [Quick]
    public async Task Different_response_is_reported_with_its_place_and_both_values()
    {
        const string Sequence = """
            {"name":"wrong","steps":[
            {"api":"DeleteTopics","v":5,"body":{"topic_names":["@none"],"timeout_ms":1000},
             "expect":{"throttle_time_ms":"*","responses":[{"name":"@none","error_code":41,"error_message":"*"}]}}]}
            """;
        AcceptedDifferences accepted = new(Path.Combine(Folder, "accepted.json"));

        List<StepDifference> differences = await PlayAsync([RecordedSequence.Parse(Sequence)], accepted, Platform.Native);

        differences.Select(d => d.ToString()).ShouldBe(["wrong, step 1, DeleteTopics v5 /responses/error_code: Kafka 41, here 3"]);
    }

    internal static void ShouldBeNone<T>(IEnumerable<T> found, string what)
    {
        string[] lines = [.. found.Select(f => $"{f}")];
        if (lines.Length > 0)
        {
            Assert.Fail($"{lines.Length} {what}:\n{string.Join('\n', lines)}");
        }
    }

    private static string RecordedFile(string name) => Path.Combine(Folder, "Recorded", $"{name}.jsonl");

    private static async Task<List<StepDifference>> PlayAsync(RecordedSequence[] sequences, AcceptedDifferences accepted, Platform platform)
    {
        await using EmbeddedServer server = await TestSite.Quiet.With(Tier.IsQuick ? BackgroundWork.None : BackgroundWork.AllButRetention)
            .With("Groups:InitialRebalanceDelay=1ms", $"Platform={platform}").StartEmbeddedAsync();
        return await PlayAsync(sequences, accepted, server);
    }

    internal static async Task<List<StepDifference>> PlayAsync(RecordedSequence[] sequences, AcceptedDifferences accepted, EmbeddedServer server)
    {
        IPEndPoint address = IPEndPoint.Parse(server.Kafka);
        ConcurrentBag<(int Index, List<StepDifference> Differences)> played = [];
        await Parallel.ForEachAsync(sequences.Index(), new ParallelOptions { MaxDegreeOfParallelism = SequencesAtOnce }, async (sequence, _) =>
        {
            using SequencePlayer player = new(address, Schemas, accepted, $"gd-{sequence.Index}-");
            played.Add((sequence.Index, await player.PlayAsync(sequence.Item)));
        });
        return [.. played.OrderBy(p => p.Index).SelectMany(p => p.Differences)];
    }
}
