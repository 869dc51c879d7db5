using System.Diagnostics;

namespace StreamHouse.Tests.Server;

/// <summary>Runs build.sh on a small copy of the repository, with a program in place of the SDK that only counts the builds.</summary>
public sealed class BuildScriptTests : IDisposable
{
    private const string Sdk =
        """
        #!/usr/bin/env bash
        if [ "$1" = --version ]; then cat sdk; exit; fi
        echo build >>builds
        [ ! -e broken ] || exit 1
        if [ "$1" = publish ]; then touch artifacts/streamhouse artifacts/streamctl; exit; fi
        mkdir -p src/StreamHouse.{Server,Cli}/bin/Release/net11.0
        touch src/StreamHouse.{Server,Cli}/bin/Release/net11.0/{streamhouse,streamctl}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("streamhouse-build-").FullName;

    public BuildScriptTests()
    {
        foreach (string folder in (string[])["eng/kafka-codec", "src", "proto", "docs", "tools"])
        {
            Directory.CreateDirectory(PathOf(folder));
        }
        File.Copy(Repository.PathOf("build.sh"), PathOf("build.sh"));
        File.Copy(Repository.PathOf("eng/dotnet.sh"), PathOf("eng/dotnet.sh"));
        File.Copy(Repository.PathOf("eng/stamp.sh"), PathOf("eng/stamp.sh"));
        foreach (string file in (string[])["src/a.cs", "src/b.cs", "proto/a.proto", "Directory.Build.props", "sdk"])
        {
            File.WriteAllText(PathOf(file), "1");
        }
        File.WriteAllText(PathOf("tools/dotnet"), Sdk);
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(PathOf("tools/dotnet"), UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }
    }

    public static TheoryData<string, Action<string>> Changes => new()
    {
        { "a source", f => File.WriteAllText(Path.Combine(f, "src/a.cs"), "2") },
        { "a new source", f => File.WriteAllText(Path.Combine(f, "src/c.cs"), "1") },
        { "a deleted source", f => File.Delete(Path.Combine(f, "src/b.cs")) },
        { "a renamed source", f => File.Move(Path.Combine(f, "src/b.cs"), Path.Combine(f, "src/c.cs")) },
        { "a protocol file", f => File.WriteAllText(Path.Combine(f, "proto/a.proto"), "2") },
        { "the generator of messages", f => File.WriteAllText(Path.Combine(f, "eng/kafka-codec/a.cs"), "2") },
        { "a props file", f => File.WriteAllText(Path.Combine(f, "Directory.Build.props"), "2") },
        { "the SDK", f => File.WriteAllText(Path.Combine(f, "sdk"), "2") },
        { "a deleted program", f => File.Delete(Path.Combine(f, "artifacts/streamctl")) },
        { "a replaced program", f => File.WriteAllText(Path.Combine(f, "artifacts/streamhouse"), "other") },
    };

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task Builds_again_only_after_a_change(string what, Action<string> change)
    {
        (await BuildAsync()).ShouldBe((0, 2));
        File.SetLastWriteTimeUtc(PathOf("src/a.cs"), DateTime.UnixEpoch);
        (await BuildAsync()).ShouldBe((0, 2), "Nothing has changed except a time.");

        change(_folder);

        (await BuildAsync()).ShouldBe((0, 4), what);
        (await BuildAsync()).ShouldBe((0, 4), what);
    }

    [Fact]
    public async Task Builds_again_after_a_failure()
    {
        (await BuildAsync()).ShouldBe((0, 2));
        File.WriteAllText(PathOf("src/a.cs"), "2");
        File.WriteAllText(PathOf("broken"), "");
        (await BuildAsync()).ShouldBe((1, 3));

        // The sources are those of the first build again, but the failed one may have changed the programs.
        File.WriteAllText(PathOf("src/a.cs"), "1");
        File.Delete(PathOf("broken"));

        (await BuildAsync()).ShouldBe((0, 5));
    }

    [Fact]
    public async Task An_edited_page_reaches_the_server_without_a_build()
    {
        (await BuildAsync("--quick")).ShouldBe((0, 1));

        File.WriteAllText(PathOf("docs/README.md"), "# Edited");

        (await BuildAsync("--quick")).ShouldBe((0, 1));
        File.ReadAllText(PathOf("artifacts/quick/streamhouse/streamhouse-guides/README.md")).ShouldBe("# Edited");
        File.ReadAllText(PathOf("artifacts/streamhouse-guides/README.md")).ShouldBe("# Edited");
    }

    [Fact]
    public async Task Published_programs_replace_quick_ones_and_then_stay()
    {
        (await BuildAsync("--quick")).ShouldBe((0, 1));
        (await BuildAsync()).ShouldBe((0, 3));
        (await BuildAsync("--quick")).ShouldBe((0, 3));

        new FileInfo(PathOf("artifacts/streamhouse")).LinkTarget.ShouldBeNull();
    }

    private string PathOf(string name) => Path.Combine(_folder, name);

    private async Task<(int ExitCode, int Builds)> BuildAsync(params string[] options)
    {
        ProcessStartInfo start = new("bash", [PathOf("build.sh"), .. options]) { WorkingDirectory = _folder, RedirectStandardError = true };
        start.Environment["PATH"] = $"{PathOf("tools")}:{start.Environment["PATH"]}";
        using Process build = Process.Start(start)!;
        await build.StandardError.ReadToEndAsync();
        await build.WaitForExitAsync();
        return (build.ExitCode, File.Exists(PathOf("builds")) ? File.ReadAllLines(PathOf("builds")).Length : 0);
    }
}
