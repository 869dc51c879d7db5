using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Kafka.Golden;

/// <summary>Replays the recordings of share groups. <c>accepted-share.json</c> lists the differences.</summary>
public sealed class ShareGoldenTests
{
    [Fact]
    public async Task Share_groups_respond_as_in_Apache_Kafka()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();

        AcceptedDifferences accepted = await PlayAsync(server, waitsForLocks: false);

        GoldenTests.ShouldBeNone(accepted.Unused, "accepted differences that no response shows any more: remove them from accepted-share.json");
    }

    [Fact]
    [Long("The shortest lock lasts 15 s.")]
    public async Task Locks_expire_as_in_Apache_Kafka()
    {
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();

        await PlayAsync(server, waitsForLocks: true);
    }

    internal static async Task<AcceptedDifferences> PlayAsync(EmbeddedServer server, bool waitsForLocks, params string[] omitted)
    {
        RecordedSequence[] sequences =
        [
            .. Directory.GetFiles(Path.Combine(GoldenTests.Folder, "RecordedShare")).SelectMany(RecordedSequence.ReadFile)
                .Where(s => s.Steps.Any(step => $"{step.Expected}".Contains("lock_timeout_ms\":15000", StringComparison.Ordinal)) == waitsForLocks),
        ];
        sequences.Length.ShouldBeGreaterThanOrEqualTo(waitsForLocks ? 3 : 93);
        sequences = Array.FindAll(sequences, sequence => !omitted.Contains(sequence.Name));
        AcceptedDifferences accepted = new(Path.Combine(GoldenTests.Folder, "accepted-share.json"));
        GoldenTests.ShouldBeNone(await GoldenTests.PlayAsync(sequences, accepted, server), "different responses");
        return accepted;
    }
}
