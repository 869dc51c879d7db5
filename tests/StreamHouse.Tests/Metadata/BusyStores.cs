using System.Diagnostics;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Metadata;
using StreamHouse.Storage.Metadata.Postgres;

namespace StreamHouse.Tests.Metadata;

/// <summary>The metadata stores of many servers on one database. Each has a session, and leads one partition.</summary>
internal sealed class BusyStores(string url) : IAsyncDisposable
{
    private readonly List<Server> _servers = [];

    public IEnumerable<SqlMetadataStore> All => _servers.Select(server => server.Store);

    /// <summary>Starts servers, one after another.</summary>
    public async Task AddAsync(int count)
    {
        for (int i = 0; i < count; i++)
        {
            SqlMetadataStore store = await OpenAsync();
            Server server = new(store, Guid.NewGuid(), new TopicPartition(new TopicId(Guid.NewGuid()), 0));
            _servers.Add(server);
            string name = $"n{_servers.Count}";
            await store.CreateTopicAsync(
                new TopicDescription(server.Partition.Topic, name, 1, Durability.Object, TopicConfig.Default, DateTimeOffset.UnixEpoch), Ct);
            await store.RegisterSessionAsync(new Session(server.Id, name, new Dictionary<string, string>()), TimeSpan.FromMinutes(10), Ct);
            await store.TakeLeasesAsync(server.Id, [new HeldLease(server.Partition, 0)], Ct);
        }
    }

    /// <summary>Lets all servers commit objects at the same time.</summary>
    public Task CommitAsync(int rounds) => Task.WhenAll(_servers.Select(async server =>
    {
        for (int round = 0; round < rounds; round++)
        {
            long start = server.End++;
            SliceCommit slice = new(server.Partition, 1, start, start + 1, 0, 10, 1000, 1, [new(1, start)]);
            Guid id = Guid.NewGuid();
            (await server.Store.CommitAsync(new ObjectCommit(id, $"{id}", 100, server.Id, [slice]), Ct)).ShouldBe([SliceOutcome.Committed]);
        }
    }));

    public async ValueTask DisposeAsync() => await Task.WhenAll(_servers.Select(server => server.Store.DisposeAsync().AsTask()));

    // The others need a moment to close connections. A real server also repeats its start, until its StartTimeout has passed.
    private async Task<SqlMetadataStore> OpenAsync()
    {
        PostgresOptions options = new() { Url = url, CallTimeout = TimeSpan.FromMinutes(1) };
        for (long began = Stopwatch.GetTimestamp(); ; await RealTime.PassAsync(TimeSpan.FromMilliseconds(250), Ct))
        {
            try
            {
                return await SqlMetadataStore.OpenPostgresAsync(options, NullLogger<SqlMetadataStore>.Instance, Ct);
            }
            catch (MetadataUnavailableException e) when (PostgresErrors.IsFull(e) && Stopwatch.GetElapsedTime(began) < new ServerOptions().StartTimeout)
            {
                TestContext.Current.TestOutputHelper?.WriteLine($"Server {_servers.Count + 1} waits for a free connection.");
            }
        }
    }

    private sealed record Server(SqlMetadataStore Store, Guid Id, TopicPartition Partition)
    {
        public long End { get; set; }
    }
}
