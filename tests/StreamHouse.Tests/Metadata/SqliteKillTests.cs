using System.Diagnostics;
using System.Globalization;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Metadata;

/// <summary>Commits survive the kill of their process.</summary>
[Full]
public class SqliteKillTests
{
    private const string FolderVariable = "STREAMHOUSE_TEST_COMMIT_UNTIL_KILLED";
    private const int Groups = 8;

    private static readonly TopicId Topic = new(new Guid("70000000-0000-4000-8000-00000000000b"));

    [Fact]
    public async Task What_was_committed_survives_the_kill_of_its_process()
    {
        // The process to kill runs this test too.
        if (Environment.GetEnvironmentVariable(FolderVariable) is { } given)
        {
            await CommitUntilKilledAsync(given);
            return;
        }
        using TempFolder folder = new();
        await KillAfterAsync(folder.Path, commits: 300);

        await using SqlMetadataStore store = await OpenAsync(folder.Path);
        for (int group = 0; group < Groups; group++)
        {
            long reported = Reported(folder.Path, group);
            long found = (await store.FetchOffsetsAsync($"g{group}", Ct))[0].Offset;
            found.ShouldBeInRange(reported, reported + 1, "every reported commit, and at most the one in flight");
        }
    }

    private static async Task CommitUntilKilledAsync(string folder)
    {
        await using SqlMetadataStore store = await OpenAsync(folder);
        await store.CreateTopicAsync(new TopicDescription(Topic, "t", 1, Durability.Local, TopicConfig.Default, DateTimeOffset.UnixEpoch), Ct);
        await Task.WhenAll(Enumerable.Range(0, Groups).Select(group => CommitAsync(store, folder, group)));
    }

    private static async Task CommitAsync(SqlMetadataStore store, string folder, int group)
    {
        await using FileStream report = new(ReportPath(folder, group), FileMode.Create, FileAccess.Write, FileShare.Read, 0);
        for (long i = 1; ; i++)
        {
            await store.CommitOffsetsAsync($"g{group}", [new GroupOffset(new(Topic, 0), i, -1, null, DateTimeOffset.UnixEpoch)], Ct);
            report.WriteByte(1);
        }
    }

    private static async Task KillAfterAsync(string folder, long commits)
    {
        ProcessStartInfo start = new(Path.Combine(AppContext.BaseDirectory, "StreamHouse.Tests"))
        {
            ArgumentList = { "-method", $"*{nameof(SqliteKillTests)}.{nameof(What_was_committed_survives_the_kill_of_its_process)}" },
            RedirectStandardOutput = true,
        };
        start.Environment[FolderVariable] = folder;
        using Process child = Process.Start(start)!;
        try
        {
            await Eventually.TrueAsync(() => child.HasExited || Enumerable.Range(0, Groups).All(group => Reported(folder, group) >= commits));
            child.HasExited.ShouldBeFalse();
        }
        finally
        {
            child.Kill();
            await child.WaitForExitAsync(CancellationToken.None);
        }
    }

    private static long Reported(string folder, int group) => new FileInfo(ReportPath(folder, group)) is { Exists: true } file ? file.Length : 0;

    private static string ReportPath(string folder, int group) =>
        Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"reported-{group}"));

    private static Task<SqlMetadataStore> OpenAsync(string folder) =>
        SqlMetadataStore.OpenSqliteAsync(new SqliteOptions { Path = Path.Combine(folder, "metadata.db") }, TimeProvider.System, Ct);
}
