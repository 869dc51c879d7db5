using StreamHouse.Broker;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Replication.Ports;
using StreamHouse.Storage.Migrating;

namespace StreamHouse.Replication.Parking;

/// <summary>Copies the objects that are parked on this server to the bucket, one at a time, and then deletes them from all disks.</summary>
/// <param name="cluster">The cluster id.</param>
/// <param name="files">This server's copies.</param>
/// <param name="disks">The copies of all servers.</param>
/// <param name="bucket">The bucket.</param>
/// <param name="random">Orders the objects, so that two servers rarely upload the same one.</param>
/// <param name="tasks">Runs the loop.</param>
internal sealed class Unparking(Guid cluster, IObjectStore files, IObjectStore disks, IObjectStore bucket, IRandomSource random, NodeTasks tasks)
{
    private const int PageObjects = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan StallMax = TimeSpan.FromSeconds(60);

    private bool _hasReportedDamage;

    public void Start() => tasks.Repeat("upload of parked objects", new AsyncSignal(tasks.Clock), async ct =>
    {
        try
        {
            return await MoveAllAsync(ct) > 0 ? TimeSpan.Zero : Interval;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // The health of the engine reports the outage.
            return Interval;
        }
    });

    /// <summary>Returns the number of objects that have left this server.</summary>
    public async Task<int> MoveAllAsync(CancellationToken ct)
    {
        int moved = 0;
        IReadOnlyList<StoredObject> page = await files.ListAsync(SegmentKeys.ParkedPrefix(cluster), null, PageObjects, ct);
        foreach (StoredObject file in page.OrderBy(_ => random.NextDouble()))
        {
            using ProgressLimit limit = new(StallMax, tasks.Clock, next: null, ct);

            // Only the bucket's own listing proves that it has the object. It can also refuse a PUT because another one is in flight.
            if (await IsInBucketAsync(file.Key, limit.Token) || (await TryUploadAsync(file, limit) && await IsInBucketAsync(file.Key, limit.Token)))
            {
                await disks.DeleteAsync(file.Key, ct);
                await files.DeleteAsync(file.Key, ct);
                moved++;
            }
        }
        if (moved > 0)
        {
            tasks.Logger.Unparked(moved);
        }
        return moved;
    }

    private async Task<bool> IsInBucketAsync(string key, CancellationToken ct) =>
        await bucket.ListAsync(key, null, 1, ct) is [{ } found] && found.Key == key;

    private async Task<bool> TryUploadAsync(StoredObject file, ProgressLimit limit)
    {
        using RentedBytes content = new(checked((int)file.Bytes));
        try
        {
            content.Length = await files.ReadAsync(file.Key, 0, content.Memory, limit.Token);

            // Without this check, a flipped bit would replace the sound copies.
            if ((await SegmentInspector.InspectAsync(new LoadedObject(file.Key, content.Memory), file.Key, limit.Token)).Problems.Count > 0)
            {
                disks.ReportDamage(file.Key);
                if (!_hasReportedDamage)
                {
                    _hasReportedDamage = true;
                    tasks.Logger.ParkedCopyDamaged(file.Key);
                }
                return false;
            }
            await bucket.PutAsync(file.Key, [content.Memory], limit, limit.Token);
            return true;
        }
        catch (ObjectStoreException e) when (e is ObjectExistsException or ObjectNotFoundException)
        {
            // Another server was faster.
            return true;
        }
    }
}
