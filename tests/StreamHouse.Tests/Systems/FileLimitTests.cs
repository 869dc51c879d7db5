using Microsoft.Win32.SafeHandles;
using StreamHouse.Contracts;
using StreamHouse.Services.Listening;
using StreamHouse.Services.Systems;

namespace StreamHouse.Tests.Systems;

public sealed class FileLimitTests
{
    [Theory]
    [InlineData(Platform.Native)]
    [InlineData(Platform.Portable)]
    public void The_limit_is_that_of_the_process_and_open_files_count(Platform platform)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only Linux shows the limit in a file.");
        var limit = FileLimit.ForThisSystem(platform);
        string line = File.ReadLines("/proc/self/limits").Single(l => l.StartsWith("Max open files", StringComparison.Ordinal));
        SafeFileHandle[] files = [.. Enumerable.Range(0, 300).Select(_ => File.OpenHandle("/dev/null"))];
        int open = limit.Open;
        Array.ForEach(files, file => file.Dispose());

        $"{limit.Max}".ShouldBe(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[3]);
        open.ShouldBeGreaterThan(files.Length);
    }

    [Fact]
    public void Windows_keeps_the_configured_connections()
    {
        WindowsFileLimit limit = new();
        ConnectionLimits configured = new(int.MaxValue, int.MaxValue, int.MaxValue);

        configured.Fit(limit.Max, limit.Open).ShouldBe(configured);
    }
}
