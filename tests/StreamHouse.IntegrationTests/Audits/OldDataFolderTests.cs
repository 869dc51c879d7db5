using System.Formats.Tar;
using System.IO.Compression;
using StreamHouse.Client;
using StreamHouse.IntegrationTests.Cli;
using StreamHouse.Services.Starting;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Audits;

/// <summary>
/// Data folders of earlier versions, each killed with SIGKILL, must start and serve every record. When a format changes, add a folder that the
/// version before the change has written.
/// </summary>
public sealed class OldDataFolderTests : FolderTest
{
    /// <summary>
    /// Version 0.1.0 before its node log had a ledger. Topic <c>local</c> has 100 records in objects and 100 in the node log. Topic <c>object</c> has
    /// 200 in objects. Group <c>readers</c> has committed an offset.
    /// </summary>
    [Fact]
    public async Task Folder_without_a_ledger_starts_and_serves_every_record()
    {
        await ExtractAsync("data-folder-of-0.1.0.tar.gz");

        for (int start = 0; start < 2; start++)
        {
            await using EmbeddedServer server = await TestSite.Quiet.With(BackgroundWork.AllButRetention).In(Folder).StartEmbeddedAsync();
            (await Traffic.ReadAsync(server, "local")).Where(v => v != "more-0").ShouldBe([.. Traffic.Values("first", 100), .. Traffic.Values("second", 100)]);
            (await CountAsync(server, "object")).ShouldBe(200);
            await using StreamHouseClient client = new(server.Grpc.ToString());
            (await client.Admin.FetchGroupOffsetsAsync("readers")).ShouldHaveSingleItem().Offset.ShouldBe(42);
            await Traffic.ProduceAsync(server, "local", "more", 1);
            await server.StopAsync();
        }
    }

    /// <summary>
    /// Version 0.1.0 with schema version 7, which stored all idempotent producers with every slice. Topic <c>many</c> has 100 records, each of another
    /// producer: 90 in objects and 10 in the node log.
    /// </summary>
    [Fact]
    public async Task Folder_whose_slices_store_all_producers_starts_and_serves_every_record()
    {
        await ExtractAsync("data-folder-of-schema-7.tar.gz");
        List<string> expected = [.. Traffic.Values("first", 90), .. Traffic.Values("second", 10)];

        for (int start = 0; start < 3; start++)
        {
            await using EmbeddedServer server = await TestSite.Quiet.With(BackgroundWork.AllButRetention).In(Folder).StartEmbeddedAsync();
            (await Traffic.ReadAsync(server, "many")).ShouldBe(expected);
            await Traffic.ProduceAsync(server, "many", $"new{start}", 1);
            expected.Add($"new{start}-0");
            await server.StopAsync();
        }
    }

    private static async Task<long> CountAsync(EmbeddedServer server, string topic)
    {
        CliRun run = await CliRun.RunAsync(server.Grpc, "consume", topic, "--output", "plain");
        run.ExitCode.ShouldBe(ExitCode.Success, run.Error);
        return run.Lines.Length;
    }

    private async Task ExtractAsync(string name)
    {
        await using FileStream file = File.OpenRead(Path.Combine(AppContext.BaseDirectory, "Audits", name));
        await using GZipStream unzipped = new(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(unzipped, Folder, overwriteFiles: true);
    }
}
