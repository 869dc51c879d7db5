using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.IntegrationTests.Http;
using StreamHouse.IntegrationTests.Support;
using StreamHouse.Tests.Sites;

namespace StreamHouse.IntegrationTests.Cli;

/// <summary>Runs streamctl on the files of a real server: intact, torn and corrupt.</summary>
public sealed class StreamctlFilesTests : FolderTest
{
    [Fact]
    public async Task Object_is_dumped_by_its_key_and_by_an_offset()
    {
        await using EmbeddedServer server = await TestSite.Quiet.In(Folder).StartEmbeddedAsync();
        await CliRun.RunAsync(server.Grpc, "topic", "create", "t", "--durability", "object", "-p", "2");
        await CliRun.RunAsync(server.Grpc, "produce", "t", "--partition", "1", "one", "two");
        JsonElement segment = (await CliRun.RunAsync(server.Grpc, "segment", "list", "t", "--partition", "1", "-o", "json")).Json[0];
        string key = segment.GetProperty("objectKey").GetString()!;

        JsonElement byKey = (await CliRun.RunAsync(server.Grpc, "segment", "dump", key, "-o", "json")).Json;
        JsonElement byOffset = (await CliRun.RunAsync(server.Grpc, "segment", "dump", "t", "--partition", "1", "--offset", "0", "-o", "json")).Json;

        byKey.GetProperty("file").GetString().ShouldBe(key);
        byKey.GetProperty("isWhole").GetBoolean().ShouldBeTrue();
        JsonElement slice = byOffset.GetProperty("slices").EnumerateArray().ShouldHaveSingleItem();
        slice.GetProperty("partition").GetInt32().ShouldBe(1);
        slice.GetProperty("baseOffset").GetInt32().ShouldBe(0);
        (await CliRun.RunAsync(server.Grpc, "segment", "dump", "t", "--partition", "1", "--offset", "9")).ExitCode.ShouldBe(ExitCode.NotFound);
        CliRun missing = await CliRun.RunAsync(server.Grpc, "segment", "dump", key + "x");
        missing.ExitCode.ShouldBe(ExitCode.NotFound);
        missing.Error.ShouldContain("neither a file nor an object");
        (await CliRun.RunAsync(server.Grpc, "segment", "dump", "data/../../metadata.db")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task Segment_is_dumped_whole_and_its_damage_found()
    {
        await using (EmbeddedServer server = await TestSite.Quiet.In(Folder).StartEmbeddedAsync())
        {
            await CliRun.RunAsync(server.Grpc, "topic", "create", "t", "--durability", "object", "-p", "2");
            // One call writes one batch, and so one object.
            using HttpCalls http = new(server.Http);
            await http.ProduceAsync("t", """{"records":[{"value":"one","partition":1},{"value":"two","partition":1},{"value":"three","partition":1}]}""");
            JsonElement listed = (await CliRun.RunAsync(server.Grpc, "segment", "list", "t", "-o", "json")).Json;
            listed.GetArrayLength().ShouldBe(1);
            listed[0].GetProperty("records").GetInt32().ShouldBe(3);
            listed[0].GetProperty("partition").GetInt32().ShouldBe(1);
            await server.StopAsync();
        }
        string file = Directory.EnumerateFiles(Folder, "*.seg", SearchOption.AllDirectories).ShouldHaveSingleItem();

        CliRun whole = await CliRun.RunAsync(null, "segment", "dump", file, "-o", "json");
        CliRun plain = await CliRun.RunAsync(null, "segment", "dump", file);

        whole.ExitCode.ShouldBe(ExitCode.Success, whole.Error);
        whole.Json.GetProperty("isWhole").GetBoolean().ShouldBeTrue();
        JsonElement slice = whole.Json.GetProperty("slices")[0];
        slice.GetProperty("topic").GetString().ShouldBe("t");
        slice.GetProperty("endOffset").GetInt32().ShouldBe(3);
        slice.GetProperty("batches").EnumerateArray().Sum(b => b.GetProperty("records").GetInt32()).ShouldBe(3);
        plain.Output.ShouldContain("slice t/1");
        plain.Output.ShouldContain("Every checksum matches.");

        byte[] bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        bytes[slice.GetProperty("position").GetInt32() + 70] ^= 1;
        string damaged = Path.Combine(Folder, "damaged.seg");
        await File.WriteAllBytesAsync(damaged, bytes, TestContext.Current.CancellationToken);
        CliRun found = await CliRun.RunAsync(null, "segment", "dump", damaged, "-o", "json");

        found.ExitCode.ShouldBe(ExitCode.Damaged);
        found.Error.ShouldContain("damaged.seg is damaged");
        found.Json.GetProperty("isWhole").GetBoolean().ShouldBeFalse();
        found.Json.GetProperty("slices")[0].GetProperty("crcMatches").GetBoolean().ShouldBeFalse();

        await File.WriteAllBytesAsync(damaged, bytes[..40], TestContext.Current.CancellationToken);
        (await CliRun.RunAsync(null, "segment", "dump", damaged)).ExitCode.ShouldBe(ExitCode.Damaged);
        (await CliRun.RunAsync(null, "segment", "dump", file + ".missing")).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    [Fact]
    public async Task Node_log_is_verified_intact_torn_and_corrupt()
    {
        await using (ServerProcess server = await TestSite.Quiet.In(Folder).StartProcessAsync())
        {
            await CliRun.RunAsync(server.Grpc, "topic", "create", "t");
            for (int i = 0; i < 3; i++)
            {
                (await CliRun.RunAsync(server.Grpc, "produce", "t", "a record")).ExitCode.ShouldBe(ExitCode.Success);
            }
            await server.KillAsync();
        }

        CliRun intact = await CliRun.RunAsync(null, "wal", "verify", Folder, "-o", "json");
        intact.ExitCode.ShouldBe(ExitCode.Success, intact.Error);
        intact.Json.GetProperty("verdict").GetString().ShouldBe("intact");
        intact.Json.GetProperty("records").GetInt32().ShouldBe(3);

        JsonElement[] dump = await DumpAsync();
        dump.Count(line => line.GetProperty("type").GetString() == "entries").ShouldBe(3);
        JsonElement[] frames = [.. dump.Where(line => line.GetProperty("type").GetString() == "frame")];
        JsonElement last = dump.Last(line => line.GetProperty("type").GetString() == "entries");
        JsonElement lastFrame = frames.Single(f => f.GetProperty("position").GetInt64() == last.GetProperty("position").GetInt64());

        await WriteAsync(frames[1], 20, flip: true);
        CliRun corrupt = await CliRun.RunAsync(null, "wal", "verify", Folder, "-o", "json");
        corrupt.ExitCode.ShouldBe(ExitCode.Damaged);
        corrupt.Json.GetProperty("verdict").GetString().ShouldBe("corrupt");
        corrupt.Error.ShouldContain("Do not start a server with it");
        await WriteAsync(frames[1], 20, flip: true);

        // After a power failure the last frame is half written, with nothing after it, and the ledger does not say how far the log was synced.
        await using (FileStream ledger = File.Open(Path.Combine(Folder, "wal", "ledger"), FileMode.Open))
        {
            ledger.SetLength(2 * 4096);
        }
        await WriteAsync(lastFrame, 100, flip: true);
        await WriteAsync(lastFrame, lastFrame.GetProperty("bytes").GetInt32(), flip: false);
        CliRun torn = await CliRun.RunAsync(null, "wal", "verify", Folder, "-o", "json");
        torn.ExitCode.ShouldBe(ExitCode.Success, torn.Error);
        torn.Json.GetProperty("verdict").GetString().ShouldBe("torn");
        torn.Json.GetProperty("records").GetInt32().ShouldBe(2);

        (await CliRun.RunAsync(null, "wal", "verify", Path.Combine(Folder, "nowhere"))).ExitCode.ShouldBe(ExitCode.NotFound);
        string other = Directory.CreateDirectory(Path.Combine(Folder, "other")).FullName;
        await File.WriteAllTextAsync(Path.Combine(other, "app.log"), "not a node log");
        (await CliRun.RunAsync(null, "wal", "verify", other)).ExitCode.ShouldBe(ExitCode.NotFound);
    }

    private async Task<JsonElement[]> DumpAsync() =>
        [.. (await CliRun.RunAsync(null, "wal", "dump", Folder, "-o", "json")).Lines.Select(line => JsonElement.Parse(line))];

    /// <summary>Flips a bit in a frame, or clears everything after a position.</summary>
    private async Task WriteAsync(JsonElement frame, int at, bool flip)
    {
        await using FileStream file = File.Open(Path.Combine(Folder, "wal", frame.GetProperty("file").GetString()!), FileMode.Open);
        long position = frame.GetProperty("fileOffset").GetInt64() + at;
        file.Position = position;
        byte[] bytes = flip ? [(byte)(file.ReadByte() ^ 1)] : new byte[1 << 20];
        file.Position = position;
        await file.WriteAsync(bytes);
    }
}
