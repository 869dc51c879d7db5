using System.Diagnostics.Metrics;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Schemas;
using StreamHouse.Registry.Access;
using StreamHouse.Registry.Catalogs;
using StreamHouse.Registry.Comparing;
using StreamHouse.Registry.Following;
using StreamHouse.Registry.Parsing;
using StreamHouse.Registry.Payloads;
using StreamHouse.Services.Browsing.Decoding;
using StreamHouse.Services.Security.Copying;

namespace StreamHouse.Registry;

/// <summary>The schema registry of one server. The engine and all ports share it.</summary>
internal sealed class SchemaRegistry : IAsyncDisposable
{
    /// <summary>How often a server looks for the deletions of other servers. It looks for new schemas when it needs them.</summary>
    public static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly bool _isShared;
    private Task _following = Task.CompletedTask;

    /// <param name="store">The metadata.</param>
    /// <param name="options">The limits.</param>
    /// <param name="isShared">Whether other servers change the registry too.</param>
    /// <param name="meter">Gets the metrics.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="links">The links whose schemas follow.</param>
    public SchemaRegistry(
        ISchemaStore store, RegistryOptions options, bool isShared, Meter meter, TimeProvider clock, IEnumerable<LinkedRegistry>? links = null)
    {
        _isShared = isShared;
        Keeper = new CatalogKeeper(store, options, isShared, clock);
        SchemaParser parser = new();
        Links = new LinkedSchemas((links ?? []).Select(link => new SchemaLinkFollower(link, Keeper, parser, options.BytesMax, clock)), clock);
        Answers = new LinkAnswers(Keeper);
        Parts = new RegistryParts(Keeper, parser, new Comparison(parser, clock), Links, options);
        Schemas = new RegisteredSchemas(Keeper, parser);
        Counter<long> refusals = meter.CreateCounter<long>(
            "streamhouse.registry.refused_batches", null, "Batches refused because a record named no registered schema, or did not fit it.");
        refusals.Add(0);
        Payloads = new PayloadCheck(Keeper, parser, refusals, clock);
        meter.CreateObservableGauge(
            "streamhouse.registry.versions", () => (long)Keeper.Current.Versions.Count, null,
            "Versions in the schema registry, with soft-deleted ones.");
        meter.CreateObservableGauge(
            "streamhouse.registry.size", () => Keeper.Current.Bytes, "By", "Size of the schema registry, as Registry:BytesMax counts it.");
        meter.CreateObservableGauge(
            "streamhouse.registry.missing_versions", () => Links.MissingVersions, null, "Versions of the links' sources that could not be copied.");
    }

    public CatalogKeeper Keeper { get; }

    public RegistryParts Parts { get; }

    public IRegisteredSchemas Schemas { get; }

    public IPayloadCheck Payloads { get; }

    public LinkedSchemas Links { get; }

    public ISchemaAnswers Answers { get; }

    /// <summary>Loads the registry, and follows the changes of other servers from now on. Requests load it again if that fails.</summary>
    public async Task StartAsync(BackgroundLoops loops, CancellationToken ct)
    {
        if (_isShared)
        {
            _following = loops.PollAsync(BackgroundLoop.Schemas, PollInterval, _ => Keeper.ReadAsync(), () => Keeper.IsAway, _stop.Token);
        }

        // A large registry must not hold up the other topics. Its own requests wait until it is loaded.
        await Task.WhenAny(LoadAsync(_stop.Token), Task.Delay(CatalogKeeper.ReadWaitMax, ct));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _following;
        Links.Dispose();
        Keeper.Dispose();
        Parts.Parser.Dispose();
        _stop.Dispose();
    }

    private async Task LoadAsync(CancellationToken ct)
    {
        try
        {
            await Keeper.ReadAsync().WaitAsync(ct);
        }
        catch (Exception e) when (e is BrokerException || ct.IsCancellationRequested)
        {
            // The health checks report failures of the metadata.
        }
    }
}
