using StreamHouse.Broker.Segments;
using StreamHouse.Raft.Hosting.Logs;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Tests.Clusters;

/// <summary>A new leader counts the copies of all objects. That takes long if there are many.</summary>
[Full]
public sealed class FirstCensusTests
{
    [Fact]
    public async Task A_new_leader_answers_calls_while_its_first_census_reads()
    {
        await using BareNodes nodes = new();

        // The longest tick keeps a busy machine from causing another election.
        nodes.Site.Shared.Add("Cluster:Tick=200ms");
        Census census = new();
        await Task.WhenAll(nodes.Site.Seeds.Select(
            name => nodes.StartAsync(name, (options, ports) => new(options, ports with { Folder = new HeldFolder(ports.Folder!, census) }))));
        await nodes.AwaitEqualTablesAsync();
        string leader = await nodes.FindLeaderAsync();
        string survivor = nodes.Site.Seeds.First(name => name != leader);
        census.FreePath = nodes.Site.PathOf(leader);
        try
        {
            await nodes.StopAsync(leader);
            await census.Began.Task.WaitAsync(Eventually.Limit, Ct);

            (await nodes[survivor].Metadata.Store.ListTopicsAsync(Ct)).ShouldBeEmpty();
        }
        finally
        {
            census.MayEnd.SetResult();
        }
    }

    private sealed class Census
    {
        /// <summary>Once it is set, a census of any other folder waits.</summary>
        public string? FreePath { get; set; }

        public TaskCompletionSource Began { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource MayEnd { get; } = new();
    }

    private sealed class HeldFolder(INodeFolder inner, Census census) : INodeFolder
    {
        public string Path => inner.Path;

        public IObjectStore Objects => inner.Objects;

        public long FreeBytes => inner.FreeBytes;

        public bool HasMetadata => inner.HasMetadata;

        public bool HasLog => inner.HasLog;

        public byte[]? ReadRecord() => inner.ReadRecord();

        public void WriteRecord(ReadOnlySpan<byte> record) => inner.WriteRecord(record);

        public IRaftLog OpenLog() => inner.OpenLog();

        public IMetadataFile OpenMetadata() => new HeldFile(inner.OpenMetadata(), Path, census);

        public void SetAside(bool withMetadata) => inner.SetAside(withMetadata);
    }

    /// <summary>Like the real file, it reads on the caller's thread.</summary>
    private sealed class HeldFile(IMetadataFile file, string path, Census census) : IMetadataFile
    {
        public SqlSession Writer => file.Writer;

        public void WriteDurably(Action<SqlSession> work) => file.WriteDurably(work);

        public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct)
        {
            if (census.FreePath is { } free && free != path && work.Method.DeclaringType?.DeclaringType == typeof(CopyRepair))
            {
                census.Began.TrySetResult();
                census.MayEnd.Task.Wait(CancellationToken.None);
            }
            return file.ReadAsync(work, ct);
        }

        public Task<IMetadataImage> CopyAsync() => file.CopyAsync();

        public IMetadataImage CreateImage() => file.CreateImage();

        public void Install(IMetadataImage image) => file.Install(image);

        public ValueTask DisposeAsync() => file.DisposeAsync();
    }
}
