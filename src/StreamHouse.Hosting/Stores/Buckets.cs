using StreamHouse.Broker.Segments;
using StreamHouse.Services.Settings;
using StreamHouse.Storage.Objects;

namespace StreamHouse.Hosting.Stores;

/// <summary>Chooses the server's bucket, and checks at the start that it can work. See docs/operate/stores.md.</summary>
internal static partial class Buckets
{
    private static readonly TimeSpan ProbeMax = TimeSpan.FromSeconds(10);

    /// <summary>The S3 bucket or the Azure container that the settings name. Null if the objects are in the data folder.</summary>
    public static IBucketSettings? Of(ServerSettings settings) =>
        settings.Get<S3StoreOptions>() is { Bucket.Length: > 0 } s3 ? s3
        : settings.Get<AzureStoreOptions>() is { Container.Length: > 0 } azure ? azure
        : null;

    /// <summary>The settings that make all servers of a fleet use the same bucket.</summary>
    public static Dictionary<string, string> SharedSettings(ServerSettings settings) => Of(settings) is AzureStoreOptions azure
        ? new() { ["S3:Bucket"] = "", ["Azure:Container"] = azure.FullName }
        : new() { ["S3:Bucket"] = settings.Get<S3StoreOptions>().Bucket };

    /// <summary>Whether a start creates a missing bucket. The flag <c>--create-bucket</c> sets the setting of S3 for either kind of bucket.</summary>
    public static bool MayCreate(ServerSettings settings) =>
        Of(settings) is { } bucket && (settings.Get<S3StoreOptions>().CreateBucket || bucket is AzureStoreOptions { CreateContainer: true });

    /// <summary>Creates the bucket on request, and runs the checks that write nothing.</summary>
    /// <exception cref="ObjectStoreException">The bucket cannot be used.</exception>
    public static async Task PrepareAsync(IBucket bucket, ServerSettings settings, CancellationToken ct)
    {
        if (MayCreate(settings))
        {
            await bucket.CreateBucketAsync(ct);
        }
        if ((await StoreCheck.ReadOnlyAsync(bucket, ct)).FirstOrDefault(f => f.Verdict == StoreVerdict.Fails) is { } failure)
        {
            throw new ObjectStoreException(failure.ToString()) { IsTransient = failure.IsTransient };
        }
    }

    /// <summary>
    /// Runs the checks that write. Call it only after the broker has verified that its database owns the bucket. A store that is full or takes no
    /// writes for now does not prevent the start: the server can serve reads, and its health reports the fault.
    /// </summary>
    /// <exception cref="ObjectStoreException">The bucket cannot work.</exception>
    public static async Task ProbeAsync(IBucket bucket, Guid clusterId, ILogger logger, CancellationToken ct)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(ProbeMax);
        try
        {
            IReadOnlyList<StoreFinding> findings = await StoreCheck.ProbeAsync(bucket, clusterId, patience.Token);
            if (findings.FirstOrDefault(f => f.PreventsStart) is { } failure)
            {
                throw new ObjectStoreException(failure.ToString());
            }
            foreach (StoreFinding finding in findings.Where(f => f.Verdict != StoreVerdict.Holds))
            {
                Warn(logger, finding);
            }
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            ProbeIsSlow(logger, bucket.Location, ProbeMax.TotalSeconds);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Object store: {finding}")]
    private static partial void Warn(ILogger logger, StoreFinding finding);

    [LoggerMessage(LogLevel.Warning, "Object store: the probe of {location} did not end within {seconds} s. Starting without its result.")]
    private static partial void ProbeIsSlow(ILogger logger, string location, double seconds);
}
