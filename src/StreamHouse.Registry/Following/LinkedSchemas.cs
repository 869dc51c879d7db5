using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Audit;

namespace StreamHouse.Registry.Following;

/// <summary>Copies the schemas of all links. Every server of a cluster may run this at once. Thread-safe.</summary>
internal sealed class LinkedSchemas(IEnumerable<SchemaLinkFollower> links, TimeProvider clock) : ILinkedSchemas, IDisposable
{
    // A large registry is read at most a fifth of the time.
    private const int PauseFactor = 4;

    private static readonly TimeSpan DemandWaitMax = TimeSpan.FromSeconds(3), PauseMax = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, SchemaLinkFollower> _links = links.ToDictionary(static link => link.Name, StringComparer.OrdinalIgnoreCase);
    private volatile Surroundings? _server;

    /// <summary>Whether this server has a link.</summary>
    public bool Any => _links.Count > 0;

    /// <summary>The number of versions that the links could not copy.</summary>
    public long MissingVersions => _links.Values.Sum(static link => (long)link.Missing.Count);

    /// <summary>Follows the links until it is cancelled. Each has its own loop, so one that hangs delays no other.</summary>
    public Task RunAsync(
        IBroker broker, IMirrors mirrors, AuditLog audit, TimeSpan interval, BackgroundLoops loops, ILogger log, CancellationToken ct)
    {
        _server = new Surroundings(broker, audit);
        return Task.WhenAll(_links.Values.Select(FollowAsync));

        Task FollowAsync(SchemaLinkFollower link)
        {
            (TimeSpan pause, string? logged) = (TimeSpan.Zero, null);
            return loops.RepeatAsync(BackgroundLoop.Links, () => pause > interval ? pause : interval, PassAsync, ct);

            async Task PassAsync(CancellationToken stop)
            {
                long began = clock.GetTimestamp();
                try
                {
                    // A stop does not wait for the metadata. The host must not get a later failure as an unobserved exception.
                    Task pass = link.FollowAsync(await mirrors.DescribeAsync(null, stop), audit, stop);
                    _ = pass.ContinueWith(
                        static p => p.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
                    await pass.WaitAsync(stop);
                }
                catch (BrokerException)
                {
                    // The health checks report failures of the metadata.
                }
                pause = TimeSpan.FromTicks(link.Failure is null ? Math.Min(PauseFactor * clock.GetElapsedTime(began).Ticks, PauseMax.Ticks) : 0);
                string? problem = link.Failure ?? (link.Missing is [var first, ..] ? $"Subject '{first.Version.Subject}': {first.Reason}" : null);
                if (problem is not null && problem != logged)
                {
                    log.SchemasNotCopied(link.Name, AuditEvent.Shorten(problem));
                }
                logged = problem;
            }
        }
    }

    /// <summary>Asks the sources at once, because a copied record can arrive before its schema. It waits a few seconds at most.</summary>
    public async Task AskAsync(CancellationToken ct)
    {
        if (_server is not (_, var audit) || _links.Values.Where(static link => link.IsActive).ToList() is not [_, ..] active)
        {
            return;
        }
        using CancellationTokenSource limit = new(DemandWaitMax, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, ct);
        await Task.WhenAll(active.Select(link => link.PassAsync(audit, either.Token))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public string? FindProblem(string link, string topic) => _links.GetValueOrDefault(link)?.FindProblem(topic);

    public async Task<string?> CatchUpAsync(string link, string topic, TopicId mirror, CancellationToken ct) =>
        !_links.TryGetValue(link, out SchemaLinkFollower? follower) ? null
        : _server is var (broker, audit)
            ? await follower.CatchUpAsync(topic, catalog => RecordSample.FindUnknownAsync(broker, mirror, catalog, ct), audit, ct)
        : "The server is starting, and has not copied the schemas yet.";

    public void Dispose()
    {
        foreach (SchemaLinkFollower link in _links.Values)
        {
            link.Dispose();
        }
    }

    private sealed record Surroundings(IBroker Broker, AuditLog Audit);
}
