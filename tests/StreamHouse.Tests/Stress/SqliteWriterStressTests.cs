using StreamHouse.Broker.Metadata;
using StreamHouse.Storage.Metadata.Sqlite;

namespace StreamHouse.Tests.Stress;

/// <summary>Work for the thread of a SQLite connection that arrives while the thread looks for the last time.</summary>
[Full]
public sealed class SqliteWriterStressTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("sqlite-stress");
    private readonly TwoThreads _threads = new();

    public void Dispose()
    {
        _threads.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Writes_that_arrive_together_are_all_answered()
    {
        await using SqliteExecutor executor = Open("writes");
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            Task<int>? first = null;
            Task<int>? second = null;
            _threads.Run(
                () => first = executor.WriteAsync(_ => 1, CancellationToken.None), () => second = executor.WriteAsync(_ => 2, CancellationToken.None));
            (await first!.WaitAsync(Eventually.Limit) + await second!.WaitAsync(Eventually.Limit)).ShouldBe(3);
        }
    }

    [Fact]
    public async Task A_write_that_is_cancelled_as_it_begins_either_ran_or_did_not()
    {
        await using SqliteExecutor executor = Open("cancelled");
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            using CancellationTokenSource stop = new();
            bool ran = false;
            Task<bool>? write = null;
            _threads.Run(() => write = executor.WriteAsync(_ => ran = true, stop.Token), stop.Cancel);
            await Task.WhenAny(write!).WaitAsync(Eventually.Limit);
            await executor.WriteAsync(_ => true, CancellationToken.None).WaitAsync(Eventually.Limit);
            write!.IsCompletedSuccessfully.ShouldBe(ran, $"round {i}: the caller was told the opposite");
        }
    }

    [Fact]
    public async Task A_write_that_arrives_while_the_store_closes_is_answered()
    {
        foreach (int i in TwoThreads.Rounds(seconds: 0.7))
        {
            SqliteExecutor executor = Open("closing");
            Task<int>? write = null;
            Task? closing = null;
            _threads.Run(() => write = executor.WriteAsync(_ => 1, CancellationToken.None), () => closing = executor.DisposeAsync().AsTask());
            await closing!.WaitAsync(Eventually.Limit);
            try
            {
                (await write!.WaitAsync(Eventually.Limit)).ShouldBe(1);
            }
            catch (MetadataUnavailableException)
            {
                // The store was closed first.
            }
        }
    }

    private SqliteExecutor Open(string name) =>
        SqliteExecutor.Open(new SqliteOptions { Path = Path.Combine(_folder.FullName, name), Readers = 1 }, TimeProvider.System);
}
