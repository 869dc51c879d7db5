using StreamHouse.Storage.Objects;
using StreamHouse.Threads;

namespace StreamHouse.Tests.Objects;

public sealed class FolderThreadsTests
{
    [Fact]
    public async Task Only_a_brief_caller_resumes_on_the_thread_of_the_disk()
    {
        using FolderThreads threads = new("disk", 1, 4);
        using ManualResetEventSlim mayEnd = new();
        Task<string?> brief, other;
        using (CurrentWork.ResumeBriefly())
        {
            brief = CallAsync();
        }
        other = CallAsync();

        mayEnd.Set();

        (await brief).ShouldBe("disk-0");
        (await other).ShouldNotBe("disk-0");

        async Task<string?> CallAsync()
        {
            await threads.RunAsync(() => mayEnd.Wait(Eventually.Limit), Ct).ConfigureAwait(false);
            string? name = Thread.CurrentThread.Name;
            await CurrentWork.MayBeLongAsync();
            Thread.CurrentThread.Name.ShouldNotBe("disk-0");
            return name;
        }
    }
}
